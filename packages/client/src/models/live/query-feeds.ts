/** Carries the engine's feeds over one subscription for each query. */
import { Observable } from '@apollo/client';
import { CombinedGraphQLErrors } from '@apollo/client/errors';
import type { DocumentNode } from 'graphql';
import { isZeroRevision } from '../../access.ts';
import { hasCode } from '../../errors.ts';
import { extensionOf } from '../../links/extension.ts';
import { confirmResult, noteDigests } from '../../sync/confirmation.ts';
import { ListState } from '../../sync/list-state.ts';
import { type FeedEvent, type Follower, type Target, stalledEvent } from '../../sync/source.ts';
import { byReliability } from '../cache/watches.ts';
import { digestsOf, type Response } from '../data/response-reader.ts';
import { upToOf } from '../data/summary-fields.ts';
import type { Selected } from '../documents/selections.ts';
import { errorsOf, isDocumentRefused } from '../exchange.ts';
import { generatedName, membersOf, modelType, type Model, type Values } from '../schema/catalog.ts';
import { specOf, type ModelList } from '../schema/list-spec.ts';
import { FeedStart, type FollowedPart } from './feed-start.ts';
import type { ModelHost } from './model-host.ts';
import { distinctSites, eventFieldOf, requestFor, rereadLevel, unsupportedError } from './parts.ts';

type Followers = readonly Follower<Values>[];

/** One attempt of one of the engine's feeds. */
interface Listener {
  readonly target: Target<Values>;
  readonly followers: () => Followers;
  readonly observer: {
    readonly closed: boolean;
    next(event: FeedEvent): void;
    error(error: unknown): void;
    complete(): void;
  };
  /** Whether it may still wait for its query's response. */
  mayWait: boolean;
  /** Set once the gateway has stopped following its parts. */
  hasFailed?: true;
}

interface ListenedPart extends FollowedPart {
  readonly listener: Listener;
}

interface Subscription {
  readonly parts: readonly ListenedPart[];
  readonly close: () => void;
}

/** How long a feed waits for its query's first response, which brings the nested parts. */
const responseWaitMs = 1_000;
/** The number of subscriptions of one document from which the small ones are merged. */
const maxPerDocument = 4;
/** A subscription is replaced once most of its parts, and more than this many, are no longer needed. */
const maxUnusedParts = 8;
/** A gateway's limits for one subscription. */
const maxParts = 1_000;
const maxVariableSets = 100;
const maxPageSize = 100;

export class QueryFeeds {
  readonly #models: ModelHost;
  readonly #maxUnshared: number;
  readonly #waiting = new Set<Listener>();
  readonly #open = new Set<Subscription>();
  #isScheduled = false;

  constructor(models: ModelHost, maxUnshared: number) {
    this.#models = models;
    this.#maxUnshared = maxUnshared;
  }

