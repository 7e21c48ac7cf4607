import type { GraphQLFormattedError } from 'graphql';
import { isDenial, isZeroRevision } from '../../access.ts';
import { extensionOf } from '../../links/extension.ts';
import { noteDigests } from '../../sync/confirmation.ts';
import { named, project, valueOf, type Selected } from '../documents/selections.ts';
import {
  besideRecord,
  computedFieldOf,
  membersOf,
  type ModelCatalog,
  type Model,
  type Values,
} from '../schema/catalog.ts';
import {
  relatedListOf,
  rootListOf,
  summarySpecOf,
  type ListSpec,
  type ModelList,
} from '../schema/list-spec.ts';
import type { Evidence, RecordState } from '../../sync/record-state.ts';
import type { Page, Row } from '../../sync/list-spec.ts';
import type { SyncData } from '../../sync/sync-data.ts';
import type { ComputedValues } from './computed-values.ts';
import type { Summaries, SummaryRead } from './summaries.ts';
import { summaryFields } from './summary-fields.ts';
import { summaryResponseOf } from './summary-response.ts';

export interface Response {
  readonly data?: unknown;
  readonly extensions?: Values | undefined;
  readonly errors?: readonly GraphQLFormattedError[] | undefined;
}

export interface ReaderDeps {
  readonly data: SyncData<Values>;
  readonly catalog: ModelCatalog;
  readonly summaries: Summaries;
  readonly computed: ComputedValues;
  readonly kind: Evidence['kind'];
  readonly startedAt: number;
  /** The read level of the fields that name none. */
  readonly level?: unknown;
  /** See `SummaryRead`. */
  readonly onOverlap?: (() => void) | undefined;
  readonly unchanged?: SummaryRead['unchanged'];
  /** The records that a query shows as null until they are read. */
  readonly provisional: Set<RecordState<Values>>;
  /** Returns the list that a page belongs to. `rootKey` is the response key of the root field that holds the page. */
  readonly listOf: (spec: ListSpec, rootKey: string) => ModelList;
  readonly onPage: (list: ModelList, page: Page, spec: ListSpec) => void;
}

export type AcceptOptions = Pick<
  ReaderDeps,
  'kind' | 'startedAt' | 'level' | 'onOverlap' | 'unchanged'
> &
  Partial<Pick<ReaderDeps, 'listOf' | 'onPage'>>;

type Path = readonly (string | number)[];

/** A value in a response, with the fields that were selected on it. */
interface Node {
  readonly value: unknown;
  readonly fields: readonly Selected[];
  readonly path: Path;
  readonly level: unknown;
}

const connectionFields = ['__typename', 'nodes', 'edges', 'pageInfo'];
const onlyPage = {
  hasEarlier: false,
  hasMore: false,
  firstCursor: undefined,
  lastCursor: undefined,
};

/** Passes the records and pages in one response or event to the user's data. */
export class ResponseReader {
  /** The records that the response mentioned. */
  readonly records = new Set<RecordState<Values>>();
  readonly #deps: ReaderDeps;
  readonly #response: Response;
  /** See `ListState.digestedAt`. By the response key of a root field. */
  readonly #digestedAt = new Map<string, number>();

  constructor(deps: ReaderDeps, response: Response) {
    this.#deps = deps;
    this.#response = response;
  }

