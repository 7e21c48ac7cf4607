import { OperationTypeNode, type GraphQLResolveInfo } from 'graphql';
import { combineReceipts } from '../../../../replication/coordinator/receipt.ts';
import type { Model, RecordShape } from '../../../../data/models/model.ts';
import { nameBeside } from '../../../../data/models/names.ts';
import type { Query } from '../../../../data/queries/query.ts';
import type { PageArguments } from '../../../../data/service/indexes/index-api.ts';
import { joinTokens } from '../../../../data/service/join-tokens.ts';
import { levels } from '../../../../data/metadata/levels.ts';
import { checkInteger } from '../../../../data/service/request/validation.ts';
import type { Call, ClientReceipt, Page } from '../../../../data/service/store.ts';
import { memoize } from '../../../../base/runtime/memoize.ts';
import { reportDigests } from '../../derived/digests.ts';
import { reportField, reportIds } from '../../derived/pending.ts';
import { sourceOnly } from '../../execution/resolver-inputs.ts';
import type { RequestContext } from '../../request-context.ts';
import { pageInfoOf } from '../../resolvers/entries.ts';
import { allOf, toFilter, toOrder } from '../queries/arguments.ts';
import { runnerOf } from '../queries/operation-runner.ts';
import { groupListName, selectionOf, toGroupBy } from '../queries/summaries.ts';
import { toGroupList, toSummaryView, toUpTo } from '../queries/summaries.ts';
import type { Selection, SummaryView } from '../queries/summaries.ts';
import { decodeAhead, toRecord, type RecordOrigin } from '../../../query-runner/record.ts';
import type { Filtered } from '../typed-api.ts';
import { checkIndexVariables, type Arguments } from './index-conditions.ts';
import type { FieldResolvers } from './record-fields.ts';

/** What was read for one connection. It has only the parts that the document selects. */
export interface Matches {
  readonly receipt: ClientReceipt;
  readonly page?: Page | undefined;
  /** By `groupListName`. Each has the count and the aggregates. */
  readonly summaries?: ReadonlyMap<string, SummaryView> | undefined;
}

/** The source object of a model's connection type. */
export interface Connection extends Matches {
  readonly nodes: readonly ReturnType<typeof toRecord>[];
  readonly session: string | undefined;
  readonly call: Call;
}

/** `origin.session` must cover the matches. */
export function toConnection(
  shape: RecordShape,
  { page, summaries, receipt }: Matches,
  origin: RecordOrigin,
): Connection {
  const nodes = page?.edges.map(({ entry }) => toRecord(shape, entry, origin)) ?? [];
  return { page, summaries, nodes, receipt, session: origin.session, call: origin.call };
}

export function pageArguments(args: Arguments): PageArguments {
  return {
    first: (args['first'] ?? undefined) as number | undefined,
    after: (args['after'] ?? undefined) as string | undefined,
    last: (args['last'] ?? undefined) as number | undefined,
    before: (args['before'] ?? undefined) as string | undefined,
  };
}

/** The arguments and the selection of a connection field that filters, sorts, skips or summarizes. */
export interface ConnectionRequest extends Selection, Pick<Query, 'filter' | 'order'> {
  readonly page: PageArguments & { readonly offset?: number };
  /** False without `where`, `orderBy` and `offset`. The page is then a plain one, whose cursors need no summary. */
  readonly isRefined: boolean;
}

export type Models = ReadonlyMap<string, Model>;

/** Returns a parser of a field's request. Its result is undefined for a plain page of a range or an index. */
export function requestParser({ model, indexed }: Filtered, models: Models) {
  const argument = nameBeside(indexed, 'where');
  const orderName = nameBeside(indexed, 'orderBy');
  const offsetName = nameBeside(indexed, 'offset');
  return (
    args: Arguments,
    { principal }: RequestContext,
    info: GraphQLResolveInfo,
  ): ConnectionRequest | undefined => {
    checkIndexVariables(indexed, info);
    const offset = (args[offsetName] ?? undefined) as number | undefined;
    const isRefined = (args[argument] ?? args[orderName] ?? offset) !== undefined;
    const { needsPage, requests } = selectionOf(model, info);
    if (!isRefined && requests.length === 0) return undefined;
    // Reading a page checks these against its limits, which do not apply to a count.
    for (const name of needsPage ? [] : ['first', 'last', offsetName])
      checkInteger(name, args[name] as number | undefined, { min: 0, max: 2 ** 31 - 1 });
    return {
      filter: toFilter(model, args[argument], { models, principal, info, argument }),
      order: toOrder(model, args[orderName], orderName),
      page: { ...pageArguments(args), ...(offset !== undefined && { offset }) },
      isRefined,
      needsPage,
      requests,
    };
  };
}

interface Read {
  readonly context: RequestContext;
  readonly info: GraphQLResolveInfo;
  readonly models: Models;
  readonly call: Call;
  /** Set for a relation. See `KeyReadFlags`. */
  readonly prefersUnlisted?: boolean;
  /** Reads the page of each parent, if the request does not refine it. */
  readonly readPlain: () => Promise<Many<Page>>;
}

/** A value for each parent, in order, and the tokens that cover them. */
export interface Many<Value> {
  readonly values: readonly Value[];
  readonly sessions: readonly string[];
}

