import type { AssembledStore } from '../../assembly/store.ts';
import {
  intentOf,
  ordinaryPart,
  registerOf,
  withOutcome,
  type Cell,
  type Sibling,
} from '../../../replication/causality/cell.ts';
import { PI } from '../../../replication/causality/dot.ts';
import type { OutcomeRecord } from '../../../replication/causality/outcomes.ts';
import type { PlacedKey } from '../../../replication/coordinator/plan.ts';
import { StoreError } from '../../../base/errors.ts';
import type { Keyspace } from '../../../data/metadata/keyspaces/keyspace.ts';
import { majorityPlanFor } from '../../../data/service/transactions/chosen-cell.ts';
import type { Intents } from '../../../data/service/transactions/intents.ts';
import { committedView } from '../../../replication/transactions/committed-view.ts';
import { printable } from '../output/printable.ts';
import type { KeyedCell } from './cell-scan.ts';

const timeoutMs = 20_000;

export interface CommittedCellsOptions {
  readonly assembled: AssembledStore;
  readonly keyspace: Keyspace;
  /** Called if the `missing` replicas hide whether a transaction committed. The key then keeps its earlier value. */
  readonly onUnresolved: (key: string, missing: readonly string[]) => void;
}

/** Yields each key's committed state in the live cluster, without intents. It never waits for or aborts a transaction. */
export async function* committedCells(
  scanned: AsyncIterable<KeyedCell>,
  options: CommittedCellsOptions,
): AsyncGenerator<KeyedCell, void, void> {
  for await (const keyed of scanned) {
    const isPrepared = intentOf(keyed.cell)?.write !== undefined;
    const cell = isPrepared ? await resolveOrReport(keyed, options) : withoutIntent(keyed.cell);
    if (cell.context.size > 0) yield { key: keyed.key, cell };
  }
}

async function resolveOrReport(
  { key, cell }: KeyedCell,
  { assembled: { cluster, intents }, keyspace, onUnresolved }: CommittedCellsOptions,
): Promise<Cell> {
  try {
    return await resolve(intents, cluster.placeKey(keyspace, key), cell);
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    const missing = cluster.members.filter(({ state }) => state !== 'UP').map(({ id }) => id);
    if (missing.length === 0)
      throw new Error(
        `Cannot back up ${printable(`${keyspace.tenant}/${keyspace.name}/${key}`)}: failed to read the outcome of the transaction that holds it. ${error.message}`,
        { cause: error },
      );
    onUnresolved(key, missing);
    return withoutIntent(cell);
  }
}

async function resolve(intents: Intents, key: PlacedKey, cell: Cell): Promise<Cell> {
  const startMs = intents.coordinator.clock.monotonicMs();
  const plan = majorityPlanFor(key, { startMs, deadlineMs: startMs + timeoutMs });
  // The scan did not write back, so its cell may hold a proposal that was never chosen.
  return toStored(cell, await intents.resolve(key, cell, { ...plan, writeBack: false }));
}

/** Returns the cell without its intent or placeholder, and with the intent's value if its attempt committed. */
export function settledCell(cell: Cell, isCommitted: boolean): Cell {
  return toStored(cell, isCommitted ? committedView(cell) : cell);
}

function toStored(cell: Cell, resolved: Cell): Cell {
  const outcome = intentOf(cell)?.write?.outcome;
  const register = registerOf(resolved);
  if (!register?.isUnfinished || !outcome) return withoutIntent(resolved);
  // A retry with the same idempotency key must not apply the write again after a restore.
  const { id, ...result } = outcome;
  const record = { ...result, atUs: register.writtenAtUs, ballot: register.dot.counter };
  return withoutIntent(withOutcome(resolved, id, record));
}

/**
 * Turns a cell, or its `committedView`, into one that can be stored.
 *
 * A dot identifies its content, so the changed version needs another ballot. It gets one just below the intent's, where
 * a restore into the same cluster cannot replace the intent or its result. The committed value ranks above the old one,
 * so that a later backup can be restored over an earlier one.
 */
function withoutIntent(cell: Cell): Cell {
  const register = registerOf(cell);
  if (register?.isPlaceholder) return ordinaryPart(cell);
  if (!register?.intent && !register?.isUnfinished) return cell;
  const { intent: _, isUnfinished, reserves: __, overtook, lineage = [], ...rest } = register;
  const ballot = register.dot.counter - (isUnfinished ? 1 : 2);
  const version: Sibling = {
    ...rest,
    dot: { actor: PI, counter: ballot },
    lineage: lineage.filter((earlier) => Math.abs(earlier) < ballot),
    ...(overtook && !isUnfinished && { overtook }),
  };
  // An outcome record is valid only under a ballot of the version's lineage.
  const rebind = ([id, record]: [string, OutcomeRecord]): [string, OutcomeRecord] => [
    id,
    record.ballot === register.dot.counter ? { ...record, ballot } : record,
  ];
  return {
    siblings: cell.siblings.map((sibling) => (sibling === register ? version : sibling)),
    context: new Map([...cell.context].map(([actor, at]) => [actor, actor === PI ? ballot : at])),
    ...(cell.outcomes && { outcomes: new Map([...cell.outcomes].map(rebind)) }),
  };
}
