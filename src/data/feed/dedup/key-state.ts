import { emptyCell, type Cell } from '../../../replication/causality/cell.ts';
import { deletedAtMs } from '../../../replication/causality/deleted-at.ts';
import { expiryStateOf, type ExpiryState } from './expiry.ts';

export interface PendingState {
  readonly cell: Cell;
  readonly reportedBy: Set<string>;
  /** False while only warm-up reports have contained this state. */
  live: boolean;
}

/** One subscription's record of a key. Its cells hold no intents. */
export interface KeyState {
  /** The join of all confirmed states. */
  confirmed: Cell;
  /** The state that the client has. It differs from `confirmed` only by re-tags, which cause no event. */
  emitted: Cell;
  expiry?: ExpiryState;
  pending: PendingState[];
  /**
   * True once the key has been emitted or looked up. Otherwise it is known only from the warm-up, and an earlier
   * connection may have delivered more.
   */
  isEmitted: boolean;
  /** The replicas whose warm-up showed `emitted`, if that state may never have been sent. */
  holdersAtStart?: Set<string> | undefined;
}

export function createKeyState(cell: Cell = emptyCell): KeyState {
  return { confirmed: cell, emitted: cell, pending: [], isEmitted: false };
}

/** If the emitted state has already expired, its event shows that, and no separate expiry event is needed. */
export function markIfExpired(record: KeyState, nowMs: number): void {
  if ((deletedAtMs(record.emitted) ?? Infinity) <= nowMs) expiryStateOf(record).isEmitted = true;
}

export function cellsOf({ confirmed, emitted, pending }: KeyState): readonly Cell[] {
  const cells = pending.map(({ cell }) => cell);
  return confirmed === emitted ? [emitted, ...cells] : [confirmed, emitted, ...cells];
}

export function charsOf(record: KeyState): number {
  let chars = 0;
  for (const cell of cellsOf(record)) {
    for (const { value, rivals } of cell.siblings) {
      chars += value?.length ?? 0;
      if (rivals) for (const rival of rivals) chars += rival.value?.length ?? 0;
    }
  }
  return chars;
}