  /** `fields` are the root fields of the extended document. */
  read(operation: string, fields: readonly Selected[]): void {
    const top = { value: this.#response.data, fields, path: [], level: this.#deps.level };
    for (const [key, digests] of Object.entries(digestsOf(this.#response)))
      this.#digestedAt.set(key, noteDigests(this.#deps.data, digests));
    for (const field of fields) {
      const root = this.#deps.catalog.root(operation, field.name);
      if (!root) continue;
      const { kind, model } = root;
      const spec = rootListOf(root, field.args);
      const node = childOf(top, field);
      if (kind === 'get') this.#readGet(model, String(field.args['id']), node, this.#deps.kind);
      else if (spec?.isLookup) this.#readLookup(spec, node);
      else if (spec) this.#readConnection(spec, node);
      else if (root.isBatch) this.#readBatch(model, node);
      else this.#readHolder(model, node, kind === 'feed');
    }
  }

  #readGet(model: Model, id: string, node: Node, kind: Evidence['kind']): void {
    if (node.value) return void this.#readRecord(model, node, kind);
    const error = this.#errorAt(node.path);
    // A computed field that fails says nothing about its record.
    const failed = node.fields.find(({ key }) => key === error?.path?.[node.path.length]);
    if (failed && computedFieldOf(model, failed.name)) return;
    if (error ? isDenial(error) : node.value === null)
      this.#remove(model, id, undefined, error ? 'quorum' : kind);
  }

  /** A result with an error has no record, which does not mean that the record is absent. */
  #readBatch(model: Model, node: Node): void {
    const outcomes = outcomeRowsOf(node.value);
    for (const field of named(node.fields, 'results'))
      for (const [at, item] of itemsOf(childOf(node, field)).entries())
        if (field.key !== outcomesKey && outcomes[at]?.error === null)
          this.#readHolder(model, item, false);
  }

  /** Reads a mutation's payload or an event. */
  #readHolder(model: Model, node: Node, isEvent: boolean): void {
    const holders = named(node.fields, model.names.one).map((field) => childOf(node, field));
    const { kind } = this.#deps;
    const found = holders.map((holder) => this.#readRecord(model, holder, kind));
    // The event of a record that has left holds no record, so its fields keep their names.
    const member = (name: string) =>
      valueOf(node.value, node.fields, isEvent ? name : besideRecord(model, name));
    const id = member('id');
    if (typeof id !== 'string' || found.some(Boolean)) return;
    const revision = member('revision') as string | null;
    if (holders.some(({ path }) => this.#errorAt(path)))
      this.#deps.data.doubt(this.#deps.data.record(model.name, id));
    // Without a revision, an event may only mean that the record no longer matches the subscription.
    else if (revision !== null && !isZeroRevision(revision))
      this.#remove(model, id, revision, kind);
    // Access rules withhold the revision of a hidden record, and of its deletion.
    else if (!isEvent) this.#remove(model, id, undefined, kind);
  }

  #readRecord(model: Model, node: Node, kind: Evidence['kind']): Values | undefined {
    const { data, startedAt } = this.#deps;
    const value = valuesOf(model, node);
    if (!value) return undefined;
    const record = data.record(model.name, value['id'] as string);
    data.accept(record, value, { kind, startedAt });
    const computed = node.fields.filter(({ name }) => computedFieldOf(model, name));
    this.#deps.computed.accept(record, { basis: value, startedAt }, computed, node.value);
    this.records.add(record);
    for (const field of node.fields) this.#readRelation(model, value, field, node);
    return value;
  }

  #readRelation(model: Model, parent: Values, field: Selected, parentNode: Node): void {
    const { catalog } = this.#deps;
    const relation = model.relations.find(({ name }) => name === field.name);
    const target = relation && catalog.model(relation.model);
    if (!target) return;
    const node = childOf(parentNode, field);
    if (relation.kind === 'hasMany') {
      const spec = relatedListOf(catalog, relation, parent['id'], field.args);
      return spec && this.#readConnection(spec, node);
    }
    const ids = parent[relation.field];
    if (typeof ids === 'string') this.#readRelated(target, ids, node);
    if (Array.isArray(ids)) this.#readRelatedList(target, ids, node, relation.isRequired);
  }

  #readRelatedList(target: Model, ids: unknown[], node: Node, isRequired = false): void {
    // A required relation omits the records that are absent or hidden.
    const omits = isRequired && Array.isArray(node.value);
    let at = 0;
    for (const id of ids) {
      const item = itemOf(node, at);
      const isOmitted = omits && valueOf(item.value, item.fields, 'id') !== id;
      if (!isOmitted) at += 1;
      if (typeof id !== 'string') continue;
      if (isOmitted) this.#remove(target, id, undefined, 'read');
      else this.#readRelated(target, id, item);
    }
  }

  #readRelated(model: Model, id: string, node: Node): void {
    const { data } = this.#deps;
    this.#readGet(model, id, node, 'read');
    const record = data.record(model.name, id);
    if (record.value !== undefined) return;
    // The field failed. The response shows null in its place, and so must the cache.
    this.#deps.provisional.add(record);
    data.recordChanged(record);
  }

