/** Serves the extension `follow`: one stream for the parts of a query, made of ordinary subscriptions and queries. */
import type { ExecutionResult, GraphQLError } from 'graphql';
import { parseExact } from '../../../base/json/exact-values.ts';
import { stringifyResult } from '../../../base/json/raw.ts';
import { forEachLimited } from '../../../base/runtime/limiter.ts';
import { typeNameOf } from '../../../data/models/names.ts';
import type { Reservation } from '../../../security/quotas/gateway-budget.ts';
import type { Digests } from '../derived/digests.ts';
import type { TypedOperation } from '../derived/step.ts';
import { digestOf } from '../models/endpoints/catalog-query.ts';
import type { RequestContext } from '../request-context.ts';
import { withoutHeld } from './fingerprints.ts';
import { createLocator, type Located } from './locate.ts';
import type { Follow, Values } from './part.ts';
import { feedRequest, readRequest, type Request } from './requests.ts';
import { feedsOf, hasRecords, windowOf } from './shared-feeds.ts';

export interface DerivedRequest extends Request {
  /** Whether to run it with the caller's `records`. The events of a count must not reveal its records. */
  readonly hasRecords: boolean;
  readonly liveWindow?: RequestContext['liveWindow'];
  readonly onMayMissAccess?: () => void;
}

/** Runs operations as the caller, with every check except that for trusted documents. */
export interface FollowDeps {
  readonly execute: (request: DerivedRequest) => Promise<ExecutionResult>;
  readonly subscribe: (
    request: DerivedRequest,
  ) => Promise<ExecutionResult | AsyncIterable<ExecutionResult>>;
  readonly publicError: (error: unknown) => GraphQLError;
}

type Events = AsyncIterator<ExecutionResult>;

interface Feed {
  readonly parts: readonly number[];
  /** The subscription at each level to try. */
  readonly attempts: readonly DerivedRequest[];
}

/** The parts of one model and level, which go live together. It holds no schema, which may be evicted. */
interface Group {
  readonly schemaVersion: number;
  readonly schemaDigest: string;
  readonly feeds: readonly Feed[];
  readonly reads: readonly { readonly parts: readonly number[]; readonly request: Request }[];
}

/** These keep a read within the default limits on tokens and cost. */
const maxPartsPerRead = 20;
const maxRowsPerRead = 1_000;
/** The client reads a larger result itself, so that it does not delay the socket's events. */
const maxStartChars = 1_048_576;
const maxComparedChars = 4 * maxStartChars;
const maxOpening = 8;

interface Plan {
  readonly context: RequestContext;
  readonly follow: Follow;
  readonly groups: readonly Group[];
  /** The errors of the invalid parts, by position. */
  readonly refused: ReadonlyMap<number, unknown>;
}

/** An error of one part ends only that part. The stream ends with its last part. */
export function followParts(plan: Plan, deps: FollowDeps): AsyncIterableIterator<ExecutionResult> {
  return new PartStream(plan, deps);
}

/** The document must be valid. Throws BAD_USER_INPUT. */
export function planParts(operation: TypedOperation, follow: Follow): Plan {
  const locate = createLocator(operation);
  const refused = new Map<number, unknown>();
  const located = follow.parts.flatMap((part, at) => {
    try {
      return locate(part, at);
    } catch (error) {
      refused.set(at, error);
      return [];
    }
  });
  const alike = Map.groupBy(located, ({ model, part }) => [typeNameOf(model), part.level].join());
  const groups = [...alike.values()].map((parts) => groupOf(operation, parts, follow));
  return { context: operation.context, follow, groups, refused };
}

function groupOf(operation: TypedOperation, parts: readonly Located[], follow: Follow): Group {
  const levels = [...new Set([parts[0]?.part.level, 'QUORUM', undefined])];
  const feeds = feedsOf(parts, follow.sharesFeeds).map((feed) => ({
    parts: feed.parts.map(({ at }) => at),
    attempts: levels.map((level) => ({
      ...feedRequest(operation, feed.target, level),
      hasRecords: hasRecords(feed),
      liveWindow: windowOf(feed),
    })),
  }));
  // A held record that is still the same after a summary was read has been counted in that state.
  const batches = [
    ...batchesOf(parts.filter(({ part }) => part.kind === 'summary')),
    ...batchesOf(parts.filter(({ part }) => part.kind !== 'summary')),
  ];
  const reads = batches.map((batch) => ({
    parts: batch.map(({ at }) => at),
    // Numbering each read from zero lets equal reads share their text.
    request: readRequest(
      operation,
      batch.map((one, at) => ({ ...one, at })),
    ),
  }));
  const { models } = operation;
  return { feeds, reads, schemaVersion: models.pushed.version, schemaDigest: digestOf(models) };
}

