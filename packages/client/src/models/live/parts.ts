/** Names records, lists and summaries as parts of the application's own queries, so that no other document is sent. */
import { removeDirectivesFromDocument } from '@apollo/client/utilities/internal';
import { Kind, type DocumentNode } from 'graphql';
import { isExactNumber } from '../../exact-json.ts';
import { quorumCovering, type RereadLevel } from '../../links/named-level.ts';
import { summaryFields, leavesOf, upToOf } from '../data/summary-fields.ts';
import type { Request, Selected } from '../documents/selections.ts';
import type { Model, ModelCatalog, Values } from '../schema/catalog.ts';
import { argumentName, type ListSpec } from '../schema/list-spec.ts';

/** A field of one of the application's queries. */
export interface Site {
  readonly request: Request;
  /** The response keys that lead to the field. */
  readonly path: readonly string[];
  /** The ID of the record, or of a nested list's parent. */
  readonly id?: string | undefined;
  /** The counts, aggregates and groups that the field selects. */
  readonly summary?: readonly Selected[];
  /** The computed fields that it selects of a record. */
  readonly computed?: readonly Selected[];
}

export interface Part extends Site {
  readonly model: Model;
  /** Undefined for a record. */
  readonly spec?: ListSpec;
  readonly level?: RereadLevel | undefined;
  /** The number of matches, from the list's start, beyond which the client reads none. */
  readonly window?: number | undefined;
}

/** The parts must have the same document. */
export function requestFor(parts: readonly Part[], extend: (sent: Values[]) => Values): Request {
  const { query, variables } = (parts[0] as Part).request;
  const sent = parts.map(({ request, path, id, spec, level, window, computed }) => ({
    kind: spec ? (spec.isSummary ? 'summary' : 'rows') : 'record',
    ...{ path, id, level, window },
    ...(computed && { computed: true }),
    ...(spec && !spec.isSummary && { page: pageOf(spec) }),
    ...(request.variables !== variables && { variables: withExactStrings(request.variables) }),
  }));
  const fields = parts.map(fieldOf);
  return { query: sentDocumentOf(query), variables, fields, extension: extend(sent) };
}

/** A gateway parses the numbers of an extension as doubles. A Decimal or a BigInt also takes a string. */
function withExactStrings(variables: Values): unknown {
  const replace = (_: string, value: unknown) => (isExactNumber(value) ? value.rawJSON : value);
  return JSON.parse(JSON.stringify(variables, replace));
}

function pageOf({ isBackward, pageSize, origin, limit, offset }: ListSpec) {
  return isBackward
    ? { last: pageSize, before: origin, after: limit, offset }
    : { first: pageSize, after: origin, before: limit, offset };
}

const localDirectives = [
  { name: 'client', remove: true },
  ...['connection', 'nonreactive', 'unmask'].map((name) => ({ name })),
];
const sentDocuments = new WeakMap<DocumentNode, DocumentNode>();

/** Returns a watched query as Apollo passes it to the links, which is the text that is trusted. */
function sentDocumentOf(query: DocumentNode): DocumentNode {
  // eslint-disable-next-line @typescript-eslint/no-deprecated -- only Apollo's own function is sure to give the same text
  const sent = sentDocuments.get(query) ?? removeDirectivesFromDocument(localDirectives, query);
  sentDocuments.set(query, sent ?? query);
  return sent ?? query;
}

function field(name: string, ...fields: readonly Selected[]): Selected {
  const node = { kind: Kind.FIELD, name: { kind: Kind.NAME, value: name } } as const;
  return { key: name, name, node, args: {}, unsupplied: [], fields };
}

const typeName = field('__typename');
const pageInfo = ['hasNextPage', 'hasPreviousPage', 'startCursor', 'endCursor'];
const rowFields = [
  field('edges', field('cursor'), field('node', typeName)),
  field('pageInfo', ...pageInfo.map((name) => field(name))),
];

