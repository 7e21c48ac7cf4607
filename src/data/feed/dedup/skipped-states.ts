import type { Cell } from '../../../replication/causality/cell.ts';
import { hasSameVersions } from '../../../replication/transactions/lock-changes.ts';
import type { SeenKeys } from './seen-keys.ts';
import { cellSize, type Update } from '../subscription/contract.ts';

/**
 * Collects the matching states that a later state replaces before the query sends them. The client's own `find` may
 * have returned one, and access rules need its value to decide whether the client may receive `EntryLeft` for the key.
 */
export class SkippedStates {
  readonly #seen: Pick<SeenKeys, 'hasEmitted'>;
  readonly #unsettled = new Map<string, readonly Cell[]>();
  readonly #skipped: Update[] = [];
  #size = 0;

  constructor(seen: Pick<SeenKeys, 'hasEmitted'>) {
    this.#seen = seen;
  }

  /** The approximate memory use of the unsettled states, in UTF-16 code units. */
  get size(): number {
    return this.#size;
  }

  add(key: string, cell: Cell): void {
    const cells = this.#unsettled.get(key) ?? [];
    if (cells.some((other) => hasSameVersions(cell, other))) return;
    this.#unsettled.set(key, [...cells, cell]);
    this.#size += cellSize(cell);
  }

  /** Call it when the key's confirmed state has been compared with the client's. `sent` is that state, if it matches. */
  settle(key: string, sent: Cell | undefined): void {
    const remaining: Cell[] = [];
    for (const cell of this.#unsettled.get(key) ?? []) {
      if (!this.#seen.hasEmitted(key, cell)) {
        remaining.push(cell);
        continue;
      }
      this.#size -= cellSize(cell);
      if (!sent || !hasSameVersions(cell, sent))
        this.#skipped.push({ kind: 'left', key, skipped: cell });
    }
    if (remaining.length > 0) this.#unsettled.set(key, remaining);
    else this.#unsettled.delete(key);
  }

  take(): readonly Update[] {
    return this.#skipped.splice(0);
  }
}
