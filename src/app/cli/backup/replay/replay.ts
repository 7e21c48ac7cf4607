import { LRUCache } from 'lru-cache';
import type { AssembledStore } from '../../../assembly/store.ts';
import { decodeCell } from '../../../../replication/causality/cell-codec.ts';
import { emptyCell, intentOf, join, type Cell } from '../../../../replication/causality/cell.ts';
import type { Convergence } from '../../../../replication/causality/convergence.ts';
import { noOutcomes } from '../../../../replication/causality/outcomes.ts';
import { retentionUs } from '../../../../replication/causality/record-retention.ts';
import type { CellSource } from '../../../../replication/replica/barrier.ts';
import { refName, type CellRef } from '../../../../replication/replica/cell-ref.ts';
import type { StoredKeyspace } from '../../../../replication/replica/index-store.ts';
import type { LogRow, LogScanner } from '../../../../replication/replica/log-scanner.ts';
import { Cut, topologyOfCut, type CutPart } from '../../../../data/cuts/cut.ts';
import type { Keyspace } from '../../../../data/metadata/keyspaces/keyspace.ts';
import { convergenceOf, policies } from '../../../../data/metadata/policies.ts';
import type { Mark } from '../../../../data/cuts/mark-log.ts';
import { recordKeyspaceName } from '../../../../data/service/transactions/transaction-records.ts';
import { keyspaceId } from '../../../../data/topology/range-edits.ts';
import { metadataKeyspaceNames, readMetadataAt, systemKeyspace } from '../backup-metadata.ts';
import type { BackupSource } from '../backup-source.ts';
import type { BackupRecord } from '../records.ts';
import { checkSelection, readBase, type Base, type BaseSelection } from './base.ts';
import { CellSpool } from './cell-spool.ts';
import { gapReasons, readWindow } from './log-window.ts';
import { fromBase, hasSeenAll, isLate, statesAtMark, type KnownState } from './logged-cell.ts';
import { Reach, type Leg, type Route } from './reach.ts';
import { decidersIn, historyIn, placing, type KeyHistory } from './topology-history.ts';
import {
  hasLostRecords,
  outlineOf,
  withLwwRecords,
  withDuplicateRecords,
  withRetryRecords,
} from './unlogged-records.ts';