/** Reads one connection for all its parents. `own` has the conditions and the order of the field itself for each. */
export async function readMatches(
  own: readonly Query[],
  request: ConnectionRequest,
  { context, info, models, call, prefersUnlisted, readPlain }: Read,
): Promise<Many<Matches>> {
  const runner = runnerOf(context, info, models);
  const queries = own.map(({ model, filter, order }) => ({
    model,
    filter: allOf([filter, request.filter]),
    order: request.order.length > 0 ? request.order : order,
  }));
  const readPages = async (): Promise<Many<Page>> => {
    if (!request.isRefined) return readPlain();
    const values = await runner.pages(queries, { ...request.page, prefersUnlisted }, call);
    reportDigests(context.reply, info, values);
    return { values, sessions: values.map(({ session }) => session) };
  };
  const pending = request.requests[0] && own[0] && pendingIn(context, info, own[0].model);
  const [pages, ...passes] = await Promise.all([
    request.needsPage ? readPages() : undefined,
    ...request.requests.map((one) =>
      runner.summaries(queries, { ...one, pending, prefersUnlisted }, call),
    ),
  ]);
  for (const pass of passes) reportDigests(context.reply, info, pass);
  const sessions = new Set(pages?.sessions);
  const values = queries.map((_, parent): Matches => {
    const page = pages?.values[parent];
    const summaries = new Map<string, SummaryView>();
    const receipts = page ? [page.receipt] : [];
    for (const [pass, one] of request.requests.entries()) {
      const summary = passes[pass]?.[parent];
      if (!summary) continue;
      for (const [at, list] of (one.groupLists ?? [undefined]).entries()) {
        const view = toSummaryView(one, summary, summary.groupLists[at]);
        summaries.set(groupListName(one.groupBy, list), view);
      }
      sessions.add(summary.session);
      receipts.push(summary.receipt);
    }
    return { page, summaries, receipt: weakestOf(receipts) };
  });
  return { values, sessions: [...sessions] };
}

/** Returns the IDs that a model's summaries must report on. An event has no reply to report in. */
function pendingIn(
  { preferences, reply }: RequestContext,
  info: GraphQLResolveInfo,
  model: string,
) {
  const { pending } = preferences.quorate ?? {};
  if (!pending || !reply || info.operation.operation === OperationTypeNode.SUBSCRIPTION)
    return undefined;
  const ids = pending.get(model) ?? new Set<string>();
  reportIds(reply, model, ids);
  return ids;
}

/** The levels can differ if a filter reads several models, each at its own default. */
export function weakestOf(receipts: readonly ClientReceipt[]): ClientReceipt {
  const strength = ({ level }: ClientReceipt): number => (level ? levels[level].strength : 0);
  const weakest = receipts.reduce((a, b) => (strength(b) < strength(a) ? b : a));
  if (receipts.length === 1) return weakest;
  const overlapping = receipts.every((receipt) => receipt.overlapping);
  return { ...combineReceipts(receipts), level: weakest.level, overlapping };
}

/** Reads the connection of a root field. */
export async function readConnection(
  { shape }: Model,
  own: Query,
  request: ConnectionRequest,
  read: Read,
): Promise<Connection> {
  const { values, sessions } = await readMatches([own], request, read);
  const session = await joinTokens(read.context.store, read.context.principal, sessions);
  const { context, call } = read;
  await decodeAhead(shape, values[0]?.page?.edges ?? [], { clock: context.clock, call });
  return toConnection(shape, selected(values[0]), { call, session });
}

function selected<Part>(part: Part | undefined): Part {
  if (part === undefined) throw new Error('a selected part of a connection was not read');
  return part;
}

/** Returns the resolver of a field that shows the summary with this name, or else the first one. */
function summaryField(
  pick: (summary: SummaryView, args: Arguments) => unknown,
  nameOf?: (args: Arguments, info: GraphQLResolveInfo) => string,
) {
  const resolve = (
    { summaries, call }: Connection,
    args: Arguments,
    { reply }: RequestContext,
    info: GraphQLResolveInfo,
  ) => {
    const summary = selected(
      nameOf ? summaries?.get(nameOf(args, info)) : summaries?.values().next().value,
    );
    if (reply && summary.inclusion) reportField(reply, info, summary.inclusion, call);
    return pick(summary, args);
  };
  return { resolve };
}

const sharedResolvers = {
  edges: sourceOnly(({ page, nodes }: Connection) =>
    selected(page).edges.map((edge, index) => ({ edge, node: nodes[index] })),
  ),
  pageInfo: sourceOnly(({ page }: Connection) => pageInfoOf(selected(page))),
  totalCount: summaryField(({ totalCount }, args) => Math.min(totalCount, toUpTo(args))),
  aggregate: summaryField(({ aggregate }) => aggregate),
};

export function connectionResolvers(model: Model): FieldResolvers {
  // The arguments can be long, and are the same for all parents.
  const namesOf = memoize<object, Map<unknown, string>>(() => new Map());
  const nameOf = (args: Arguments, { variableValues, fieldNodes: [node] }: GraphQLResolveInfo) => {
    const names = namesOf(variableValues);
    const name =
      names.get(node) ?? groupListName(toGroupBy(model, args['by'], 'by'), toGroupList(args));
    names.set(node, name);
    return name;
  };
  return { ...sharedResolvers, groups: summaryField(({ groups }) => groups, nameOf) };
}

export const edgeResolvers = {
  // A cursor is signed only when it is read.
  cursor: sourceOnly(({ edge }: { edge: { cursor: string } }) => edge.cursor),
};
