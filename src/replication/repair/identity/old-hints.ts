import type { Clock } from '../../../base/runtime/clock.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import { keysAtOnce } from '../../../base/runtime/heap.ts';
import type { HintStore } from '../../replica/hint-store.ts';

const callTimeoutMs = 10_000;
/** The hints that stay remain claimed for this long, so that the search does not meet them again. */
const claimMs = 10_000;
const limit = keysAtOnce(500);

/**
 * Removes the hints of a restored copy that have a version from before `beforeMs`. They may have been delivered since
 * the copy was made, and their keys deleted and purged. Returns false if it must run again. Rejects if the holder fails.
 */
export async function dropOldHints(
  holder: HintStore,
  { clock, owner, beforeMs }: { clock: Clock; owner: string; beforeMs: number },
): Promise<boolean> {
  const options = () => deadlineIn(clock, callTimeoutMs);
  const endMs = clock.monotonicMs() + claimMs;
  while ((await holder.expireHints(limit, options())) === limit);
  for (const { target, hints: count } of await holder.countHints(options()))
    for (let left = count; left > 0;) {
      const claimed = await holder.claimHints({ target, limit, claimMs, owner }, options());
      // An earlier attempt may have failed before it removed what it had claimed. The next must meet no claims.
      if (claimed.length === 0 || clock.monotonicMs() > endMs)
        return clock.sleep(claimMs).then(() => false);
      const hints = claimed.filter(({ cell }) =>
        cell.siblings.some(({ writtenAtUs }) => writtenAtUs / 1_000 < beforeMs),
      );
      await holder.removeHints({ hints, owner }, options());
      left -= claimed.length;
    }
  return true;
}
