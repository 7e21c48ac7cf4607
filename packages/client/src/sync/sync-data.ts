import { recordKey, type Catalog, type Model, type Values } from '../models/schema/catalog.ts';
import type { ListSpec } from '../models/schema/list-spec.ts';
import { countersOf, withEdit, type RecordEdit } from '../models/data/edits.ts';
import { ListState, type Page, type Row } from './list-state.ts';
import { RecordState, type Source } from './record-state.ts';

export interface DataDeps {
  readonly catalog: () => Catalog;
  readonly onChange: () => void;
}

export interface Changes {
  readonly records: ReadonlySet<RecordState>;
  readonly lists: ReadonlySet<ListState>;
}

/** One user's records and lists, with their pending edits. Apollo's cache holds a copy of the result. */
export class ModelData {
  readonly lists = new Map<string, ListState>();
  /** Records that a watched query shows as null until they are read. */
  readonly provisional = new Set<RecordState>();
  readonly #deps: DataDeps;
  readonly #records = new Map<string, Map<string, RecordState>>();
  readonly #gaps = new Map<string, number>();
  readonly #views = new WeakMap<RecordState, Values | null | undefined>();
  readonly #rows = new WeakMap<ListState, readonly Row[]>();
  readonly #doubted = new Set<RecordState>();
  #edits = new Map<string, RecordEdit[]>();
  #changes = { records: new Set<RecordState>(), lists: new Set<ListState>() };
  #time = 0;

  constructor(deps: DataDeps) {
    this.#deps = deps;
  }