  #listOf(spec: ListSpec, { path }: Node): ModelList {
    const rootKey = String(path[0]);
    const list = this.#deps.listOf(spec, rootKey);
    list.digestedAt = Math.max(list.digestedAt, this.#digestedAt.get(rootKey) ?? 0);
    return list;
  }

  #readLookup(spec: ListSpec, node: Node): void {
    const { onPage, startedAt } = this.#deps;
    if (!node.value && (node.value !== null || this.#errorAt(node.path))) return;
    const list = this.#listOf(spec, node);
    const position = list.positionOf(this.#readRecord(spec.selection.model, node, this.#listKind));
    const rows = position ? [{ id: position.key, position }] : [];
    onPage(list, { ...onlyPage, rows, kind: this.#listKind, startedAt }, spec);
  }

  #readConnection(spec: ListSpec, node: Node): void {
    const { onPage, summaries, startedAt, onOverlap, unchanged } = this.#deps;
    if (!node.value) return;
    const summary = node.fields.filter(({ name }) => summaryFields.includes(name));
    const others = node.fields.filter((field) => !summary.includes(field));
    const hasRows = others.some(
      ({ name, key }) => (name === 'nodes' || name === 'edges') && key in membersOf(node.value),
    );
    if (hasRows) this.#readList(spec, { ...node, fields: others });
    if (summary.length === 0) return;
    const summarySpec = summarySpecOf(spec);
    const list = this.#listOf(summarySpec, node);
    const extras = node.fields.filter(({ name }) => !connectionFields.includes(name));
    const read = summaryResponseOf(spec.selection.model, this.#response, {
      ...node,
      fields: hasRows ? summary : extras,
    });
    if (
      !summaries.accept(list, {
        ...read,
        kind: this.#listKind,
        startedAt,
        level: node.level,
        onOverlap,
        unchanged,
      })
    )
      return;
    onPage(list, { ...onlyPage, rows: [], kind: this.#listKind, startedAt }, summarySpec);
  }

  #readList(spec: ListSpec, node: Node): void {
    const { onPage, startedAt } = this.#deps;
    const list = this.#listOf(spec, node);
    const rows = this.#readRows(list, spec.selection.model, node);
    const info = Object.assign(
      {},
      ...named(node.fields, 'pageInfo').map((field) => byName(childOf(node, field))),
    ) as Values;
    const hasMore = [info['hasPreviousPage'] === true, info['hasNextPage'] === true];
    const cursors = [info['startCursor'] ?? undefined, info['endCursor'] ?? undefined];
    if (spec.isBackward) for (const inOrder of [rows, hasMore, cursors]) inOrder.reverse();
    const others = node.fields.filter(({ name }) => !connectionFields.includes(name));
    if (others.length > 0) list.extras = { ...list.extras, ...byName({ ...node, fields: others }) };
    if (named(node.fields, 'edges').length > 0) list.extras = { ...list.extras, edges: [] };
    const [firstCursor, lastCursor] = cursors as (string | undefined)[];
    const flags = { hasEarlier: hasMore[0] === true, hasMore: hasMore[1] === true };
    onPage(
      list,
      { rows, ...flags, firstCursor, lastCursor, kind: this.#listKind, startedAt },
      spec,
    );
    // A row that lacks a required relation is null here, but other queries of the list must show it.
    const lacksRow = this.#errorAt(node.path, ({ extensions }) => extensions?.['relation']);
    if (lacksRow) list.neededAt = this.#deps.data.tick();
  }

  #readRows(list: ModelList, model: Model, node: Node): Row[] {
    const rows = new Map<string, Row>();
    const add = (item: Node, cursor?: unknown): void => {
      const position = list.positionOf(this.#readRecord(model, item, this.#listKind));
      if (!position) return void this.#deps.summaries.partialLists.add(list);
      const { key: id } = position;
      rows.set(id, {
        id,
        position,
        cursor: (cursor as string | undefined) ?? rows.get(id)?.cursor,
      });
    };
    for (const field of named(node.fields, 'nodes'))
      for (const item of itemsOf(childOf(node, field))) add(item);
    for (const field of named(node.fields, 'edges'))
      for (const edge of itemsOf(childOf(node, field)))
        for (const holder of named(edge.fields, 'node'))
          add(childOf(edge, holder), valueOf(edge.value, edge.fields, 'cursor'));
    return [...rows.values()];
  }

  /** A list inside a payload or an event is an ordinary read. */
  get #listKind(): Page['kind'] {
    return this.#deps.kind === 'quorum' ? 'quorum' : 'read';
  }

  #remove(model: Model, id: string, revision: string | undefined, kind: Evidence['kind']): void {
    const { data, startedAt } = this.#deps;
    const record = data.record(model.name, id);
    data.remove(record, { kind, startedAt }, revision);
    this.records.add(record);
  }

  /** Finds an error that made the value at `path` null. */
  #errorAt(
    path: Path,
    test: (error: GraphQLFormattedError) => unknown = () => true,
  ): GraphQLFormattedError | undefined {
    return this.#response.errors?.find(
      (error) => path.every((step, at) => error.path?.[at] === step) && test(error),
    );
  }
}

