import { ListState } from './list-state.ts';
import { RecordState, type Evidence } from './record-state.ts';
import type { ListSpec, Row } from './list-spec.ts';
import type { ValueType } from './source.ts';

export interface Changes<Value> {
  readonly records: ReadonlySet<RecordState<Value>>;
  readonly lists: ReadonlySet<ListState<Value>>;
}

/** The kind of a response or an event, and when its request started. */
export type Origin = Pick<Evidence, 'kind' | 'startedAt'>;

/** The rows of a list's loaded part, in its direction. */
interface Rows {
  /** With pending edits. */
  readonly viewed: readonly Row[];
  readonly confirmed: readonly Row[];
}

/** One user's records and lists. It orders the evidence about them, and tracks what has changed. It does no I/O. */
export class SyncData<Value> {
  readonly lists = new Map<string, ListState<Value>>();
  /** When each digest first arrived. See `noteDigests`. */
  readonly digests = new Map<number, number>();
  readonly #type: ValueType<Value>;
  readonly #onChange: () => void;
  readonly #records = new Map<string, Map<string, RecordState<Value>>>();
  readonly #listsBySelection = new Map<string, Set<ListState<Value>>>();
  readonly #gaps = new Map<string, number>();
  readonly #follows = new Map<string, number>();
  readonly #views = new WeakMap<RecordState<Value>, Value | null | undefined>();
  readonly #rows = new WeakMap<ListState<Value>, Rows>();
  readonly #doubted = new Set<RecordState<Value>>();
  #changes = { records: new Set<RecordState<Value>>(), lists: new Set<ListState<Value>>() };
  #time = 0;

  constructor(type: ValueType<Value>, onChange: () => void) {
    this.#type = type;
    this.#onChange = onChange;
  }