function batchesOf(parts: readonly Located[]): Located[][] {
  const batches: Located[][] = [];
  let rows = Infinity;
  for (const one of parts) {
    const size = one.part.page?.first ?? one.part.page?.last ?? 1;
    rows += size;
    if (rows > maxRowsPerRead || batches.at(-1)?.length === maxPartsPerRead) {
      batches.push([]);
      rows = size;
    }
    batches.at(-1)?.push(one);
  }
  return batches;
}

const digestsIn = ({ extensions }: ExecutionResult) =>
  (extensions?.['quorate'] as { digests?: Digests } | undefined)?.digests;

const done = { done: true, value: undefined } as const;

/** A feed is asked for its next event only after the last was sent, so a slow client fills the feed's own queue. */
class PartStream implements AsyncIterableIterator<ExecutionResult> {
  readonly #context: RequestContext;
  readonly #follow: Follow;
  readonly #deps: FollowDeps;
  readonly #reservation: Reservation;
  readonly #open = new Set<Events>();
  /** The parts whose next result says that their feed can miss brief access. */
  readonly #mayMissAccess = new Set<number>();
  /** Each feed has at most one result here. */
  readonly #ready: { result: ExecutionResult; onSent: () => void }[] = [];
  #onSent: (() => void) | undefined;
  #wake: (() => void) | undefined;
  #isEnded = false;

