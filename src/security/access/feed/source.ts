import { hash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { StoreError } from '../../../base/errors.ts';
import type { KeyBounds } from '../../../replication/placement/key-bounds.ts';
import type { ChangesArguments, Feed } from '../../../data/feed/change-event.ts';
import type {
  Events,
  FeedPart,
  FilterSource,
  LiveFilter,
} from '../../../data/feed/filter-contract.ts';
import type { Caller } from '../../../data/service/store.ts';
import type { AccessDeps } from '../access-deps.ts';
import { ownIndexRanges } from '../readable-records.ts';
import { checkKeys } from '../store/read-keys.ts';
import { startUserRequest, type UserRequest } from '../user-request.ts';
import { checkVisibleIndex } from '../visible-members.ts';
import { decodeCursor } from './user-events.ts';
import { View } from './view.ts';
import { parseWatched } from './watched.ts';

export interface SourceDeps extends AccessDeps {
  readonly feed: Feed;
}

/** The part of the feed that a subscriber follows, and the filter on it. */
export interface Selection {
  readonly caller: Caller;
  readonly args: ChangesArguments;
  readonly filter: LiveFilter | undefined;
  /** True if the filter needs to know which keys the subscriber holds. */
  readonly isNarrowed: boolean;
  /** Ends every cursor, and identifies the filter and its source. */
  readonly suffix: string;
  /** Set if the rules have chosen the source. Returns false if those of the view choose another. */
  readonly fits?: ((view: View) => boolean) | undefined;
}

/** The feed's own subscription, which covers the extent of a view. */
export interface Source {
  readonly events: Events;
  readonly extent: KeyBounds | undefined;
  /** The cursor of its opening bookmark. */
  readonly start: string;
  readonly reportsSkipped: boolean;
}

export interface Opened {
  readonly selection: Selection;
  /** Only a USER has one. */
  readonly view: View | undefined;
  readonly source: Source;
  /** True if the source continues from the subscriber's cursor, and that covers everything that decides its result. */
  readonly isResumed: boolean;
}

type Request = Pick<Selection, 'caller' | 'args' | 'filter'>;

export function isRefusal(error: unknown): boolean {
  const code = error instanceof StoreError && error.code;
  return code === 'BAD_USER_INPUT' || code === 'FORBIDDEN' || code === 'INDEX_BUILDING';
}

/** Opens the first of the filter's sources that is not refused. The caller must close it, and the view. */
export async function openNarrowest(deps: SourceDeps, request: Request): Promise<Opened> {
  const { filter } = request;
  if (!filter) return open(deps, { ...request, isNarrowed: false, suffix: '' });
  let refusal: unknown;
  for await (const source of sourcesOf(deps, request, filter)) {
    try {
      return await openFiltered(deps, { ...request, filter }, source);
    } catch (error) {
      if (!isRefusal(error)) throw error;
      refusal = error;
    }
  }
  throw refusal;
}

type Candidate = FilterSource & Pick<Selection, 'fits'>;

/** Before a user follows a whole model, this offers the index ranges that list all records that they can read. */
async function* sourcesOf(
  deps: SourceDeps,
  { caller, args }: Request,
  { sources }: LiveFilter,
): AsyncGenerator<Candidate> {
  for (const source of sources) {
    const isWide = caller.role === 'USER' && Object.keys(source.part).length === 0;
    const part = isWide && ownPart(await startUserRequest(deps, caller, args.keyspace));
    if (part)
      yield { ...source, part, fits: (view) => isDeepStrictEqual(ownPart(view.request), part) };
    yield source;
  }
}

function ownPart(request: UserRequest): FeedPart | undefined {
  const queries = ownIndexRanges(request) ?? [];
  const [index, other] = new Set(queries.map((query) => query.index));
  if (index === undefined || other !== undefined) return undefined;
  return { index, ranges: queries.map(({ equal }) => ({ equal })) };
}

async function openFiltered(
  deps: SourceDeps,
  { caller, args: given, filter }: Request & { filter: LiveFilter },
  { part, isExact, fits }: Candidate,
): Promise<Opened> {
  const isNarrowed = !isExact || filter.linkOf !== undefined || given.snapshot === true;
  // A cursor has no positions for related records, and does not show that a window was about to get a gap.
  const canResume = filter.related.length === 0 && !(isNarrowed && filter.window);
  const meaning = canResume ? `${filter.id} ${JSON.stringify(part)}` : '';
  const suffix = `~${hash('sha256', meaning, 'base64url').slice(0, 12)}`;
  // The suffix needs no signature: a forged one can only cost its sender a gap. The feed checks the rest.
  const [, cursor = given.after, oldSuffix] = /^(.*)(~[\w-]{12})$/.exec(given.after ?? '') ?? [];
  const isSame = canResume && oldSuffix === suffix;
  const args = { ...given, ...part, after: isSame || oldSuffix === undefined ? cursor : undefined };
  const opened = await open(deps, { caller, args, filter, isNarrowed, suffix, fits });
  return { ...opened, isResumed: opened.isResumed && isSame };
}

/** Throws FORBIDDEN if the keys alone deny a user all that is selected or, as in `getMany`, one key of a list. */
async function open(deps: SourceDeps, selection: Selection): Promise<Opened> {
  const { caller, args } = selection;
  if (caller.role !== 'USER')
    return {
      selection,
      view: undefined,
      source: await openSource(deps, selection),
      isResumed: true,
    };
  const view = await openView(deps, selection);
  try {
    const { request, watched, extent } = view;
    if (watched.kind === 'keys') await checkKeys(request, watched.keys);
    const isWholeKeyspace = watched.kind === 'index';
    if (!extent || selection.fits?.(view) === false)
      throw request.denial({ action: 'read', key: watched.keys[0], isWholeKeyspace });
    checkVisibleIndex(request.keyspace, args.index);
    const resumed = typeof args.after === 'string' ? decodeCursor(args.after) : undefined;
    // The cursor of another view may be bound to another extent.
    const isSameView = resumed?.viewId === view.id && !view.hidesMatches;
    const after = resumed?.viewId === undefined || isSameView ? resumed?.cursor : undefined;
    const source = await openSource(deps, { ...selection, args: { ...args, after } }, view);
    return {
      selection,
      view,
      source,
      isResumed: isSameView && view.canResume,
    };
  } catch (error) {
    view.close();
    throw error;
  }
}

export async function openView(deps: SourceDeps, { caller, args }: Selection): Promise<View> {
  const request = await startUserRequest(deps, caller, args.keyspace);
  return View.open(request, parseWatched(request.keyspace, args), deps.feed.memory);
}

export async function openSource(
  { feed }: SourceDeps,
  { caller, args, filter, isNarrowed }: Selection,
  view?: View,
): Promise<Source> {
  const extent = view?.extent;
  const isRange = (args.key ?? args.keys ?? args.index ?? undefined) === undefined;
  const narrowed = isRange && extent ? { ...args, ...extent, prefix: undefined } : args;
  const hasDepartures = typeof args.index === 'string' || filter !== undefined;
  const reportsSkipped = (isNarrowed || view?.isUniform === false) && (hasDepartures || 'once');
  const events = await feed.subscribe(caller, { ...narrowed, reportsSkipped });
  const first = await events.next();
  const start = first.done === true ? '' : first.value.cursor;
  return { events, extent, start, reportsSkipped: reportsSkipped !== false };
}

/** A view without keys keeps the old source, so that the client still gets bookmarks. */
export function serves(source: Source, { extent, isUniform }: View): boolean {
  if (!extent) return true;
  const isSame = extent.from === source.extent?.from && extent.to === source.extent?.to;
  return isSame && (isUniform || source.reportsSkipped);
}