  get size(): number {
    return [...this.#records.values()].reduce((sum, { size }) => sum + size, this.lists.size);
  }

  /** Advances the logical clock. */
  tick(): number {
    return ++this.#time;
  }

  sourceOf(model: Model, kind: Source['kind'], startedAt: number): Source {
    return { kind, startedAt, receivedAt: this.tick(), gapAt: this.#gaps.get(model.name) ?? 0 };
  }

  noteGap(model: Model): void {
    this.#gaps.set(model.name, this.tick());
  }

  peek(model: string, id: string): RecordState | undefined {
    return this.#records.get(model)?.get(id);
  }

  record(model: Model, id: string): RecordState {
    const records = this.#records.get(model.name) ?? new Map<string, RecordState>();
    const record = records.get(id) ?? new RecordState(model, id);
    this.#records.set(model.name, records.set(id, record));
    return record;
  }

  records(model?: string): RecordState[] {
    const groups = model === undefined ? [...this.#records.values()] : [this.#records.get(model)];
    return groups.flatMap((records) => [...(records?.values() ?? [])]);
  }

  list(spec: ListSpec): ListState {
    const list = this.lists.get(spec.key) ?? new ListState(spec);
    this.lists.set(spec.key, list);
    list.spec = spec;
    return list;
  }

  listsOf(selectionKey: string): ListState[] {
    return [...this.lists.values()].filter(({ spec }) => spec.selection.key === selectionKey);
  }

  recordChanged(record: RecordState): void {
    this.#views.delete(record);
    if (record.isInDoubt) this.#doubted.add(record);
    for (const list of this.lists.values())
      if (list.spec.selection.model.name === record.model && this.#affects(record, list))
        this.listChanged(list);
    this.#changes.records.add(record);
    this.#deps.onChange();
  }

  listChanged(list: ListState): void {
    this.#rows.delete(list);
    this.#changes.lists.add(list);
    this.#deps.onChange();
  }

  takeChanges(): Changes {
    const changes = this.#changes;
    this.#changes = { records: new Set(), lists: new Set() };
    return changes;
  }

  /** Requests a quorum read that starts after `at`. */
  doubt(record: RecordState, at = this.tick()): void {
    if (record.doubtedAt >= at || record.verifiedAt > at) return;
    record.doubt(at);
    this.#doubted.add(record);
    this.#deps.onChange();
  }

  doubted(): RecordState[] {
    for (const record of this.#doubted) if (!record.isInDoubt) this.#doubted.delete(record);
    return [...this.#doubted];
  }

  hasEdits({ key }: RecordState): boolean {
    return this.#edits.has(key);
  }

  /** Replaces the pending edits, which are in the order in which they will be sent. */
  setEdits(edits: readonly RecordEdit[]): void {
    const affected = [...[...this.#edits.values()].flat(), ...edits];
    this.#edits = new Map();
    for (const edit of edits) {
      const key = recordKey(edit.model, edit.id);
      this.#edits.set(key, [...(this.#edits.get(key) ?? []), edit]);
    }
    for (const { model: name, id } of affected) {
      const model = this.#deps.catalog().model(name);
      if (model) this.recordChanged(this.record(model, id));
    }
  }

  /** Pins the counters that these edits increment, just before they are first sent. */
  pinCounters(edits: readonly RecordEdit[]): void {
    const before = new Map<string, Values | null | undefined>();
    for (const edit of edits) {
      const model = this.#deps.catalog().model(edit.model);
      if (!model) continue;
      const { key, value } = this.record(model, edit.id);
      const record = before.has(key) ? before.get(key) : value;
      const names = countersOf(model, edit);
      edit.counters = Object.fromEntries(names.map((name) => [name, record?.[name]]));
      before.set(key, withEdit(model, record, edit));
    }
  }

  /** Returns a record with its pending edits: null if it is absent, and undefined if it is unknown. */
  view(record: RecordState): Values | null | undefined {
    if (!this.#views.has(record)) {
      const model = this.#deps.catalog().model(record.model);
      const edits = this.#edits.get(record.key) ?? [];
      const view = model && edits.reduce((last, edit) => withEdit(model, last, edit), record.value);
      this.#views.set(record, view);
    }
    return this.#views.get(record);
  }

  /** Returns the rows that a list shows, in its direction. */
  rows(list: ListState): readonly Row[] {
    const rows = this.#rows.get(list) ?? this.#findRows(list);
    this.#rows.set(list, rows);
    return rows;
  }

  /** Counts a list's confirmed rows. Pending edits are ignored, so that a rollback restores the same list. */
  countConfirmed(list: ListState): number {
    return this.records(list.spec.selection.model.name).filter((record) => {
      const position = list.positionOf(record.value);
      return position && list.contains(position) && list.contradiction(record) === undefined;
    }).length;
  }

  /** Hides the records that a page should have returned, but did not. They stay hidden until they are reread. */
  noteMissing(list: ListState, page: Page, isInPage: (row: Row) => boolean): void {
    const returned = new Set(page.rows.map(({ id }) => id));
    for (const record of this.records(list.spec.selection.model.name)) {
      const { id, value, changedAt } = record;
      const position = list.positionOf(value);
      if (!position || returned.has(id) || changedAt > page.startedAt) continue;
      if (!isInPage({ id, position })) continue;
      // The page may reflect a write of this client whose response has not arrived.
      if (this.hasEdits(record)) this.doubt(record);
      else list.depart(id, this.tick());
    }
    this.listChanged(list);
  }

  forget({ records, lists }: Changes): void {
    for (const record of records) {
      this.#records.get(record.model)?.delete(record.id);
      for (const set of [this.#doubted, this.provisional, this.#changes.records])
        set.delete(record);
    }
    for (const list of lists) {
      this.lists.delete(list.spec.key);
      this.#changes.lists.delete(list);
    }
    for (const list of this.lists.values()) this.#rows.delete(list);
  }

  /** Forgets everything except the pending edits. */
  clear(): void {
    this.forget({ records: new Set(this.records()), lists: new Set(this.lists.values()) });
    this.setEdits([...this.#edits.values()].flat());
  }

  #affects(record: RecordState, list: ListState): boolean {
    const rows = this.#rows.get(list);
    if (!rows) return !this.#changes.lists.has(list);
    return !!list.positionOf(this.view(record)) || rows.some(({ id }) => id === record.id);
  }

  #findRows(list: ListState): Row[] {
    const rows: Row[] = [];
    for (const record of this.records(list.spec.selection.model.name)) {
      const position = list.positionOf(this.view(record));
      if (!position || !list.contains(position)) continue;
      if (record.value && record.changedAt < list.deniedAt) continue;
      const leftAt = list.contradiction(record);
      if (leftAt === undefined) rows.push({ id: record.id, position });
      else this.doubt(record, leftAt);
    }
    return rows.sort((a, b) => list.compare(a.position, b.position));
  }
}
