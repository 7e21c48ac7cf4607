/** Sends the application's typed operations, and takes their responses into the user's data before Apollo sees them. */
import type { ApolloLink, Observable, ObservableQuery } from '@apollo/client';
import { OperationTypeNode } from 'graphql';
import { isDenial } from '../access.ts';
import { usesKeys } from '../endpoints.ts';
import { extendOperation, extensionOf } from '../links/extension.ts';
import { inheritedLevel } from '../links/named-level.ts';
import { bypassGatewayCache } from '../links/no-cache.ts';
import { isCustomMutation, isCustomSubscription } from '../links/operation.ts';
import { cloneOperation } from '../links/reconnect.ts';
import type { Watch } from './cache/watches.ts';
import { live, livenessOf, statusOf } from '../sync/live-status.ts';
import { applyMore } from '../sync/pages.ts';
import { outcomeRowsOf, type AcceptOptions, type Response } from './data/response-reader.ts';
import { hasSummary, summaryFields } from './data/summary-fields.ts';
import { findRoundedLiteral } from './documents/rounded-literals.ts';
import {
  named,
  project,
  selectedFields,
  type Request,
  type Selected,
} from './documents/selections.ts';
import { concatResults, just, type Step } from './exchange.ts';
import { isGenericQuery } from './live/recovery.ts';
import { markStaleLists } from './live/stale-reads.ts';
import { membersOf } from './schema/catalog.ts';
import {
  rootListOf,
  specOf,
  summarySpecOf,
  type ListSpec,
  type ModelList,
} from './schema/list-spec.ts';
import type { UserModels } from './user-models.ts';
import { withUnseenRefusals } from './writes/batch-results.ts';
import { withoutReadOnlyMembers } from './writes/read-only-members.ts';

type Operation = ApolloLink.Operation;
type Result = ApolloLink.Result;

/** The part of an operation's context that `fetchMore` sets. */
export interface FetchMoreContext {
  readonly quorateExtends?: ObservableQuery;
  /** Set if the query shows a result that the engine has not read, so that there is no list to extend yet. */
  readonly quorateReadsFirstPage?: boolean;
}

export interface Call {
  readonly operation: Operation;
  readonly forward: ApolloLink.ForwardFunction;
  /** Returns the state of the user whom the operation was sent as. */
  readonly models: () => UserModels;
  /** How often the query has been repeated, because a write that it did not name overlapped one of its counts. */
  readonly recounts?: number;
}

const maxRecounts = 3;

export function isTyped({ catalog }: UserModels, operation: Operation): boolean {
  return (
    catalog.models.length > 0 &&
    selectedFields(operation).some(({ name }) => catalog.root(operation.operationType, name))
  );
}

/** Removes the added selections from a response. */
export function withoutAdditions(response: Response, original: Request): Result {
  if (!response.data) return response as Result;
  const fields = selectedFields(original);
  const { errors: all = [], ...rest } = response;
  const errors = all.filter(({ path = [] }) => !isInAddedResult(response, fields, path));
  return {
    ...rest,
    ...(errors.length > 0 && { errors }),
    data: project(response.data, fields, 'key'),
  } as Result;
}

/** A batch has succeeded even if it cannot return a record that only the client has asked for. */
function isInAddedResult(
  { data }: Response,
  fields: readonly Selected[],
  [root = '', list, , member]: readonly (string | number)[],
): boolean {
  if (member === undefined || outcomeRowsOf(membersOf(data)[root]).length === 0) return false;
  const lists = named(fields.find(({ key }) => key === root)?.fields ?? [], 'results');
  return !lists.some((one) => one.key === list && one.fields.some(({ key }) => key === member));
}

const notLive = statusOf(
  new Error(
    'Typed queries are not live, because the gateway did not reply to "extensions.quorate". Upgrade it, or make your proxy pass extensions on.',
  ),
  false,
);

