import type { Details } from '../../sync/list-state.ts';
import type { RecordState } from '../../sync/record-state.ts';
import type { Demand, Follower } from '../../sync/source.ts';
import type { SyncData } from '../../sync/sync-data.ts';
import { byReliability, type Watch } from '../cache/watches.ts';
import type { ComputedValues } from '../data/computed-values.ts';
import type { PendingEdits } from '../data/edits.ts';
import { summaryFields } from '../data/summary-fields.ts';
import { findRoundedLiteral } from '../documents/rounded-literals.ts';
import { lacksOperand, named, type Selected } from '../documents/selections.ts';
import { computedFieldOf, type ModelCatalog, type Model, type Values } from '../schema/catalog.ts';
import {
  relatedListOf,
  rootListOf,
  specOf,
  summarySpecOf,
  type ListSpec,
  type ModelList,
} from '../schema/list-spec.ts';
import { selectsRows, type Site } from './parts.ts';

type WatchedSite = Site & { readonly watch: Watch };

export interface DemandDeps {
  readonly data: SyncData<Values>;
  readonly edits: PendingEdits;
  readonly computed: ComputedValues;
  readonly catalog: ModelCatalog;
  /** The records that a query shows as null until they are read. */
  readonly provisional: Set<RecordState<Values>>;
}

/** The records and lists that the watched queries show. It follows the relations of the records that they show now. */
export class ModelDemand implements Demand<Values> {
  readonly records = new Set<RecordState<Values>>();
  readonly lists = new Set<ModelList>();
  readonly liveRecords = new Set<RecordState<Values>>();
  readonly liveLists = new Set<ModelList>();
  readonly watchesOf = new Map<ModelList, Set<Watch>>();
  /** The fields that the watched queries select of each summary. */
  readonly summaryFields = new Map<ModelList, readonly Selected[]>();
  /** The summaries of the rows that have pending edits. */
  readonly optimisticSummaries = new Set<ModelList>();
  /** The levels at which the watched queries read each list, and each model by name. Undefined is the default. */
  readonly levels = new Map<ModelList | string, Set<unknown>>();
  /** The fields through which to read each record whose computed fields are outdated. */
  readonly outdated = new Map<RecordState<Values>, Site[]>();
  /** The records of which each query selects a computed field. */
  readonly computedOf = new Map<Watch, Set<RecordState<Values>>>();
  readonly #sites = new Map<Follower<Values>, WatchedSite[]>();
  readonly #data: SyncData<Values>;
  readonly #catalog: ModelCatalog;
  readonly #edits: PendingEdits;
  readonly #computed: ComputedValues;
  readonly #provisional: Set<RecordState<Values>>;

  constructor({ data, catalog, edits, computed, provisional }: DemandDeps) {
    this.#data = data;
    this.#catalog = catalog;
    this.#edits = edits;
    this.#computed = computed;
    this.#provisional = provisional;
  }

