import { withoutReplacedAttempts } from '../../../replication/causality/attempts.ts';
import type { Cell } from '../../../replication/causality/cell.ts';

/**
 * Reports whether the outcome records of `joined` reveal a version of `sent` as a duplicate attempt. That can hide the
 * version, or change a merged document, although the context stays the same.
 */
export function revealsDuplicate(sent: Cell, joined: Cell): boolean {
  const visibleIn = ({ outcomes }: Cell) => withoutReplacedAttempts(sent.siblings, outcomes).length;
  if (visibleIn(joined) < visibleIn(sent)) return true;
  return [...(joined.outcomes ?? [])].some(
    ([id, { edited = [] }]) => edited.length > (sent.outcomes?.get(id)?.edited?.length ?? 1),
  );
}
