import type { Clock } from '../../../base/runtime/clock.ts';
import { type Cell, latestUs } from '../../causality/cell.ts';
import { keepSiblings } from '../../causality/convergence.ts';
import type { JoinOutcome } from '../../repair/join-into.ts';
import { joinInTurn } from '../../repair/join-queue.ts';
import { absentCell, type CellRef, type Replica } from '../../replica/replica.ts';
import type { PendingDeletion } from '../../repair/retirement/deletion-marker.ts';
import type { CachedCell } from './cell-cache.ts';
import { expiredRecords } from '../../causality/record-retention.ts';

/** The result of one swap, shared by all changes in its batch. */
export interface Minted {
  readonly cell: Cell;
  /** Forwards the cell to a replica. The batch shares one call per replica and epoch. */
  forward(replica: Replica, ref: CellRef, deadlineMs: number): Promise<JoinOutcome>;
}

/** Wraps a cell that polling found on the minting replica. */
export function recoveredMint(clock: Clock, cell: Cell): Minted {
  return createMinted({ clock, cell, previous: absentCell });
}

export function createMinted(args: {
  readonly clock: Clock;
  readonly cell: Cell;
  readonly previous: CachedCell;
  readonly deletion?: PendingDeletion | undefined;
}): Minted {
  const { clock, cell, previous } = args;
  const forwards = new Map<string, { untilMs: number; outcome: Promise<JoinOutcome> }>();
  const hasExpired =
    cell.outcomes && expiredRecords(cell.outcomes, latestUs(cell.context)).length > 0;
  // `cell` descends from `previous`. Sending the same object to every replica reuses its encoding and digest.
  const join = (stored: Cell, sent: Cell): Cell =>
    stored === previous.cell && sent === cell && !hasExpired
      ? cell
      : keepSiblings.join(stored, sent);
  const convergence = { ...keepSiblings, join };
  return {
    cell,
    forward(replica, ref, deadlineMs) {
      const name = `${replica.id} ${ref.epoch}`;
      const existing = forwards.get(name);
      if (existing && existing.untilMs >= deadlineMs) return existing.outcome;
      // An up-to-date replica holds the minting replica's previous cell, so no read is needed.
      const request = { ref, cell, convergence, guess: previous };
      // After a move, the majority is a different set of replicas.
      const deletion = args.deletion?.ref.epoch === ref.epoch ? args.deletion : undefined;
      const send = async (): Promise<JoinOutcome> => {
        const retiresAs = deletion?.retiresAs;
        const joined = await joinInTurn(clock, replica, { ...request, retiresAs }, { deadlineMs });
        deletion?.recordJoin(replica, joined);
        return joined;
      };
      // This write's deadline is later than that of the shared call, so retry if that call fails.
      const outcome = existing ? existing.outcome.catch(send) : send();
      forwards.set(name, { untilMs: deadlineMs, outcome });
      return outcome;
    },
  };
}