  /** Returns the fields that show a list or get a record, the most reliable first. */
  sitesOf(follower: Follower<Values>): WatchedSite[] {
    return (this.#sites.get(follower) ?? []).sort((a, b) => byReliability(a.watch, b.watch));
  }

  add(watch: Watch, isLive: boolean): void {
    const progress = { isComplete: true, hasFailedField: false };
    const shared = { watch, request: watch.request, isLive, progress };
    const { id } = watch.options;
    if (id !== undefined && id !== 'ROOT_QUERY') return this.#addFragment(id);
    if (findRoundedLiteral(this.#catalog, watch.options.query)) return;
    for (const { key, name, args, fields, unsupplied } of watch.fields) {
      const root = this.#catalog.root('query', name);
      if (!root) continue;
      const walk = { ...shared, path: [key], level: args['consistency'] ?? watch.level };
      const spec = rootListOf(root, args);
      if (spec && lacksOperand(spec, unsupplied)) continue;
      if (spec?.isLookup) this.#addRows(walk, this.#addList(walk, spec, {}), fields);
      else if (spec) this.#addConnection(walk, spec, fields);
      else if (root.kind === 'get') this.#addGet(walk, root.model, args['id'], fields);
    }
    watch.noteProgress(progress.isComplete, this.#catalog);
    watch.noteFailedField(progress.hasFailedField);
  }

  #addFragment(key: string): void {
    const colon = key.indexOf(':');
    const record = this.#data.peek(key.slice(0, colon), key.slice(colon + 1));
    if (record) this.records.add(record);
  }

  #addGet(walk: Walk, model: Model, id: unknown, fields: readonly Selected[]): void {
    if (typeof id !== 'string' && typeof id !== 'number') return;
    const data = this.#data;
    const record = data.record(model.name, String(id));
    this.#noteLevel(model.name, walk);
    this.#noteSite(record, { ...walk, id: record.id });
    // A relation may hold an empty ID, which no record can have and a gateway refuses to follow.
    if (walk.isLive && id !== '' && !this.#edits.isDraft(model.name, record.id))
      this.liveRecords.add(record);
    if (data.view(record) === undefined && !this.#provisional.has(record)) {
      if (isPatched(walk)) {
        this.#provisional.add(record);
        data.recordChanged(record);
      } else walk.progress.isComplete = false;
    }
    // A query that is not live reads a new relation once.
    if (this.#provisional.has(record) && record.doubtedAt === 0) data.doubt(record);
    this.#addRecord(walk, model, record, fields);
  }

  #addConnection(walk: Walk, spec: ListSpec, fields: readonly Selected[]): void {
    const summary = fields.filter(({ name }) => summaryFields.includes(name));
    if (summary.length > 0) {
      const list = this.#addList({ ...walk, summary }, summarySpecOf(spec), {});
      this.summaryFields.set(list, [...(this.summaryFields.get(list) ?? []), ...summary]);
      if (walk.isEdited) this.optimisticSummaries.add(list);
    }
    if (!selectsRows(fields)) return;
    const list = this.#addList(walk, spec, detailsOf(fields));
    const below = (...keys: string[]) => ({
      ...walk,
      path: [...walk.path, ...keys],
      isEdited: false,
    });
    this.#addRows(walk, list, []);
    for (const nodes of named(fields, 'nodes')) this.#addRows(below(nodes.key), list, nodes.fields);
    for (const edges of named(fields, 'edges'))
      for (const node of named(edges.fields, 'node'))
        this.#addRows(below(edges.key, node.key), list, node.fields);
  }

  #addList(walk: Walk, spec: ListSpec, details: Details): ModelList {
    const data = this.#data;
    const list = data.list(spec);
    list.details = { ...(this.lists.has(list) && list.details), ...details };
    this.lists.add(list);
    this.#noteSite(list, walk);
    this.watchesOf.set(list, (this.watchesOf.get(list) ?? new Set<Watch>()).add(walk.watch));
    for (const owner of [list, spec.selection.model.name]) this.#noteLevel(owner, walk);
    // A gateway has no children for a draft, and a rule that looks the parent up would deny the read.
    const isOfDraft = !list.edge && this.#edits.belongsToDraft(spec.selection);
    if (walk.isLive && !isOfDraft) this.liveLists.add(list);
    if (!list.isShown && (isOfDraft || isPatched(walk))) {
      list.isProvisional = true;
      data.listChanged(list);
    }
    walk.progress.isComplete &&= list.isShown;
    if (list.isProvisional && !list.edge && !isOfDraft) list.neededAt ||= data.tick();
    return list;
  }

  #addRows(walk: Walk, list: ModelList, fields: readonly Selected[]): void {
    const { model } = specOf(list).selection;
    for (const { id } of list.isShown ? this.#data.rows(list) : [])
      this.#addRecord(walk, model, this.#data.record(model.name, id), fields);
  }

  #addRecord(
    walk: Walk,
    model: Model,
    record: RecordState<Values>,
    fields: readonly Selected[],
  ): void {
    this.records.add(record);
    const view = this.#data.view(record);
    if (!view) return;
    if (model.computedFields) this.#addComputed(walk, model, record, fields);
    const isEdited = walk.isEdited === true || this.#data.hasEdits(record);
    for (const { key, name, args, fields: inner, unsupplied } of fields) {
      const relation = model.relations.find((other) => other.name === name);
      const target = relation && this.#catalog.model(relation.model);
      if (!target) continue;
      const level = args['consistency'] ?? walk.level;
      const nested = { ...walk, path: [...walk.path, key], id: record.id, level, isEdited };
      if (relation.kind === 'belongsTo')
        for (const id of [view[relation.field]].flat()) this.#addGet(nested, target, id, inner);
      else {
        const spec = relatedListOf(this.#catalog, relation, record.id, args);
        if (spec && !lacksOperand(spec, unsupplied)) this.#addConnection(nested, spec, inner);
      }
    }
  }

  #addComputed(
    { watch, request, path, progress }: Walk,
    model: Model,
    record: RecordState<Values>,
    fields: readonly Selected[],
  ): void {
    const values = this.#computed;
    const computed = fields.filter(({ name }) => computedFieldOf(model, name));
    if (computed.length === 0) return;
    this.computedOf.set(watch, (this.computedOf.get(watch) ?? new Set()).add(record));
    const outdated = computed.filter((field) => !values.isCurrent(record, field));
    progress.hasFailedField ||= computed.some(
      (field) => !outdated.includes(field) && !values.has(record, field),
    );
    if (outdated.length === 0) return;
    const missing = outdated.filter((field) => !values.has(record, field));
    // A query's first result waits for real values, which no gateway has for a draft.
    if (missing.length > 0 && record.value && watch.awaitsResponse) {
      progress.isComplete = false;
      return;
    }
    for (const field of missing) {
      const { empty = null } = computedFieldOf(model, field.name) ?? {};
      values.standIn(record, field, this.#data.hasEdits(record) ? empty : null);
    }
    const sites = this.outdated.get(record) ?? [];
    this.outdated.set(record, [...sites, { request, path, id: record.id, computed }]);
    values.reread(record);
  }

  #noteSite(follower: Follower<Values>, site: WatchedSite): void {
    const sites = this.#sites.get(follower) ?? [];
    sites.push(site);
    this.#sites.set(follower, sites);
  }

  #noteLevel(owner: ModelList | string, { level }: Walk): void {
    this.levels.set(owner, (this.levels.get(owner) ?? new Set()).add(level));
  }
}

interface Walk extends WatchedSite {
  readonly isLive: boolean;
  readonly level: unknown;
  /** Whether a record on the path from the nearest row has pending edits. */
  readonly isEdited?: boolean;
  readonly progress: { isComplete: boolean; hasFailedField: boolean };
}

/** Returns the paging details that a connection selects. */
function detailsOf(fields: readonly Selected[]): Details {
  const selects = (parent: string, ...names: string[]) =>
    named(fields, parent).some((one) => one.fields.some(({ name }) => names.includes(name)));
  return {
    ...(selects('pageInfo', 'hasNextPage', 'hasPreviousPage') && { hasMore: true }),
    ...(selects('pageInfo', 'startCursor') && { startCursor: true }),
    ...(selects('pageInfo', 'endCursor') && { endCursor: true }),
    ...(selects('edges', 'cursor') && { rowCursors: true }),
  };
}

/** Returns whether to show a missing relation as empty while it loads. Otherwise Apollo would refetch the query. */
function isPatched({ watch, path }: Walk): boolean {
  return path.length > 1 && watch.isEstablished;
}