/** Sends an operation unchanged, and asks for whole records. The response brings the models if the client lacks them. */
export function sendOperation(call: Call): Observable<Result> {
  const { operation, forward } = call;
  const before = call.models();
  const { query, variables, operationType } = operation;
  if (isGeneric(before, operation)) return forward(operation);
  checkLiterals(before, operation);
  const request = before.extend<Request>({ query, variables });
  const sent = cloneOperation(operation);
  extendOperation(sent, request.extension ?? {});
  if (operationType === OperationTypeNode.MUTATION)
    sent.variables = withoutReadOnlyMembers(before, request);
  const isFresh = isTyped(before, operation) && rereadsLiveList(before, operation);
  if (isFresh) bypassGatewayCache(sent);
  if (operationType === OperationTypeNode.QUERY && hasSummary(selectedFields(operation)))
    extendOperation(sent, {
      pending: before.summaries.pending(rootSummariesOf(before, operation)),
    });
  const startedAt = before.data.tick();
  let version = 0;
  operation.setContext({ quorateOnSchemaVersion: (served: number) => (version = served) });
  return concatResults(forward(sent), (result) => {
    const response = result as Response;
    const models = call.models();
    // The operation was the first to notice a change of user, so it named the previous user's models.
    if (models !== before)
      return operationType === OperationTypeNode.QUERY
        ? sendOperation(call)
        : just(withoutAdditions(response, operation));
    models.source.noteReply(response);
    checkLiterals(models, operation);
    if (version && response.data)
      livenessOf(operation.client).report(notLive, models.source.hasExtension ? live : notLive);
    if (!extensionOf(response)) return passOn(models, operation, { response, version });
    if (!isTyped(models, operation)) return just(withoutAdditions(response, operation));
    return takeIn(call, { request, response, startedAt, isFresh });
  });
}

/** Returns whether no push can make an operation a typed one. */
function isGeneric({ api }: UserModels, operation: Operation): boolean {
  if (api === 'app') return usesKeys(operation);
  if (operation.operationType === OperationTypeNode.QUERY)
    return selectedFields(operation).every(({ name }) => isGenericQuery(name));
  return !isCustomMutation(operation) && !isCustomSubscription(operation);
}

function checkLiterals(models: UserModels, operation: Operation): void {
  const isQuery = operation.operationType === OperationTypeNode.QUERY;
  const rounded = isQuery && findRoundedLiteral(models.catalog, operation.query);
  if (rounded && isTyped(models, operation))
    throw new TypeError(
      `Apollo's cache would round the number ${rounded} in this query. Write a Decimal or a BigInt as a string: "${rounded}".`,
    );
}

/** An older gateway returns partial records. Apollo shows its response as it is, unless the cache has the query's data. */
function passOn(
  models: UserModels,
  operation: Operation,
  { response, version }: { response: Response; version: number },
): Step {
  const deliver = () => just(response as Result);
  if (operation.operationType !== OperationTypeNode.QUERY) {
    models.noteVersion(version);
    return deliver();
  }
  const { data, catalog, source } = models;
  for (const { key, name, args } of selectedFields(operation)) {
    const root = catalog.root('query', name);
    const isServed = key in membersOf(response.data);
    const record =
      isServed && root?.kind === 'get' && data.peek(root.model.name, String(args['id']));
    if (record) data.forget(record);
  }
  unloadLists(models, operation, (key) => Boolean(response.data) || isDeniedAt(response, key));
  models.publish();
  return source.isBehind(version) ? source.refresh(version).then(deliver) : deliver();
}

/** Returns whether a query refetches or extends a live list, whose rows a stale page would hide or restore. */
function rereadsLiveList({ catalog, data, demand }: UserModels, operation: Operation): boolean {
  const { quorateExtends: query } = operation.getContext() as FetchMoreContext;
  if (query)
    return [...demand.liveLists].some((list) => isShownBy(demand.watchesOf.get(list), query));
  return selectedFields(operation).some(({ name, args }) => {
    const root = catalog.root(operation.operationType, name);
    const spec = root && rootListOf(root, args);
    const list = spec && data.lists.get(spec.key);
    return Boolean(list && list.edge && demand.liveLists.has(list));
  });
}

/** Returns the known summaries that a query's root fields read again. */
function rootSummariesOf({ catalog, data }: UserModels, operation: Operation): ModelList[] {
  return selectedFields(operation).flatMap(({ name, args, fields }) => {
    const root =
      fields.some((one) => summaryFields.includes(one.name)) && catalog.root('query', name);
    const spec = root && rootListOf(root, args);
    return spec ? (data.lists.get(summarySpecOf(spec).key) ?? []) : [];
  });
}

function isShownBy(watches: Iterable<Watch> | undefined, query: ObservableQuery): boolean {
  return [...(watches ?? [])].some((watch) => watch.query === query);
}

interface Exchange {
  readonly request: Request;
  readonly response: Response;
  readonly startedAt: number;
  /** Whether the request bypassed the gateway's cache. */
  readonly isFresh: boolean;
}

