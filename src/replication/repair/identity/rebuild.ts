import { forEachLimited } from '../../../base/runtime/limiter.ts';
import type { AntiEntropy, PassOptions } from '../anti-entropy/anti-entropy.ts';
import type { RepairKeyspace } from '../anti-entropy/repair-keyspace.ts';
import { RepairLimits } from '../anti-entropy/repair-limits.ts';
import { RepairTally, type RepairSummary } from '../anti-entropy/repair-summary.ts';

/** Even an empty keyspace costs several round trips. */
const maxConcurrentKeyspaces = 8;
const maxAttempts = 3;

export function isComplete({ failed, errors }: RepairSummary): boolean {
  return failed === 0 && errors.size === 0;
}

/**
 * Compares every keyspace for a replica under repair. A keyspace whose pass fails is compared again after the others, so
 * that one lost response does not discard the work on all of them. Only the failures of its last pass are reported.
 */
export async function rebuildKeyspaces(
  antiEntropy: Pick<AntiEntropy, 'pass'>,
  keyspaces: readonly RepairKeyspace[],
  options: PassOptions,
): Promise<RepairSummary> {
  const limits = new RepairLimits(maxConcurrentKeyspaces);
  const total = new RepairTally();
  let pending = keyspaces;
  for (let attempt = 1; pending.length > 0; attempt += 1) {
    const incomplete: RepairKeyspace[] = [];
    await forEachLimited(pending, maxConcurrentKeyspaces, async (keyspace) => {
      const result = await antiEntropy.pass(keyspace, { ...options, limits });
      if (isComplete(result) || attempt === maxAttempts) total.add(result);
      else {
        total.removed += result.removed;
        incomplete.push(keyspace);
      }
    });
    pending = incomplete;
  }
  return total;
}
