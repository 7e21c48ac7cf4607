import { registerOf, type Cell, type Sibling } from '../causality/cell.ts';
import { PI } from '../causality/dot.ts';
import type { Draft } from '../paxos/proposer.ts';

/**
 * Returns the cell as it reads once its intent has committed, or the cell itself if it holds no prepared write. The
 * result must never be stored.
 *
 * The new version borrows the dot of the old one. It lists the old one in `overtook`, so that a context from before the
 * commit does not count as having seen it.
 */
export function committedView(cell: Cell): Cell {
  const register = registerOf(cell);
  const intent = register?.intent;
  if (!register || !intent?.write) return cell;
  const { version, past } = intent.write;
  const committed: Sibling = {
    transaction: intent.transaction,
    ...version,
    dot: register.dot,
    isUnfinished: true,
    replaces: [register.writeId],
    overtook: [register.writeId],
    ...(register.lineage && { lineage: register.lineage }),
    ...(past.length > 0 && { past: new Map(past) }),
  };
  const siblings = cell.siblings.map((sibling) => (sibling === register ? committed : sibling));
  return { ...cell, siblings };
}

/** Returns a cell that reads as the draft would. A consensus write replaces every version that its round has read. */
export function cellOf({ version }: Draft): Cell {
  const dot = { actor: PI, counter: 1 };
  return { siblings: [{ ...version, dot }], context: new Map([[PI, dot.counter]]) };
}
