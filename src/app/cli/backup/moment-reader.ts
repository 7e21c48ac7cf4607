import type { AssembledStore } from '../../assembly/store.ts';
import { emptyCell, intentOf, type Cell } from '../../../replication/causality/cell.ts';
import type { CellSource } from '../../../replication/replica/barrier.ts';
import { deadlineIn } from '../../../base/runtime/deadline.ts';
import type { Cut } from '../../../data/cuts/cut.ts';
import { takeCut } from '../../../data/cuts/take-cut.ts';
import type { Keyspace } from '../../../data/metadata/keyspaces/keyspace.ts';
import { recordKeyspaceName } from '../../../data/service/transactions/transaction-records.ts';
import { metadataKeyspaceNames, systemKeyspace } from './backup-metadata.ts';
import {
  callTimeoutMs,
  dropFailedReplica,
  fillTokens,
  scanCells,
  type KeyedCell,
} from './cell-scan.ts';
import { settledCell } from './committed-cell.ts';
import { CutVerdicts, type RecordCopies } from './cut-verdicts.ts';
import { BaseCollector } from './replay/base.ts';
import type { Moment } from './records.ts';

const attempts = 4;

/** Reads the committed state of keyspaces at one cut. */
export class MomentReader {
  readonly cut: Cut;
  readonly base: BaseCollector;
  readonly #assembled: AssembledStore;
  readonly #records: Keyspace;
  readonly #verdicts: CutVerdicts;

  constructor(cut: Cut, assembled: AssembledStore) {
    this.cut = cut;
    this.base = new BaseCollector(cut, assembled);
    this.#assembled = assembled;
    this.#records = systemKeyspace(assembled, recordKeyspaceName);
    this.#verdicts = new CutVerdicts(assembled.intents, (id) => this.#readRecord(id), cut);
  }

  /** Pauses writes briefly. The caller must close the reader's cut. */
  static async open(assembled: AssembledStore): Promise<MomentReader | { reason: string }> {
    const { cluster, deps } = assembled;
    // A command does not follow the topology, and a cut in a fenced epoch would pause writes in vain.
    await cluster.refresh();
    // A snapshot cannot list rows without a token, and cannot give them one.
    const filled = new Set(cluster.replicas.filter(({ votes }) => votes));
    await fillTokens(filled, deps.clock);
    const names = [...metadataKeyspaceNames, recordKeyspaceName];
    const keyspaces = names.map((name) => systemKeyspace(assembled, name));
    const result = await takeCut({ ...deps, cluster }, { keyspaces, attempts });
    if (result.status === 'failed') return result;
    const { snapshots } = result.cut;
    for (const snapshot of snapshots)
      if (![...filled].some(({ id }) => id === snapshot.id)) snapshots.delete(snapshot);
    return new MomentReader(result.cut, assembled);
  }

  /** Describes the cells that have been read so far. */
  get moment(): Moment {
    if (this.#verdicts.hasUnconfirmed)
      return { reason: 'it includes a transaction whose commit could not be confirmed' };
    return { at: new Date(this.cut.atMs).toISOString(), pausedMs: Math.ceil(this.cut.pausedMs) };
  }

  coversMetadata(): boolean {
    return metadataKeyspaceNames.every((name) =>
      this.cut.covers(systemKeyspace(this.#assembled, name)),
    );
  }

  covers(keyspace: Keyspace): boolean {
    return this.cut.covers(keyspace) && this.cut.covers(this.#records);
  }

  /** Yields the keyspace's cells, and stops early once the cut no longer `covers` it. */
  async *cells(keyspace: Keyspace): AsyncGenerator<KeyedCell, void, void> {
    if (!this.covers(keyspace)) return;
    const { snapshots, cluster } = this.cut;
    const sources = { replicas: snapshots, clock: this.#assembled.deps.clock };
    let checkedSize = snapshots.size;
    for await (const { key, cell: stored } of scanCells(cluster.repairView(keyspace), sources)) {
      const intent = intentOf(stored);
      if (intent) this.base.keep(keyspace, key, stored);
      const isCommitted =
        intent?.write !== undefined &&
        (await this.#verdicts.isCommitted(this.#assembled.cluster.placeKey(keyspace, key), intent));
      if (snapshots.size < checkedSize && !this.covers(keyspace)) return;
      checkedSize = snapshots.size;
      const cell = settledCell(stored, isCommitted);
      if (cell.context.size > 0) yield { key, cell };
    }
  }

  async #readRecord(transaction: string): Promise<RecordCopies> {
    const { snapshots, cluster } = this.cut;
    const key = cluster.placeKey(this.#records, transaction);
    const options = deadlineIn(this.#assembled.deps.clock, callTimeoutMs);
    const read = async (snapshot: CellSource): Promise<Cell> => {
      const [stored] = await snapshot.readMany([key.ref], options).catch((error: unknown) => {
        dropFailedReplica(snapshot, snapshots, error);
        return [];
      });
      return stored?.cell ?? emptyCell;
    };
    const holders = [...snapshots].filter(({ id }) =>
      key.targets.some(({ replica }) => replica.id === id),
    );
    const copies = await Promise.all(holders.map(read));
    this.base.keep(this.#records, transaction, copies.reduce(key.convergence.join, emptyCell));
    return { key, copies };
  }
}
