import type { Cell } from '../../causality/cell.ts';
import type { Waiting } from './consensus-call.ts';

/** A compare-and-set waits for its turn so long at most, and for a quarter of its time. */
const heldMaxMs = 500;

/**
 * The operations that the next round on a contested key decides. Of many clients that expect one value only one
 * can write, and to refuse all others at once only has them ask again. So they take turns: a round takes one whose
 * condition holds, and the `told` that have waited longest, which learn the new value. All without a condition go
 * at once.
 *
 * `latest` is only a guess: each operation is decided in its round, on what that round finds. `dice`: 0 to 1.
 */
export function nextTurn<Item extends Pick<Waiting, 'operation' | 'plan'>>(
  waiting: readonly Item[],
  at: { latest: Cell; told: number; nowMs: number; dice: number },
): Item[] {
  const conditional = waiting.filter(({ operation }) => operation.expects);
  const hopeful = conditional.filter(({ operation }) => operation.expects?.(at.latest));
  const writer = hopeful[Math.floor(at.dice * hopeful.length)];
  const isOverdue = ({ plan: { startMs, deadlineMs } }: Item): boolean =>
    at.nowMs - startMs >= Math.min(heldMaxMs, (deadlineMs - startMs) / 4);
  const told = conditional
    .filter((item) => item !== writer)
    .filter((item, place) => place < Math.max(at.told, writer ? 0 : 1) || isOverdue(item));
  const others = waiting.filter(({ operation }) => !operation.expects);
  return [...(writer ? [writer] : []), ...others, ...told];
}
