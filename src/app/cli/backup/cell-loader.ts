import type { Cell, Sibling } from '../../../replication/causality/cell.ts';
import { agreeOnDocument } from '../../../replication/coordinator/find/agreement.ts';
import { finishRound } from '../../../replication/coordinator/finish-round.ts';
import { majorityOf as majorityOfKey } from '../../../replication/coordinator/plan.ts';
import {
  majorityOf,
  refIn,
  type RepairKeyspace,
} from '../../../replication/repair/anti-entropy/repair-keyspace.ts';
import { joinInto } from '../../../replication/repair/join-into.ts';
import { ReplicaError, type Replica } from '../../../replication/replica/replica.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import type { Keyspace } from '../../../data/metadata/keyspaces/keyspace.ts';
import { indexesNeedingAgreement } from '../../../data/service/indexes/index-lookup.ts';
import type { Deployment } from './backup.ts';
import type { KeyedCell } from './cell-scan.ts';
import { waitUntilUnlocked } from './locked-key.ts';
import { fromCellRecord, type BackupRecord } from './records.ts';
import type { JoinResult, RestoreReport } from './restore-report.ts';

/** Cells written concurrently. The replica batches all calls made in one event-loop tick. */
const maxBatchCells = 250;
/** Bounds the memory of a batch, because a single cell can hold megabytes. */
const maxBatchChars = 16_777_216;
/** A searchable text takes an index entry for every few characters, and a batch must be stored within the timeout. */
const maxSearchableChars = 262_144;
const callTimeoutMs = 20_000;
const maxAttempts = 5;
const retryDelayMs = 500;
const preemptedReason =
  'a LINEARIZABLE request for this key preempted the restore. Use --replace, which blocks clients during the restore.';

interface RestoredCell extends JoinResult {
  /** The state of each primary after the join. */
  readonly copies: readonly Cell[];
}

export class CellLoader {
  readonly #keyspace: Keyspace;
  readonly #view: RepairKeyspace;
  readonly #deployment: Deployment;
  readonly #report: RestoreReport;
  #batch: KeyedCell[] = [];
  #chars = 0;

  constructor(keyspace: Keyspace, deployment: Deployment, report: RestoreReport) {
    this.#keyspace = keyspace;
    this.#view = createRepairView(keyspace, deployment);
    this.#deployment = deployment;
    this.#report = report;
  }

  async add(record: Extract<BackupRecord, { key: string }>): Promise<void> {
    const keyed = fromCellRecord(record);
    this.#batch.push(keyed);
    for (const { value } of keyed.cell.siblings) this.#chars += value?.length ?? 0;
    const isSearchable = this.#keyspace.model?.fields.some((field) => field.isSearchable);
    const maxChars = isSearchable ? maxSearchableChars : maxBatchChars;
    if (this.#batch.length >= maxBatchCells || this.#chars >= maxChars) await this.flush();
  }

  async flush(): Promise<void> {
    const results = await Promise.all(
      this.#batch.map(async (keyed) => {
        await waitUntilUnlocked(this.#keyspace, keyed, this.#deployment);
        const result = await restoreCell(keyed, this.#view, this.#deployment);
        await agreeForIndexes(this.#keyspace, result, this.#deployment);
        return result;
      }),
    );
    const nowMs = this.#deployment.assembled.deps.clock.nowMs();
    for (const joined of results) this.#report.add(this.#keyspace, joined, nowMs);
    [this.#batch, this.#chars] = [[], 0];
  }
}

function createRepairView(
  keyspace: Keyspace,
  { assembled: { cluster, deps } }: Deployment,
): RepairKeyspace {
  const settle = (key: string, above: number): Promise<void> =>
    finishRound(deps, cluster.placeKey(keyspace, key), { above });
  return { ...cluster.repairView(keyspace), settle };
}

/** Merges one cell into every primary of its key and returns the resulting state. */
async function restoreCell(
  { key, cell: backupCell }: KeyedCell,
  keyspace: RepairKeyspace,
  { assembled }: Deployment,
): Promise<RestoredCell> {
  const cell = withoutDependencies(backupCell);
  const primaries = keyspace.primariesOf(keyspace.partitionOf(key));
  const holders = new Set<Replica>();
  const results = await Promise.all(
    primaries.map((primary) =>
      restoreToReplica(primary, { key, cell, keyspace, assembled, holders }),
    ),
  );
  const stored = results.reduce(
    (joined, result) => keyspace.convergence.join(joined, result.cell),
    cell,
  );
  const copies = results.map((result) => result.cell);
  return { key, backup: cell, stored, wrote: results.some(({ wrote }) => wrote), copies };
}

/**
 * Makes a restored MERGE document visible to quorum queries of an index, as a write does. The primaries can differ in
 * an existing keyspace, and the merged document may then have a term that none of them lists.
 */
async function agreeForIndexes(
  keyspace: Keyspace,
  { key, stored, copies }: RestoredCell,
  { assembled: { cluster, deps } }: Deployment,
): Promise<void> {
  const placed = cluster.placeKey(keyspace, key);
  if (indexesNeedingAgreement(keyspace, placed).length === 0) return;
  const startMs = deps.clock.monotonicMs();
  const plan = { startMs, deadlineMs: startMs + callTimeoutMs };
  const held = { cells: copies, majority: majorityOfKey(placed) };
  await agreeOnDocument(deps, placed, { plan, cell: stored, held });
}

async function restoreToReplica(
  primary: Replica,
  args: KeyedCell &
    Pick<Deployment, 'assembled'> & {
      readonly keyspace: RepairKeyspace;
      /** The replicas that have stored the cell so far. */
      readonly holders: Set<Replica>;
    },
): Promise<{ readonly cell: Cell; readonly wrote: boolean }> {
  const { key, cell, keyspace, assembled, holders } = args;
  const { clock } = assembled.deps;
  const { convergence } = keyspace;
  const ref = refIn(keyspace, key);
  for (let attempt = 1; ; attempt++) {
    let reason = preemptedReason;
    try {
      const options = deadlineIn(clock, callTimeoutMs);
      const outcome = await joinInto(primary, { ref, cell, convergence }, options);
      if (outcome.status === 'joined') {
        holders.add(primary);
        if (outcome.wrote || !convergence.isLww) return outcome;
        // An LWW join does not return the winning version, so read it.
        return {
          cell: (await primary.read(ref, { ...options, forRepair: true })).cell,
          wrote: false,
        };
      }
      // The replica has promised a later ballot (Rule A). A new consensus round lifts the value above that ballot, but
      // it is safe only once a majority holds the value. Before that, the round could choose "no value".
      if (holders.size >= majorityOf(keyspace, key))
        await keyspace.settle?.(key, outcome.promised).catch(() => undefined);
    } catch (error) {
      if (!(error instanceof ReplicaError)) throw error;
      reason = `${error.message}. Run the restore again to resume.`;
    }
    if (attempt === maxAttempts)
      throw new Error(`Failed to restore key "${key}" to replica ${primary.id}: ${reason}`);
    await clock.sleep(retryDelayMs * attempt);
  }
}

/**
 * Removes causal dependencies on other keys. The backup may have read those keys before the dependencies were written,
 * and a session would then wait for them forever.
 */
function withoutDependencies(cell: Cell): Cell {
  const siblings = cell.siblings.map(
    ({ dependencies: _, dependsOnQuorum: __, ...sibling }): Sibling => sibling,
  );
  return { ...cell, siblings };
}
