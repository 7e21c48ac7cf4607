import { LRUCache } from 'lru-cache';
import type { AssembledStore } from '../../../assembly/store.ts';
import { decodeCell } from '../../../../replication/causality/cell-codec.ts';
import { emptyCell, join, type Cell } from '../../../../replication/causality/cell.ts';
import type { RepairKeyspace } from '../../../../replication/repair/anti-entropy/repair-keyspace.ts';
import type { CellSource } from '../../../../replication/replica/barrier.ts';
import { refName, type CellRef } from '../../../../replication/replica/cell-ref.ts';
import type { Change, ChangeSource } from '../../../../replication/replica/change-source.ts';
import type { StoredKeyspace } from '../../../../replication/replica/index-store.ts';
import { Cluster } from '../../../../data/metadata/cluster/cluster.ts';
import { Cut, type CutPart } from '../../../../data/cuts/cut.ts';
import type { Keyspace } from '../../../../data/metadata/keyspaces/keyspace.ts';
import type { Mark } from '../../../../data/cuts/mark-log.ts';
import { recordKeyspaceName } from '../../../../data/service/transactions/transaction-records.ts';
import { metadataKeyspaceNames, readMetadataAt, systemKeyspace } from '../backup-metadata.ts';
import type { BackupSource } from '../backup-source.ts';
import type { BackupRecord } from '../records.ts';
import { readBase, type Base } from './base.ts';
import { CellSpool, fromBase, idOf } from './cell-spool.ts';
import { readWindow } from './log-window.ts';
import { statesAtMark } from './logged-cell.ts';
import { Reach } from './reach.ts';

export interface ReplayOptions {
  readonly assembled: AssembledStore;
  readonly sources: readonly ChangeSource[];
  /** Oldest first. */
  readonly marks: readonly Mark[];
  readonly atMs: number;
  /** The cut must not be asked for other keyspaces. Default: all. */
  readonly isWanted?: (keyspace: Keyspace) => boolean;
}

/** Far longer than the sweeper leaves a decided intent unfinished. */
const lookbackMs = 15 * 60_000;

/**
 * Rebuilds the cut of the latest mark up to `atMs` from a base and the change logs (docs/internals/marks.md). Throws if
 * that mark cannot be reached. The caller must close the cut.
 */
export async function replay(
  file: Pick<BackupSource, 'records'>,
  options: ReplayOptions,
): Promise<{ readonly cut: Cut; readonly mark: Mark }> {
  const { assembled, sources, marks, atMs, isWanted = () => true } = options;
  const base = await readBase(file.records());
  const cluster = new Cluster(assembled.cluster.topology, assembled.cluster.replicas);
  const reach = await Reach.check({
    base: base.position,
    marks,
    cluster: assembled.cluster,
    sources,
  });
  const records = systemKeyspace(assembled, recordKeyspaceName);
  const system = [records, ...metadataKeyspaceNames.map((name) => systemKeyspace(assembled, name))];
  // An attempt that loses a replica restarts without it, because the other replicas may show other metadata.
  for (;;) {
    const mark = reach.markFor(atMs);
    const state = new ReplayedState({ base, mark, cluster, reach });
    try {
      if (await state.load(system)) {
        const baseAgeMs = assembled.deps.clock.nowMs() - base.position.atMs;
        await state.loadEarlier(records, baseAgeMs + lookbackMs);
        const { keyspaces } = await readMetadataAt(state.cut, assembled);
        if (await state.load(keyspaces.filter(isWanted), file.records()))
          return { cut: state.cut, mark };
      }
    } catch (error) {
      state.cut.close();
      throw error;
    }
    state.cut.close();
  }
}

interface ReplayedStateOptions {
  readonly base: Base;
  readonly mark: Mark;
  readonly cluster: Cluster;
  readonly reach: Reach;
}

/** The cells that the replicas held at a mark, in a temporary database. */
class ReplayedState {
  readonly cut: Cut;
  readonly #options: ReplayedStateOptions;
  readonly #sources: readonly ChangeSource[];
  readonly #spool = new CellSpool();
  /** The keyspaces that have been loaded, by `idOf`. */
  readonly #views = new Map<string, RepairKeyspace>();
  /** A scan asks each replica for the same batch of keys. */
  readonly #recent = new LRUCache<string, ReadonlyMap<string, Cell | undefined>>({ max: 128 });