  /** Returns everything besides its target that a feed's subscription depends on. */
  optionsOf(model: Model, followers: Followers) {
    const lists = followers.filter((one) => one instanceof ListState);
    const owners = lists.length > 0 ? lists : [model.name];
    const named = owners.flatMap((owner) => this.#models.levelsOf(owner));
    const orders = new Set(
      lists
        .filter(showsRecords)
        .map(specOf)
        .map(({ selection, isBackward }) => `${isBackward}${selection.orderedKey}`),
    );
    const size = Math.max(...lists.map((list) => this.#reachOf(list)));
    const hasWindow = orders.size <= 1 && Number.isFinite(size);
    return {
      level: rereadLevel(model, named),
      hasRecords: followers.some(showsRecords),
      ...(hasWindow && { window: size, order: [...orders] }),
    };
  }

  /** Restarts after a disconnect instead of resuming from a cursor: no event would report access that was lost meanwhile. */
  subscribe(target: Target<Values>, followers: () => Followers): Observable<FeedEvent> {
    return new Observable((observer) => {
      const listener = { target, followers, observer, mayWait: true };
      const timer = setTimeout(() => {
        listener.mayWait = false;
        this.wake();
      }, responseWaitMs);
      this.#waiting.add(listener);
      this.#schedule();
      return () => {
        clearTimeout(timer);
        this.#waiting.delete(listener);
        this.#schedule();
      };
    });
  }

  /** Call it when a query may have received its response. */
  wake(): void {
    if (this.#waiting.size > 0) this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    queueMicrotask(() => {
      this.#isScheduled = false;
      this.#flush();
    });
  }

  #flush(): void {
    for (const { parts } of this.#open) {
      const { length } = usedOf(parts);
      if (parts.length - length > Math.max(length, maxUnusedParts)) restart(parts);
    }
    for (const [query, feeds] of this.#due()) this.#mergeSmall(query, feeds.flat().length);
    for (const feeds of this.#due().values()) for (const parts of split(feeds)) this.#send(parts);
    // Close last, because the socket closes with its last subscription.
    const unused = [...this.#open].filter(({ parts }) => usedOf(parts).length === 0);
    if (this.#waiting.size > 0 && unused.length === this.#open.size) unused.pop();
    for (const subscription of unused) {
      this.#open.delete(subscription);
      subscription.close();
    }
  }

  /** New parts take over only subscriptions that are no larger, so each part moves a logarithmic number of times. */
  #mergeSmall(query: DocumentNode, added: number): void {
    const others = [...this.#open]
      .map(({ parts }) => usedOf(parts))
      .filter(([first]) => first?.request.query === query);
    if (others.length < maxPerDocument) return;
    let size = added;
    for (const parts of others.sort((a, b) => a.length - b.length)) {
      if (parts.length > size) return;
      size += parts.length;
      restart(parts);
    }
  }

  /** Returns the parts of each feed that can start now, by document. The uses of one document wait for each other. */
  #due(): Map<DocumentNode, ListenedPart[][]> {
    const due = new Map<DocumentNode, ListenedPart[][]>();
    const loading = [...this.#waiting]
      .flatMap(({ mayWait, followers }) => (mayWait ? followers() : []))
      .flatMap((follower) => this.#models.demand.sitesOf(follower).slice(0, 1))
      .filter(({ watch }) => !watch.isEstablished);
    const delayed = new Set(loading.map(({ request }) => request.query));
    for (const listener of this.#waiting) {
      const parts = this.#partsOf(listener);
      const query = parts[0]?.request.query;
      if (query && !(listener.mayWait && delayed.has(query)))
        due.set(query, [...(due.get(query) ?? []), parts]);
    }
    return due;
  }

  /** A follower that only another document shows gets the feed's events too, but needs a separate read. */
  #partsOf(listener: Listener): ListenedPart[] {
    const { demand, catalog } = this.#models;
    const model = catalog.model(listener.target.collection);
    const followers = listener.followers();
    const leaders = followers.some(showsRecords) ? followers.filter(showsRecords) : followers;
    const sites = leaders.flatMap((follower) => demand.sitesOf(follower));
    const lead = sites
      .sort((a, b) => byReliability(a.watch, b.watch))
      .find(({ watch }) => watch.isEstablished || !listener.mayWait);
    if (!model || !lead) return [];
    const { level, window } = this.optionsOf(model, followers);
    return followers.flatMap((follower) => {
      const own = demand
        .sitesOf(follower)
        .filter((one) => one.request.query === lead.request.query);
      const [site] = distinctSites(own);
      const spec = follower instanceof ListState && this.#firstPageOf(follower);
      return site
        ? { ...site, model, level, window, follower, listener, ...(spec && { spec }) }
        : [];
    });
  }

  #firstPageOf(list: ModelList) {
    const spec = specOf(list);
    const maxRows = Math.max(spec.pageSize, maxPageSize) + 1;
    const rows = this.#rowsOf(list) + Number(list.needsNext);
    return { ...spec, pageSize: Math.min(rows, maxRows) };
  }

  #rowsOf(list: ModelList): number {
    return Math.max(list.minRows, list.isWindow ? 0 : this.#models.data.confirmedRows(list).length);
  }

  /** Returns how many matches the list's reads can cover. A paged list leaves room to grow, so that it rarely restarts. */
  #reachOf(list: ModelList): number {
    const { isSummary, origin, offset = 0 } = list.spec;
    if (isSummary) return reachOfSummary(this.#models.demand.summaryFields.get(list));
    if (origin !== undefined) return Infinity;
    if (list.isWindow) return offset + list.size + 1;
    return offset + 4 ** Math.ceil(Math.log2(this.#rowsOf(list) + 1) / 2);
  }

  #send(parts: readonly ListenedPart[]): void {
    const models = this.#models;
    const { liveLists, liveRecords } = models.demand;
    const start = new FeedStart(models, parts);
    const held = [...start.held.keys()];
    const sharesFeeds = liveLists.size + liveRecords.size > this.#maxUnshared;
    const { query, variables, extension } = models.extend(
      requestFor(parts, (sent) => ({ follow: { parts: sent, held, sharesFeeds } })),
    );
    for (const { listener, follower } of parts) {
      this.#waiting.delete(listener);
      if (follower instanceof ListState) confirmResult(models.data, follower);
    }
    const context = { quorateRestart: false, quorateExtension: extension };
    const subscription = models.transport.observe(query, variables, context).subscribe({
      next: (result) => this.#onResult(parts, start, result),
      error: (error: unknown) => this.#fail(parts, error),
      complete: () => listenersOf(parts).forEach(({ observer }) => observer.complete()),
    });
    this.#open.add({ parts, close: () => subscription.unsubscribe() });
  }

  #onResult(all: readonly ListenedPart[], start: FeedStart, result: object): void {
    const response = result as Response;
    const reply = membersOf(extensionOf(result)) as Reply;
    const { parts: named, isStart, schemaVersion = 0 } = reply;
    const parts = usedOf(named?.flatMap((at) => all[at] ?? []) ?? all);
    this.#models.noteFeedSchema(schemaVersion, reply.schemaDigest);
    noteBriefAccess(all, reply);
    if (!named || !response.data) {
      if (isDocumentRefused(response)) this.#models.source.refresh().catch(() => undefined);
      this.#fail(parts, response.data ? unsupportedError() : errorsOf(response));
    } else if (isStart && schemaVersion < this.#models.catalog.version) {
      // Its events would lack the newer fields. The tenant may also have been created again.
      this.#models.source.refresh().catch(() => undefined);
      this.#fail(parts, new Error('The gateway has not loaded the latest schema yet.'));
    } else if (isStart) {
      for (const { observer } of listenersOf(parts)) observer.next({ type: 'bookmark' });
      this.#acceptStart(all, start, response);
    } else if (parts[0]) this.#onEvent(parts[0], listenersOf(parts), response);
  }

  #acceptStart(parts: readonly ListenedPart[], start: FeedStart, response: Response): void {
    const [data, digests] = [membersOf(response.data), digestsOf(response)];
    for (const [at, { follower }] of parts.entries()) {
      const digestedAt = noteDigests(this.#models.data, digests[`p${at}`] ?? []);
      if (follower instanceof ListState)
        follower.digestedAt = Math.max(follower.digestedAt, digestedAt);
    }
    const results = parts.flatMap((part, at) =>
      `p${at}` in data && !part.listener.observer.closed ? { part, result: data[`p${at}`] } : [],
    );
    start.accept(results);
  }

  #fail(parts: readonly ListenedPart[], error: unknown): void {
    if (parts[0] && CombinedGraphQLErrors.is(error) && isDocumentRefused(error))
      this.#models.noteRefusal(parts[0]);
    for (const listener of listenersOf(parts)) {
      listener.hasFailed = true;
      listener.observer.error(error);
    }
    if (!hasCode(error, 'LIMIT_EXCEEDED')) return;
    // A part that is no longer needed counts toward the quota until its subscription is replaced.
    for (const { parts: others } of this.#open)
      if (others.some(({ listener }) => listener.observer.closed && !listener.hasFailed))
        restart(others);
  }

  #onEvent({ model, request }: ListenedPart, listeners: Set<Listener>, response: Response): void {
    const models = this.#models;
    const shape = { ...request, fields: [eventFieldOf(model)] };
    models.accept(shape, response, { kind: 'event', startedAt: models.data.tick() });
    const event = feedEventOf(model, membersOf(membersOf(response.data)['event']));
    for (const { target, observer } of listeners)
      if (target.id === undefined || !('id' in event) || event.id === target.id)
        observer.next(event);
  }
}

interface Reply {
  /** The positions of the parts that a result concerns. */
  readonly parts?: readonly number[];
  readonly isStart?: boolean;
  /** The positions of the parts whose feeds can miss brief access from now on. */
  readonly mayMissAccess?: readonly number[];
  readonly schemaVersion?: number;
  readonly schemaDigest?: string;
}

const showsRecords = (one: Follower<Values>) => !(one instanceof ListState && one.spec.isSummary);

/** A count that stops at its `upTo` cannot change while that many matches remain, whichever they are. */
const reachOfSummary = (fields: readonly Selected[] | undefined) =>
  fields ? Math.max(...fields.map(({ args }) => upToOf(args) ?? Infinity)) : Infinity;

const usedOf = (parts: readonly ListenedPart[]) =>
  parts.filter(({ listener }) => !listener.observer.closed);

const listenersOf = (parts: readonly ListenedPart[]) =>
  new Set(usedOf(parts).map(({ listener }) => listener));

function noteBriefAccess(parts: readonly ListenedPart[], { mayMissAccess = [] }: Reply): void {
  for (const at of mayMissAccess) parts[at]?.listener.observer.next({ type: 'mayMissAccess' });
}

function restart(parts: readonly ListenedPart[]): void {
  for (const { observer } of listenersOf(parts)) observer.next({ type: 'restart' });
}

/** Divides the parts of some feeds among as few subscriptions as a gateway's limits allow. */
function split(feeds: readonly ListenedPart[][]): ListenedPart[][] {
  const batches: ListenedPart[][] = [];
  let sets = new Set<Values>();
  for (const parts of feeds) {
    const own = parts.map(({ request }) => request.variables);
    for (const variables of own) sets.add(variables);
    const last = batches.at(-1);
    if (last && last.length + parts.length <= maxParts && sets.size <= maxVariableSets)
      last.push(...parts);
    else {
      batches.push([...parts]);
      sets = new Set(own);
    }
  }
  return batches;
}

function feedEventOf(model: Model, event: Values): FeedEvent {
  const { __typename: type, revision } = event;
  if (type === generatedName(model, 'FeedGap')) return { type: 'gap' };
  const isChanged = type === modelType(model, 'Changed');
  if (!isChanged && type !== modelType(model, 'Left'))
    return event['isStalled'] ? stalledEvent(model.name) : { type: 'bookmark' };
  const { id } = isChanged ? membersOf(event[model.names.one]) : event;
  // The events of a summary name no record.
  if (typeof id !== 'string') return { type: 'deleted' };
  if (isChanged) return { type: 'changed', id };
  // With a revision, the event has already removed the record.
  return revision === null || isZeroRevision(revision) ? { type: 'left', id } : { type: 'deleted' };
}