  constructor(plan: Plan, deps: FollowDeps) {
    this.#context = plan.context;
    this.#follow = plan.follow;
    this.#deps = deps;
    this.#reservation = this.#reserve();
    void this.#runAll(plan)
      .catch((error: unknown) => this.#send(this.#failure(error)))
      .then(() => this.return());
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async next(): Promise<IteratorResult<ExecutionResult>> {
    this.#onSent?.();
    if (this.#ready.length === 0 && !this.#isEnded)
      await new Promise<void>((resolve) => (this.#wake = resolve));
    const first = this.#ready.shift();
    this.#onSent = first?.onSent;
    return first ? { done: false, value: first.result } : done;
  }

  async return(): Promise<typeof done> {
    this.#isEnded = true;
    this.#reservation.release();
    this.#onSent?.();
    for (const { onSent } of this.#ready.splice(0)) onSent();
    this.#wake?.();
    await Promise.allSettled([...this.#open].map((events) => this.#close(events)));
    return done;
  }

  async #runAll({ groups, refused }: Plan): Promise<void> {
    this.#reservation.grow(this.#context.unreservedBytes);
    await Promise.all([
      ...groups.map((group) => this.#run(group)),
      ...[...refused].map(([at, error]) => this.#refuse([at], this.#failure(error))),
    ]);
  }

  /** Reads after the feeds are live, and sends their events after the result, so that no change is in neither. */
  async #run(group: Group): Promise<void> {
    const live = new Map<Feed, Events>();
    await forEachLimited(group.feeds, maxOpening, async (feed) => {
      const started = await this.#subscribe(feed).catch((error: unknown) => this.#failure(error));
      if ('next' in started) live.set(feed, started);
      else await this.#refuse(feed.parts, started);
    });
    const parts = new Set([...live.keys()].flatMap((feed) => feed.parts));
    if (parts.size > 0) await this.#sendStart(group, parts);
    await Promise.all([...live].map(([feed, events]) => this.#forward(feed, events)));
  }

  /** Returns the events after the first bookmark, or the refusal. */
  async #subscribe({ attempts, parts }: Feed): Promise<Events | ExecutionResult> {
    const unreported = [...parts];
    // A second report would reveal that a view was replaced, which hidden writes can cause.
    const onMayMissAccess = () => unreported.splice(0).forEach((at) => this.#mayMissAccess.add(at));
    let refusal: ExecutionResult = {};
    for (const request of this.#isEnded ? [] : attempts) {
      const started = await this.#deps.subscribe({ ...request, onMayMissAccess });
      if (Symbol.asyncIterator in started) {
        const events = started[Symbol.asyncIterator]();
        this.#open.add(events);
        const first = await this.#nextOf(events);
        return first.data ? events : first;
      }
      refusal = started;
      if (refusal.errors?.[0]?.extensions['code'] !== 'LEVEL_NOT_ALLOWED') break;
    }
    return refusal;
  }

  /** A part that cannot be read here is left out. The client then reads it, and so learns the error. */
  async #sendStart(
    { reads, schemaVersion, schemaDigest }: Group,
    live: ReadonlySet<number>,
  ): Promise<void> {
    const data: Record<string, unknown> = {};
    let digests: Digests | undefined;
    const held = new Set(this.#follow.held);
    const reservation = this.#reserve();
    const read = async ({ parts, request }: Group['reads'][number]): Promise<void> => {
      const result = await this.#deps.execute({ ...request, hasRecords: true });
      const text = stringifyResult(result.data ?? null);
      if (result.errors || text.length > maxComparedChars) return;
      // A large result is already partly text.
      const values = parseExact(text) as Values;
      for (const [position, at] of parts.entries()) {
        const { kind } = this.#follow.parts[at] ?? {};
        const whole = values[`p${position}`];
        const value = kind === 'summary' ? whole : withoutHeld(whole, kind === 'rows', held);
        const { length } = stringifyResult(value);
        if (!live.has(at) || reservation.bytes + length > maxStartChars) continue;
        reservation.grow(length);
        data[`p${at}`] = value;
        const own = digestsIn(result)?.[`p${position}`];
        if (own) (digests ??= {})[`p${at}`] = own;
      }
    };
    for (const one of reads)
      if (!this.#isEnded && one.parts.some((at) => live.has(at)))
        await read(one).catch(this.#deps.publicError);
    const { length } = Object.keys(data);
    this.#context.metrics.parts.inc({ outcome: 'followed' }, length);
    this.#context.metrics.parts.inc({ outcome: 'followed_unread' }, live.size - length);
    const reply = { parts: [...live], isStart: true, schemaVersion, schemaDigest, digests };
    await this.#send({ data }, reply);
    reservation.release();
    // The feeds do not report a push that came between the plan and their start.
    if ((this.#schemaVersion ?? 0) > schemaVersion)
      await this.#send({ data: {} }, { parts: [], schemaVersion: this.#schemaVersion });
  }

  async #forward({ parts }: Feed, events: Events): Promise<void> {
    for (;;) {
      const result = await this.#nextOf(events);
      if (!result.data) return this.#refuse(parts, result);
      // A page that sends no requests learns of a push here. Resolving the event has refreshed the cache.
      await this.#send(result, { parts, schemaVersion: this.#schemaVersion });
    }
  }

  get #schemaVersion(): number | undefined {
    return this.#context.schemas.cachedVersion(this.#context.principal.tenant);
  }

  /** A result without data is the feed's last. A feed that ends without an error, as at shutdown, ends the stream. */
  async #nextOf(events: Events): Promise<ExecutionResult> {
    const step = this.#isEnded ? done : await events.next();
    if (step.done === true) return this.return().then(() => ({}));
    if (!step.value.data) await this.#close(events);
    return step.value;
  }

  async #close(events: Events): Promise<void> {
    if (this.#open.delete(events)) await events.return?.();
  }

  #refuse(parts: readonly number[], { errors = [] }: ExecutionResult): Promise<void> {
    if (!this.#isEnded) this.#context.metrics.parts.inc({ outcome: 'refused' }, parts.length);
    return this.#send({ errors }, { parts });
  }

  async #send(result: ExecutionResult, reply?: Values & Pick<Feed, 'parts'>): Promise<void> {
    if (this.#isEnded) return;
    const mayMissAccess = reply?.parts.filter((at) => this.#mayMissAccess.delete(at)) ?? [];
    const quorate = mayMissAccess.length > 0 ? { ...reply, mayMissAccess } : reply;
    const extensions = { ...result.extensions, quorate };
    await new Promise<void>((onSent) => {
      this.#ready.push({ result: { ...result, extensions }, onSent });
      this.#wake?.();
    });
  }

  #failure(error: unknown): ExecutionResult {
    return { errors: [this.#deps.publicError(error)] };
  }

  #reserve(): Reservation {
    const { admission, principal } = this.#context;
    return admission.budget.reserve(admission.holderOf(principal));
  }
}