/** Returns the root field whose result a gateway sends for the part at a position. */
export function fieldOf(
  { model, id, spec, summary = [], computed = [] }: Part,
  at: number,
): Selected {
  const key = `p${at}`;
  if (!spec) return { ...field(model.names.one, typeName, ...computed), key, args: { id } };
  const { field: name, filter, index, orderBy } = spec.selection;
  const { offset, ...page } = pageOf(spec);
  const order = {
    [argumentName(index, 'orderBy')]: orderBy,
    [argumentName(index, 'offset')]: offset,
  };
  const args = { ...page, ...order, ...filter };
  return { ...field(name, ...(spec.isSummary ? summary : rowFields)), key, args };
}

export function eventFieldOf({ names }: Model): Selected {
  return { ...field(`${names.many}Changed`, typeName), key: 'event' };
}

/** Returns the sites to read a list through: one, unless the queries select different fields of a summary. */
export function distinctSites(sites: readonly Site[]): Site[] {
  const seen = new Set<string>();
  const distinct = sites.filter(({ summary = [] }) => {
    // A gateway would refuse the read, which other queries share.
    if (summary.some(({ args }) => upToOf(args) === undefined)) return false;
    const { size } = seen;
    for (const leaf of leavesOf(summary)) seen.add(leaf);
    return seen.size > size;
  });
  return distinct.length > 0 ? distinct : sites.slice(0, 1);
}

/** Returns whether a connection selects more than a summary. */
export function selectsRows(fields: readonly Selected[]): boolean {
  const selects = (names: readonly string[]) => fields.some(({ name }) => names.includes(name));
  return !selects(summaryFields) || selects(['nodes', 'edges', 'pageInfo']);
}

/** Returns the path of a field that can select a record, among the fields of a query or of `parent`. */
export function pathToRecord(
  catalog: ModelCatalog,
  wanted: { readonly collection: string; readonly id: string },
  fields: readonly Selected[],
  parent?: { readonly model: Model; readonly isList: boolean },
): string[] | undefined {
  for (const { key, name, node, args, fields: inner } of fields) {
    const next = stepOf(catalog, name, parent);
    if (!next || (next.isList && !selectsRows(inner))) continue;
    const isFixed = node.arguments?.some(
      (one) => one.name.value === 'id' && one.value.kind !== Kind.VARIABLE,
    );
    const isFound =
      next.model.name === wanted.collection && (!isFixed || String(args['id']) === wanted.id);
    const rest = isFound ? [] : pathToRecord(catalog, wanted, inner, next);
    if (rest) return [key, ...rest];
  }
  return undefined;
}

function stepOf(catalog: ModelCatalog, name: string, parent?: { model: Model; isList: boolean }) {
  if (!parent) {
    const root = catalog.root('query', name);
    return root && { model: root.model, isList: root.kind === 'list' };
  }
  if (parent.isList)
    return /^(edges|nodes?)$/.test(name) ? { ...parent, isList: name === 'edges' } : undefined;
  const relation = parent.model.relations.find((one) => one.name === name);
  const model = relation && catalog.model(relation.model);
  return model && { model, isList: relation.kind === 'hasMany' };
}

/** Returns the level for following and rereading what was read at `named`, where undefined is the model's default. */
export function rereadLevel({ settings }: Model, named: readonly unknown[]): RereadLevel {
  const levels = named.length > 0 ? named : [undefined];
  const reads = levels.map((level) => level ?? settings?.defaultReadLevel ?? 'QUORUM');
  // Weaker reads promise no quorum, so a reread only has to see the application's writes.
  const isLocal = settings?.defaultWriteLevel === 'LOCAL_QUORUM';
  return quorumCovering(reads) ?? (isLocal ? 'LOCAL_QUORUM' : 'QUORUM');
}

/** An older gateway ignores the extension, and runs the whole query instead. */
export function unsupportedError(): Error {
  return new Error('The gateway is too old to keep typed queries live. Upgrade it.');
}