const sourceKinds = { query: 'read', mutation: 'write', subscription: 'event' } as const;

function takeIn(call: Call, { request, response, startedAt, isFresh }: Exchange): Step {
  const { operation, recounts = 0 } = call;
  const models = call.models();
  const kind = sourceKinds[operation.operationType];
  const lists = new Set<ModelList>();
  const pages = appendingPages(models, operation);
  const inherited = inheritedLevel(operation, operation.getContext(), 'read');
  let overlaps = 0;
  const records = models.accept(request, response, {
    kind,
    startedAt: kind === 'event' ? models.data.tick() : startedAt,
    level: inherited,
    onOverlap: recounts < maxRecounts ? () => overlaps++ : undefined,
    ...pages,
    onPage(list, page, spec) {
      lists.add(list);
      if (pages.onPage) pages.onPage(list, page, spec);
      else models.acceptFirstPage(list, page);
    },
  });
  if (kind === 'read' && !isFresh)
    markStaleLists(models.data, request, { startedAt, records, lists });
  if (kind === 'read' && response.errors)
    unloadLists(models, request, (key) => isDeniedAt(response, key));
  if (kind === 'read' && overlaps > 0) return sendOperation({ ...call, recounts: recounts + 1 });
  const finish = (): Observable<Result> => {
    models.publish();
    const reported =
      kind === 'write' ? withUnseenRefusals(models.catalog, request, response) : response;
    return just(withoutAdditions(reported, operation));
  };
  const doubted = [...records].filter(({ isInDoubt }) => isInDoubt);
  // `denialLink` expects errors to reach Apollo without a delay.
  if (kind !== 'read' || doubted.length === 0 || response.errors?.length) return finish();
  const levels = selectedFields(operation)
    .filter(({ name }) => models.catalog.root('query', name))
    .map(({ args }) => args['consistency'] ?? inherited);
  return models.verify(doubted, levels).then(finish);
}

/** Directs the pages of a `fetchMore` to the lists that its query shows. */
function appendingPages(models: UserModels, operation: Operation): Partial<AcceptOptions> {
  const { quorateExtends: query, quorateReadsFirstPage } =
    operation.getContext() as FetchMoreContext;
  if (!query) return {};
  const { data, demand } = models;
  const shown = [...demand.watchesOf]
    .filter(([, watches]) => isShownBy(watches, query))
    .map(([list]) => list);
  const listOf = (spec: ListSpec): ModelList => {
    if (
      (spec.origin === undefined && !spec.offset) ||
      shown.some((list) => list.spec.key === spec.key)
    )
      return data.list(spec);
    const isContinued = (list: ModelList): boolean => {
      const { selection, isBackward, isSummary, isLookup } = specOf(list);
      const isSameOrder = selection.orderedKey === spec.selection.orderedKey;
      return isSameOrder && isBackward === spec.isBackward && !isSummary && !isLookup;
    };
    const continued = shown.filter(isContinued);
    // A query may show one selection under several aliases.
    const isSameSize = (list: ModelList) => list.spec.pageSize === spec.pageSize;
    return continued.find(isSameSize) ?? continued[0] ?? data.list(spec);
  };
  return {
    listOf,
    onPage(list, page, spec) {
      if (list.spec.key === spec.key) {
        models.acceptFirstPage(list, page);
        return;
      }
      applyMore(data, list, page);
      // Rows may have moved since the offset or the cursor was chosen, so the page may have skipped some.
      if (spec.offset || quorateReadsFirstPage) list.neededAt = data.tick();
    },
  };
}

function isDeniedAt({ errors = [] }: Response, key: string): boolean {
  return errors.some((error) => isDenial(error) && error.path?.join() === key);
}

/** Lets a query show its response or its error instead of the rows that it had. */
function unloadLists(
  models: UserModels,
  request: Request,
  isUnloaded: (key: string) => boolean,
): void {
  const { data, catalog } = models;
  for (const { key, name, args } of selectedFields(request)) {
    const root = catalog.root('query', name);
    const spec = root && isUnloaded(key) && rootListOf(root, args);
    if (!spec) continue;
    for (const list of [data.list(spec), data.list(summarySpecOf(spec))]) {
      for (const { id } of data.rows(list)) data.doubt(data.record(list.collection, id));
      list.edge = undefined;
      data.listChanged(list);
    }
  }
}