  constructor(options: ReplayedStateOptions) {
    const { mark, cluster, reach } = options;
    this.#options = options;
    this.#sources = reach.sourcesFor(mark);
    const parts = this.#sources.flatMap(({ id }, index): CutPart[] => {
      const position = mark.replicas[id];
      const snapshot = this.#snapshotOf(id, { listsKeys: index === 0 });
      const barrier = { close: () => this.#spool.close() };
      const admitted = { isAdmitted: true, fence: mark.epoch };
      return position ? [{ barrier, snapshot, position: { ...position, ...admitted } }] : [];
    });
    this.cut = new Cut(parts, cluster, { atMs: mark.atMs, pausedMs: 0 });
  }

  /** Returns false if a replica failed, and has been excluded from `reach`. */
  async load(
    keyspaces: readonly Keyspace[],
    records?: AsyncIterable<BackupRecord>,
  ): Promise<boolean> {
    const { base, mark, cluster, reach } = this.#options;
    for (const keyspace of keyspaces) this.#views.set(idOf(keyspace), cluster.repairView(keyspace));
    if (records) await this.#loadFile(records);
    const ids = new Set(keyspaces.map(idOf));
    for (const raw of base.cells)
      if (ids.has(idOf(raw))) this.#spool.put(fromBase, raw, decodeCell(raw.cell));
    const reads = this.#sources.map(async (source) => {
      const [from, to] = [base.position.replicas[source.id], mark.replicas[source.id]];
      const put = (change: Change): void => this.#spool.put(source.id, change, change.cell);
      const failure = from && to && (await readWindow(source, { from, to, keyspaces }, put));
      if (failure !== undefined) reach.exclude(source.id, failure);
      return failure === undefined;
    });
    return (await Promise.all(reads)).every(Boolean);
  }

  /**
   * Adds to the base the records that were written shortly before it. The base may have seen a key finished on a
   * minority, and a later round can then bring the intent back.
   */
  async loadEarlier(records: Keyspace, ageMs: number): Promise<void> {
    const add = (change: Change): void => {
      const known = this.#spool.get(change).get(fromBase) ?? emptyCell;
      this.#spool.put(fromBase, change, join(known, change.cell));
    };
    const reads = this.#sources.map(async (source) => {
      const to = this.#options.base.position.replicas[source.id];
      if (to) await readWindow(source, { from: ageMs, to, keyspaces: [records] }, add);
    });
    await Promise.all(reads);
  }

  async #loadFile(records: AsyncIterable<BackupRecord>): Promise<void> {
    const storageNames = this.#options.base.storageNames.values();
    let view: RepairKeyspace | undefined;
    for await (const record of records) {
      if ('keyspace' in record) {
        const storageName = storageNames.next().value ?? '';
        view = this.#views.get(idOf({ tenant: record.keyspace.tenant, storageName }));
      }
      if (!view || !('key' in record)) continue;
      const ref = { tenant: view.tenant, storageName: view.storageName, key: record.key };
      this.#spool.put(fromBase, ref, decodeCell(record.cell));
    }
  }

  /** The spool has the keys of all replicas, so only one snapshot needs to list them. */
  #snapshotOf(id: string, { listsKeys }: { readonly listsKeys: boolean }): CellSource {
    return {
      id,
      keyDigests: (request) => {
        const keys = listsKeys ? this.#spool.keys(this.#viewOf(request), request) : [];
        const exhausted = keys.length < request.limit;
        return Promise.resolve({ keys: keys.map((key) => ({ key, digest: 0n })), exhausted });
      },
      readMany: (refs) =>
        Promise.resolve(refs.map((ref) => ({ cell: this.#statesOf(ref).get(id) ?? emptyCell }))),
    };
  }

  #statesOf(ref: CellRef): ReadonlyMap<string, Cell | undefined> {
    const cached = this.#recent.get(refName(ref));
    if (cached) return cached;
    const view = this.#viewOf(ref);
    const ids = view
      .primariesOf(view.partitionOf(ref.key))
      .flatMap(({ id }) => (this.cut.positions.has(id) ? [id] : []));
    const cells = this.#spool.get(ref);
    const atMark = statesAtMark({
      base: cells.get(fromBase),
      logged: ids.map((id) => cells.get(id)),
    });
    const states = new Map(ids.map((id, index) => [id, atMark[index]]));
    this.#recent.set(refName(ref), states);
    return states;
  }

  /** Throws for a keyspace that was not loaded, which would otherwise seem empty. */
  #viewOf(keyspace: StoredKeyspace): RepairKeyspace {
    const view = this.#views.get(idOf(keyspace));
    if (!view) throw new Error(`the keyspace ${idOf(keyspace)} was not replayed`);
    return view;
  }
}
