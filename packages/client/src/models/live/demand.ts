import type { Watch } from '../cache/watches.ts';
import type { ListState } from '../../sync/list-state.ts';
import type { ModelData } from '../../sync/sync-data.ts';
import type { RecordState } from '../../sync/record-state.ts';
import { named, type Selected } from '../documents/selections.ts';
import type { Catalog, Model } from '../schema/catalog.ts';
import { listSpecOf, relatedListOf, type ListSpec } from '../schema/list-spec.ts';

/** The records and lists that the watched queries show. It follows the relations of the records that they show now. */
export class Demand {
  /** Everything that is shown, and so must stay cached. */
  readonly records = new Set<RecordState>();
  readonly lists = new Map<ListState, Set<Watch>>();
  /** The gets and lists of live queries. A list's feed covers its rows. */
  readonly liveRecords = new Set<RecordState>();
  readonly liveLists = new Set<ListState>();
  /** The levels at which the watched queries read each list, and each model by name. Undefined is the default. */
  readonly levels = new Map<ListState | string, Set<unknown>>();
  readonly #data: ModelData;
  readonly #catalog: Catalog;

  constructor(data: ModelData, catalog: Catalog) {
    this.#data = data;
    this.#catalog = catalog;
  }

  add(watch: Watch, isLive: boolean): void {
    const walk: Walk = { watch, isLive, isComplete: true, isNested: false, level: undefined };
    const { id } = watch.options;
    if (id !== undefined && id !== 'ROOT_QUERY') return this.#addFragment(id);
    for (const { name, args, fields } of watch.fields) {
      const root = this.#catalog.root('query', name);
      if (!root) continue;
      walk.isNested = false;
      walk.level = args['consistency'] ?? watch.level;
      if (root.kind === 'list')
        this.#addList(walk, listSpecOf(root.model, root.index, args), fields);
      else if (args['id'] !== undefined) this.#addGet(walk, root.model, args['id'], fields);
    }
    watch.isEstablished ||= walk.isComplete;
  }

  #addFragment(key: string): void {
    const colon = key.indexOf(':');
    const record = this.#data.peek(key.slice(0, colon), key.slice(colon + 1));
    if (record) this.records.add(record);
  }

  #addGet(walk: Walk, model: Model, id: unknown, fields: readonly Selected[]): void {
    if (typeof id !== 'string' && typeof id !== 'number') return;
    const data = this.#data;
    const record = data.record(model, String(id));
    this.#noteLevel(model.name, walk);
    if (walk.isLive) this.liveRecords.add(record);
    if (data.view(record) === undefined && !data.provisional.has(record)) {
      if (isPatched(walk)) {
        data.provisional.add(record);
        data.recordChanged(record);
      } else walk.isComplete = false;
    }
    // A query that is not live reads a new relation once.
    if (data.provisional.has(record) && record.doubtedAt === 0) data.doubt(record);
    this.#addRecord(walk, model, record, fields);
  }

  #addList(walk: Walk, spec: ListSpec, fields: readonly Selected[]): void {
    const data = this.#data;
    const list = data.list(spec);
    this.lists.set(list, (this.lists.get(list) ?? new Set<Watch>()).add(walk.watch));
    for (const owner of [list, spec.selection.model.name]) this.#noteLevel(owner, walk);
    if (walk.isLive) this.liveLists.add(list);
    if (!list.isShown) {
      if (!isPatched(walk)) return void (walk.isComplete = false);
      list.isProvisional = true;
      data.listChanged(list);
    }
    const inEdges = named(fields, 'edges').flatMap((edges) => named(edges.fields, 'node'));
    const rowFields = [...named(fields, 'nodes'), ...inEdges].flatMap((node) => node.fields);
    const { model } = spec.selection;
    for (const { id } of data.rows(list))
      this.#addRecord(walk, model, data.record(model, id), rowFields);
  }

  #addRecord(walk: Walk, model: Model, record: RecordState, fields: readonly Selected[]): void {
    this.records.add(record);
    const view = this.#data.view(record);
    if (!view) return;
    const { level } = walk;
    for (const { name, args, fields: inner } of fields) {
      const relation = model.relations.find((other) => other.name === name);
      const target = relation && this.#catalog.model(relation.model);
      if (!target) continue;
      walk.isNested = true;
      walk.level = args['consistency'] ?? level;
      if (relation.kind === 'belongsTo')
        for (const id of [view[relation.field]].flat()) this.#addGet(walk, target, id, inner);
      else {
        const spec = relatedListOf(this.#catalog, relation, record.id, args);
        if (spec) this.#addList(walk, spec, inner);
      }
    }
    walk.level = level;
  }

  #noteLevel(owner: ListState | string, { level }: Walk): void {
    this.levels.set(owner, (this.levels.get(owner) ?? new Set()).add(level));
  }
}

interface Walk {
  readonly watch: Watch;
  readonly isLive: boolean;
  isComplete: boolean;
  isNested: boolean;
  level: unknown;
}

/** Returns whether to show a missing relation as empty while it loads. Otherwise Apollo would refetch the query. */
function isPatched({ watch, isNested }: Walk): boolean {
  return isNested && watch.isEstablished;
}