  get recordCount(): number {
    return [...this.#records.values()].reduce((sum, { size }) => sum + size, 0);
  }

  /** Advances the logical clock that orders requests, events, gaps and the starts of feeds. */
  tick(): number {
    return ++this.#time;
  }

  /** Notes that a collection may have been replaced, or that the user's access to it has changed. */
  noteGap(collection: string): void {
    this.#gaps.set(collection, this.tick());
  }

  hasGapSince(collection: string, time: number): boolean {
    return (this.#gaps.get(collection) ?? 0) > time;
  }

  noteFeedStart(collection: string): void {
    this.#follows.set(collection, this.tick());
  }

  peek(collection: string, id: string): RecordState<Value> | undefined {
    return this.#records.get(collection)?.get(id);
  }

  record(collection: string, id: string): RecordState<Value> {
    const records = this.#records.get(collection) ?? new Map<string, RecordState<Value>>();
    const record = records.get(id) ?? new RecordState<Value>(collection, id);
    this.#records.set(collection, records.set(id, record));
    return record;
  }

  records(collection?: string): RecordState<Value>[] {
    const groups =
      collection === undefined ? [...this.#records.values()] : [this.#records.get(collection)];
    return groups.flatMap((records) => [...(records?.values() ?? [])]);
  }

  /** Returns the known records that a list may select. */
  candidatesOf({ spec, collection }: ListState<Value>): RecordState<Value>[] {
    const { id } = spec.selection;
    if (spec.isSummary) return [];
    return id === undefined ? this.records(collection) : [this.record(collection, id)];
  }

  list(spec: ListSpec<Value>): ListState<Value> {
    const list = this.lists.get(spec.key) ?? this.#addList(spec);
    list.spec = spec;
    return list;
  }

  listsOf(selectionKey: string): ListState<Value>[] {
    return [...(this.#listsBySelection.get(selectionKey) ?? [])];
  }

  /** Takes in a record's value, unless a newer one is known. */
  accept(record: RecordState<Value>, value: Value, origin: Origin): void {
    const evidence = this.#evidenceOf(record, origin);
    const revision = this.#type.revisionOf(value);
    // A rule can hide a field without a new revision. A response from before that gap must not bring it back.
    const accessAt = Math.min(record.confirmedAt, Math.max(evidence.gapAt, evidence.followedAt));
    const isOvertaken = revision === record.revision && origin.startedAt < accessAt;
    const known = record.value;
    const merged =
      known && (isOvertaken ? this.#type.merge(value, known) : this.#type.merge(known, value));
    record.accept(merged ?? value, revision, evidence);
    this.#onEvidence(record, origin);
  }

  /** Takes in a record's absence. `revision` is that of the deletion, if the gateway reveals it. */
  remove(record: RecordState<Value>, origin: Origin, revision?: string, tombstone?: Value): void {
    const previous = record.tombstone;
    const merged = previous && tombstone ? this.#type.merge(previous, tombstone) : tombstone;
    record.remove(revision, this.#evidenceOf(record, origin), merged);
    this.#onEvidence(record, origin);
  }

  /** Drops a record's confirmed state. Its pending edits remain. */
  forget(record: RecordState<Value>): void {
    record.forget(this.tick());
    this.recordChanged(record);
  }

  recordChanged(record: RecordState<Value>): void {
    this.#views.delete(record);
    if (record.isInDoubt) this.#doubted.add(record);
    for (const list of this.lists.values())
      if (list.collection === record.collection && this.#affects(record, list))
        this.listChanged(list);
    this.#changes.records.add(record);
    this.#onChange();
  }

  listChanged(list: ListState<Value>): void {
    this.#rows.delete(list);
    // A read may end after its list has been evicted.
    if (this.lists.get(list.spec.key) === list) this.#changes.lists.add(list);
    this.#onChange();
  }

  takeChanges(): Changes<Value> {
    const changes = this.#changes;
    this.#changes = { records: new Set(), lists: new Set() };
    return changes;
  }

  /** Requests a quorum read that starts after `at`, and not before the Unix time `afterMs`. */
  doubt(record: RecordState<Value>, at = this.tick(), afterMs = 0): void {
    if (record.doubtedAt >= at || record.verifiedAt > at) return;
    record.doubt(at, afterMs);
    this.#doubted.add(record);
    this.#onChange();
  }

  doubted(): RecordState<Value>[] {
    for (const record of this.#doubted) if (!record.isInDoubt) this.#doubted.delete(record);
    return [...this.#doubted];
  }

  hasEdits(record: RecordState<Value>): boolean {
    return this.#type.hasEdits(record);
  }

  /** Returns a record with its pending edits: null if it is absent, and undefined if it is unknown. */
  view(record: RecordState<Value>): Value | null | undefined {
    if (!this.#views.has(record)) this.#views.set(record, this.#type.viewOf(record));
    return this.#views.get(record);
  }

  /** Returns the rows that a list shows, in its direction. */
  rows(list: ListState<Value>): readonly Row[] {
    const { viewed } = this.#rowsOf(list);
    return list.isWindow && viewed.length > list.size ? viewed.slice(0, list.size) : viewed;
  }

  /** Returns whether loaded rows follow those that a list shows. */
  overflows(list: ListState<Value>): boolean {
    return list.isWindow && this.#rowsOf(list).viewed.length > list.size;
  }

  /** Returns all loaded rows without pending edits. Reads depend on these, so that a rollback restores the same list. */
  confirmedRows(list: ListState<Value>): readonly Row[] {
    return this.#rowsOf(list).confirmed;
  }

  evict({ records, lists }: Changes<Value>): void {
    for (const record of records) {
      this.#records.get(record.collection)?.delete(record.id);
      this.#doubted.delete(record);
      this.#changes.records.delete(record);
    }
    for (const list of lists) {
      const { key, selection } = list.spec;
      const related = this.#listsBySelection.get(selection.key);
      related?.delete(list);
      if (related?.size === 0) this.#listsBySelection.delete(selection.key);
      this.lists.delete(key);
      this.#changes.lists.delete(list);
    }
    for (const list of this.lists.values()) this.#rows.delete(list);
  }

  /** Evicts all lists, and the records that have no pending edits. */
  clear(): void {
    const records = new Set(this.records().filter((record) => !this.hasEdits(record)));
    this.evict({ records, lists: new Set(this.lists.values()) });
  }

  #addList(spec: ListSpec<Value>): ListState<Value> {
    const related = this.#listsBySelection.get(spec.selection.key) ?? new Set<ListState<Value>>();
    const [first] = related;
    const list = new ListState(spec, first?.departures);
    this.#listsBySelection.set(spec.selection.key, related.add(list));
    this.lists.set(spec.key, list);
    return list;
  }

  #onEvidence(record: RecordState<Value>, { kind }: Origin): void {
    for (const list of kind === 'write' ? this.lists.values() : []) {
      if (list.spec.dependsOn?.includes(record.collection)) list.outdate(this.tick(), Date.now());
      if (list.collection !== record.collection || list.contradiction(record) === undefined)
        continue;
      // The departure may precede this write, which put the record back. Hiding it would make it flicker.
      list.departures.delete(record.id);
      this.doubt(record);
    }
    this.recordChanged(record);
  }

  #evidenceOf({ collection }: RecordState<Value>, origin: Origin): Evidence {
    return {
      kind: origin.kind,
      startedAt: origin.startedAt,
      receivedAt: this.tick(),
      gapAt: this.#gaps.get(collection) ?? 0,
      followedAt: this.#follows.get(collection) ?? 0,
    };
  }

  #affects(record: RecordState<Value>, list: ListState<Value>): boolean {
    const { id } = list.spec.selection;
    if (id !== undefined) return id === record.id;
    const rows = this.#rows.get(list);
    if (!rows || list.spec.isSummary) return !this.#changes.lists.has(list);
    if (list.positionOf(this.view(record)) ?? list.positionOf(record.value)) return true;
    const isRecord = (row: Row) => row.id === record.id;
    return rows.viewed.some(isRecord) || rows.confirmed.some(isRecord);
  }

  #rowsOf(list: ListState<Value>): Rows {
    const rows = this.#rows.get(list) ?? this.#findRows(list);
    this.#rows.set(list, rows);
    return rows;
  }

  #findRows(list: ListState<Value>): Rows {
    const [viewed, confirmed]: [Row[], Row[]] = [[], []];
    for (const record of this.candidatesOf(list)) {
      if (record.value && record.changedAt < list.deniedAt) continue;
      const leftAt = list.contradiction(record);
      const add = (rows: Row[], value: Value | null | undefined): void => {
        const position = list.positionOf(value);
        if (!position || !list.admits(position) || !list.contains(position)) return;
        if (leftAt === undefined) rows.push({ id: record.id, position });
        else this.doubt(record, leftAt);
      };
      add(viewed, this.view(record));
      add(confirmed, record.value);
    }
    for (const rows of [viewed, confirmed])
      rows.sort((a, b) => list.compare(a.position, b.position));
    return { viewed, confirmed };
  }
}