export interface ReplayOptions {
  readonly assembled: AssembledStore;
  readonly sources: readonly LogScanner[];
  /** Oldest first. */
  readonly marks: readonly Mark[];
  readonly atMs: number;
  readonly selection: BaseSelection;
  /** Matches the keyspaces of `selection`. The cut must not be asked for others. */
  readonly isWanted: (keyspace: Keyspace) => boolean;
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
  const { assembled, sources, marks, atMs, selection, isWanted } = options;
  const base = await readBase(file.records());
  checkSelection(base, selection, []);
  const reach = await Reach.check({ base, marks, cluster: assembled.cluster, sources });
  const records = systemKeyspace(assembled, recordKeyspaceName);
  const system = [records, ...metadataKeyspaceNames.map((name) => systemKeyspace(assembled, name))];
  // An attempt that loses a replica restarts without it, because the other replicas may show other metadata.
  for (;;) {
    const route = reach.routeTo(atMs);
    const state = new ReplayedState({ base, route, reach, records, sources });
    try {
      if ((await state.load(system)) && (await state.loadEarlierRecords())) {
        const wanted = (await readMetadataAt(state.cut, assembled)).keyspaces.filter(isWanted);
        checkSelection(base, selection, wanted);
        for (const keyspace of wanted) reach.checkKeyspace(route, keyspace);
        if (await state.load(wanted, file.records())) return { cut: state.cut, mark: route.mark };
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
  readonly route: Route;
  readonly reach: Reach;
  /** The keyspace of the transaction records. */
  readonly records: Keyspace;
  readonly sources: readonly LogScanner[];
}

interface LoadedKeyspace extends StoredKeyspace {
  readonly conflicts: Keyspace['conflicts'];
  readonly convergence: Convergence;
  readonly historyOf: (key: string) => KeyHistory;
  readonly wasDeciding: (replica: string, row: LogRow) => boolean;
}

/** The cells that the replicas held at a mark, in a temporary database. */
class ReplayedState {
  readonly cut: Cut;
  readonly #options: ReplayedStateOptions;
  readonly #spool = new CellSpool();
  /** By `keyspaceId`. */
  readonly #loaded = new Map<string, LoadedKeyspace>();
  /** A scan asks each replica for the same batch of keys. */
  readonly #recent = new LRUCache<string, ReadonlyMap<string, Cell>>({ max: 128 });
  readonly #hasMoves: boolean;
  /** A write from before this time can no longer be retried. */
  readonly #retriesSinceMs: number;
  #lacksEarlierRecords = false;
  #laterRecords: Promise<ReadonlyMap<string, Cell>> | undefined;

  constructor(options: ReplayedStateOptions) {
    const { mark, legs, eras, last } = options.route;
    this.#options = options;
    this.#hasMoves = eras.some((era) => era.topology.move);
    this.#retriesSinceMs = mark.atMs - retentionUs / 1_000;
    const inMark = legs.flatMap(({ source, to }) =>
      typeof to === 'object' ? { id: source.id, to } : [],
    );
    const parts = inMark.map(({ id, to }, index): CutPart => {
      const snapshot = this.#snapshotOf(id, { listsKeys: index === 0 });
      const barrier = { close: () => this.#spool.close() };
      return { barrier, snapshot, position: { ...to, isAdmitted: true, fence: mark.epoch } };
    });
    const cluster = placing(topologyOfCut(last.topology));
    const readLaterRecord = async (transaction: string): Promise<Cell> =>
      (await (this.#laterRecords ??= this.#readLaterRecords())).get(transaction) ?? emptyCell;
    this.cut = new Cut(parts, cluster, { atMs: mark.atMs, pausedMs: 0, readLaterRecord });
  }

  /** Returns false if a replica failed, and has been excluded from `reach`. */
  async load(
    keyspaces: readonly Keyspace[],
    records?: AsyncIterable<BackupRecord>,
  ): Promise<boolean> {
    const { base, route } = this.#options;
    const eras = route.eras.with(-1, { ...route.last, topology: this.cut.cluster.topology });
    for (const keyspace of keyspaces) {
      const [convergence, historyOf] = [convergenceOf(keyspace), historyIn(eras, keyspace)];
      const wasDeciding = decidersIn(eras, keyspace);
      this.#loaded.set(keyspaceId(keyspace), { ...keyspace, convergence, historyOf, wasDeciding });
    }
    if (records) await this.#loadFile(records);
    const ids = new Set(keyspaces.map(keyspaceId));
    for (const raw of base.cells)
      if (ids.has(keyspaceId(raw))) this.#putInBase(raw, decodeCell(raw.cell));
    return this.#readLegs(({ source, from, to }) =>
      readWindow(source, { from, to, keyspaces }, (row) => this.#putLogged(source.id, row)),
    );
  }

  /**
   * Adds to the base the records that were written shortly before it. The base may have seen a key finished on a
   * minority, and a later round can then bring the intent back. Returns false as `load` does.
   */
  loadEarlierRecords(): Promise<boolean> {
    const { base, records } = this.#options;
    const add = (row: LogRow): void =>
      this.#putInBase(row, join(this.#spool.last(row, fromBase) ?? emptyCell, row.cell));
    return this.#readLegs(async ({ source, from: to }) => {
      if (typeof to === 'number') return undefined;
      const window = { from: base.position.atMs - lookbackMs, to, keyspaces: [records] };
      const failure = await readWindow(source, window, add);
      if (failure !== gapReasons.trimmed) return failure;
      this.#lacksEarlierRecords = true;
      return undefined;
    });
  }

  /** Joins what was logged after the mark for each record that is known at it. Throws if a replica of the mark fails. */
  async #readLaterRecords(): Promise<ReadonlyMap<string, Cell>> {
    const { route, records, sources } = this.#options;
    const later = new Map<string, Cell>();
    const add = (row: LogRow): void => {
      if (this.#spool.get(row).length > 0)
        later.set(row.key, join(later.get(row.key) ?? emptyCell, row.cell));
    };
    const read = async (source: LogScanner): Promise<readonly string[]> => {
      const position = this.cut.positions.get(source.id);
      const window = { from: position ?? route.mark.atMs, keyspaces: [records] };
      const failure = await readWindow(source, window, add);
      return position && failure !== undefined ? [`${source.id} (${failure})`] : [];
    };
    const failures = (await Promise.all(sources.map(read))).flat();
    if (failures.length === 0) return later;
    throw new Error(
      `Cannot tell whether a transaction at the mark committed, because some change logs cannot be read: ${failures.join(', ')}. Run the command again.`,
    );
  }

  /** Excludes each replica for which `read` returns a failure. Returns true if there is none. */
  async #readLegs(read: (leg: Leg) => Promise<string | undefined>): Promise<boolean> {
    const { route, reach } = this.#options;
    const reads = route.legs.map(async (leg) => {
      const failure = await read(leg);
      if (failure !== undefined) reach.exclude(leg.source.id, failure);
      return failure === undefined;
    });
    return (await Promise.all(reads)).every(Boolean);
  }

  #putInBase(ref: CellRef, cell: Cell): void {
    this.#put(ref, { source: fromBase, cell, atMs: this.#options.base.position.atMs });
  }

  #put(ref: CellRef, state: Omit<KnownState, 'isLast'>): void {
    this.#spool.put(ref, state);
    const outline = outlineOf(state.cell, state.atMs >= this.#retriesSinceMs);
    if (outline) this.#spool.addOutline(ref, outline, state.atMs);
  }

  /** A row includes the one before, unless the key was purged or handed over in between. Only moves make that matter. */
  #putLogged(source: string, row: LogRow): void {
    const { convergence, wasDeciding } = this.#keyspaceOf(row);
    // Repair can pass a deleted value to a joining replica, where it would look like one that was restored.
    if (this.#hasMoves && isLate(row) && !wasDeciding(source, row)) return;
    const before = this.#hasMoves && this.#spool.last(row, source);
    if (before && !hasSeenAll(convergence, row.cell, before)) this.#spool.preserve(row, source);
    const { cell, atMs } = row;
    const isPartial = hasLostRecords(cell);
    if (isPartial) this.#spool.addOutline(row, { ...cell, siblings: [] }, atMs);
    this.#put(row, { source, cell: isPartial ? { ...cell, outcomes: noOutcomes } : cell, atMs });
  }

  async #loadFile(records: AsyncIterable<BackupRecord>): Promise<void> {
    const storageNames = this.#options.base.storageNames.values();
    let loaded: LoadedKeyspace | undefined;
    for await (const record of records) {
      if ('keyspace' in record) {
        const storageName = storageNames.next().value ?? '';
        loaded = this.#loaded.get(keyspaceId({ tenant: record.keyspace.tenant, storageName }));
      }
      if (!loaded || !('key' in record)) continue;
      const ref = { tenant: loaded.tenant, storageName: loaded.storageName, key: record.key };
      this.#putInBase(ref, decodeCell(record.cell));
    }
  }

  /** The spool has the keys of all replicas, so only one snapshot needs to list them. */
  #snapshotOf(id: string, { listsKeys }: { readonly listsKeys: boolean }): CellSource {
    return {
      id,
      keyDigests: (request) => {
        const keys = listsKeys ? this.#spool.keys(this.#keyspaceOf(request), request) : [];
        const exhausted = keys.length < request.limit;
        return Promise.resolve({ keys: keys.map((key) => ({ key, digest: 0n })), exhausted });
      },
      readMany: (refs) =>
        Promise.resolve(refs.map((ref) => ({ cell: this.#statesOf(ref).get(id) ?? emptyCell }))),
    };
  }

  #statesOf(ref: CellRef): ReadonlyMap<string, Cell> {
    const cached = this.#recent.get(refName(ref));
    if (cached) return cached;
    const { convergence, historyOf } = this.#keyspaceOf(ref);
    const { tenures: all, holders } = historyOf(ref.key);
    const tenures = new Map([...all].filter(([id]) => this.cut.positions.has(id)));
    // What a fallback has stored counts once it is delivered, as in any backup.
    const known = this.#spool
      .get(ref)
      .filter(({ source }) => source === fromBase || holders.has(source));
    const states = this.#withUnloggedRecords(ref, statesAtMark(known, { convergence, tenures }));
    if (this.#lacksEarlierRecords) for (const cell of states.values()) this.#checkRecordOf(cell);
    this.#recent.set(refName(ref), states);
    return states;
  }

  #withUnloggedRecords(ref: CellRef, states: ReadonlyMap<string, Cell>): ReadonlyMap<string, Cell> {
    const { convergence, conflicts } = this.#keyspaceOf(ref);
    const sinceMs = this.#retriesSinceMs;
    const options = { ...convergence, sinceUs: sinceMs * 1_000 };
    const complete = (state: Cell): Cell => {
      if (convergence.isLww)
        return withLwwRecords(state, (us) => this.#spool.outlines(ref, us / 1_000), options);
      const linked =
        state.siblings.length > 1
          ? withDuplicateRecords(state, this.#spool.outlines(ref), policies[conflicts])
          : state;
      return withRetryRecords(linked, this.#spool.outlines(ref, sinceMs), options);
    };
    return new Map(states.entries().map(([id, state]) => [id, complete(state)]));
  }

  /** Throws if the cell has an intent from before the base whose record may have been trimmed from the logs. */
  #checkRecordOf(cell: Cell): void {
    const { base, records } = this.#options;
    const intent = intentOf(cell);
    if (!intent?.write || intent.attemptUs / 1_000 > base.position.atMs) return;
    if (this.#spool.get({ ...records, key: intent.transaction }).length > 0) return;
    throw new Error(
      'Cannot tell whether a transaction from just before the base committed, because the change logs were trimmed. Use a later base or another mark.',
    );
  }

  /** Throws for a keyspace that was not loaded, which would otherwise seem empty. */
  #keyspaceOf(keyspace: StoredKeyspace): LoadedKeyspace {
    const loaded = this.#loaded.get(keyspaceId(keyspace));
    if (!loaded) throw new Error(`the keyspace ${keyspaceId(keyspace)} was not replayed`);
    return loaded;
  }
}