/** The alias of `results` that a gateway adds to a batch, if the request asks for whole records. */
export const outcomesKey = 'quorate_outcomes';

interface OutcomeRow {
  readonly index: number;
  readonly id: string | null;
  readonly error: (Values & { readonly message: string }) | null;
}

export function outcomeRowsOf(payload: unknown): readonly OutcomeRow[] {
  return (membersOf(payload)[outcomesKey] ?? []) as OutcomeRow[];
}

/** By the response key of a root field. See `noteDigests`. */
export function digestsOf(response: Response): Readonly<Record<string, readonly number[]>> {
  return membersOf(extensionOf(response)?.['digests']) as Record<string, number[]>;
}

function childOf({ value, path, level }: Node, { key, fields, args }: Selected): Node {
  return {
    value: membersOf(value)[key],
    fields,
    path: [...path, key],
    level: args['consistency'] ?? level,
  };
}

function itemOf({ value, fields, path, level }: Node, at: number): Node {
  return { value: membersOf(value)[at], fields, path: [...path, at], level };
}

function itemsOf(node: Node): Node[] {
  return Array.isArray(node.value) ? node.value.map((_, at) => itemOf(node, at)) : [];
}

function byName({ value, fields }: Node): Values {
  return membersOf(project(value, fields, 'name'));
}

/** Returns a record's own fields by name. */
function valuesOf(model: Model, node: Node): Values | undefined {
  const value = byName({ ...node, fields: ownFields(model, node.fields) });
  const revision = membersOf(value['_meta'])['revision'];
  return typeof value['id'] === 'string' && typeof revision === 'string' ? value : undefined;
}

const ownFieldsCache = new WeakMap<readonly Selected[], Selected[]>();

function ownFields(model: Model, fields: readonly Selected[]): Selected[] {
  const isOwn = ({ name }: Selected) =>
    !model.relations.some((other) => other.name === name) && !computedFieldOf(model, name);
  const own = ownFieldsCache.get(fields) ?? withoutAliases(fields.filter(isOwn));
  ownFieldsCache.set(fields, own);
  return own;
}

/** Drops the application's aliases, which may select only part of an embedded object. */
function withoutAliases(fields: readonly Selected[]): Selected[] {
  return fields
    .filter(({ key, name }) => key === name || key === `quorate_${name}`)
    .map((field) => ({ ...field, fields: withoutAliases(field.fields) }));
}
