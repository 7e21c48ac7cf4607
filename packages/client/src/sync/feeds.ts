import type { Observable } from '@apollo/client';
import { CombinedGraphQLErrors } from '@apollo/client/errors';
import { isZeroRevision } from '../access.ts';
import { backoffMs, withJitter } from '../backoff.ts';
import { feedRetryAfterMs } from '../links/resume-policy.ts';
import { scheduleRetry } from '../network.ts';
import type { ListState } from './list-state.ts';
import type { ModelData } from './sync-data.ts';
import type { RecordState } from './record-state.ts';
import type { Response } from '../models/data/response-reader.ts';
import { feedRequest } from '../models/documents/requests.ts';
import type { Request } from '../models/documents/selections.ts';
import { membersOf, type Catalog, type Model, type Values } from '../models/schema/catalog.ts';
import type { ListSelection } from '../models/schema/list-spec.ts';
import type { Demand } from '../models/live/demand.ts';

export interface FeedDeps {
  readonly data: ModelData;
  readonly maxSubscriptions: number;
  readonly signatureOf: (model: Model) => string;
  /** Subscribes. The records in each event have reached `data` when the observable emits it. */
  readonly subscribe: (request: Request) => Observable<Response>;
  readonly onChange: () => void;
  readonly onLive: () => void;
}

/** A subscription, and the gets and lists that it keeps current. */
interface Plan {
  readonly model: Model;
  /** A list, a record's ID, or undefined for all records of the model. */
  readonly target: ListSelection | string | undefined;
  readonly followers: (RecordState | ListState)[];
}

const backoff = { firstMs: 250, maxMs: 15_000 };

/** Opens the subscriptions that live queries need, shares them, and closes the others. */
export class Feeds {
  readonly #deps: FeedDeps;
  readonly #open = new Map<string, Feed>();

  constructor(deps: FeedDeps) {
    this.#deps = deps;
  }

  /** Returns, for each get and list, the time after which a read must start so that no change is missed. */
  follow(demand: Demand, catalog: Catalog): Map<RecordState | ListState, number> {
    const plans = new Map(
      planFeeds(demand, catalog, this.#deps.maxSubscriptions).map((plan) => [
        this.#keyOf(plan),
        plan,
      ]),
    );
    const unused = [...this.#open].filter(([key]) => !plans.has(key));
    const readAfter = new Map<RecordState | ListState, number>();
    for (const [key, plan] of plans) {
      const feed = this.#open.get(key) ?? new Feed(this.#deps, plan);
      this.#open.set(key, feed);
      for (const follower of plan.followers) readAfter.set(follower, feed.readAfter);
    }
    // Close last, because the socket closes with its last subscription.
    for (const [key, feed] of unused) {
      feed.close();
      this.#open.delete(key);
    }
    return readAfter;
  }

  /** Retries the failed subscriptions without waiting for their backoff. */
  retryNow(): void {
    for (const feed of this.#open.values()) feed.retryNow();
  }

  close(): void {
    for (const feed of this.#open.values()) feed.close();
    this.#open.clear();
  }

  #keyOf({ model, target }: Plan): string {
    const selected = typeof target === 'object' ? [target.key] : target;
    return JSON.stringify([model.name, this.#deps.signatureOf(model), selected]);
  }
}

/** Plans one feed for each get and list. Beyond the limit, the models with the most feeds get a single one each. */
function planFeeds(demand: Demand, catalog: Catalog, maxSubscriptions: number): Plan[] {
  const byModel = new Map<Model, Map<string, Plan>>();
  const add = (name: string, target: ListSelection | string, follower: RecordState | ListState) => {
    const model = catalog.model(name);
    if (!model) return;
    const plans = byModel.get(model) ?? new Map<string, Plan>();
    const key = typeof target === 'string' ? `id ${target}` : target.key;
    const plan = plans.get(key) ?? { model, target, followers: [] };
    plan.followers.push(follower);
    byModel.set(model, plans.set(key, plan));
  };
  for (const record of demand.liveRecords) add(record.model, record.id, record);
  for (const list of demand.liveLists)
    add(list.spec.selection.model.name, list.spec.selection, list);
  const groups = [...byModel].sort(([, a], [, b]) => b.size - a.size);
  let count = groups.reduce((sum, [, plans]) => sum + plans.size, 0);
  return groups.flatMap(([model, plans]) => {
    if (count <= maxSubscriptions || plans.size === 1) return [...plans.values()];
    count -= plans.size - 1;
    const followers = [...plans.values()].flatMap((plan) => plan.followers);
    return [{ model, target: undefined, followers }];
  });
}

/**
 * One subscription. After a disconnect it restarts and has its followers reread, instead of resuming from a cursor:
 * no event would report access that was lost meanwhile.
 */
class Feed {
  /** When the feed last went live, reported a gap or was refused. Zero until then. */
  readAfter = 0;
  readonly #deps: FeedDeps;
  readonly #plan: Plan;
  #isLive = false;
  #isWaiting = false;
  #failures = 0;
  #stop = (): void => undefined;

  constructor(deps: FeedDeps, plan: Plan) {
    this.#deps = deps;
    this.#plan = plan;
    this.#start();
  }

  retryNow(): void {
    if (this.#isWaiting) this.#start();
  }

  close(): void {
    this.#stop();
  }

  #start(): void {
    this.#stop();
    this.#isLive = this.#isWaiting = false;
    const attempt = { isOver: false, unsubscribe: (): void => undefined };
    this.#stop = () => {
      attempt.isOver = true;
      attempt.unsubscribe();
    };
    const fail = (error?: unknown): void => {
      if (!attempt.isOver) this.#fail(error);
    };
    const { model, target } = this.#plan;
    const subscription = this.#deps.subscribe(feedRequest(model, target)).subscribe({
      next: ({ data, errors }) => {
        const [event] = Object.values(membersOf(data));
        if (!event) fail(errors);
        else if (!attempt.isOver) this.#onEvent(membersOf(event));
      },
      error: fail,
      complete: fail,
    });
    attempt.unsubscribe = () => subscription.unsubscribe();
    if (attempt.isOver) attempt.unsubscribe();
  }

  #fail(error: unknown): void {
    this.#stop();
    // While a gateway refuses the feed, each attempt is followed by a read, so its followers are polled.
    if (Array.isArray(error) || CombinedGraphQLErrors.is(error)) this.#requireRead();
    const delayMs = feedRetryAfterMs(error) + withJitter(backoffMs(this.#failures++, backoff));
    this.#isWaiting = true;
    this.#stop = scheduleRetry(delayMs, () => this.#start());
  }

  #onEvent(event: Values): void {
    const { data, onLive } = this.#deps;
    const { model } = this.#plan;
    const type = event['__typename'];
    // The keyspace may also have been restored while the feed was disconnected.
    if (type === 'FeedGap' || (!this.#isLive && this.#failures > 0)) data.noteGap(model);
    if (type === 'FeedGap' || !this.#isLive) this.#requireRead();
    if (!this.#isLive) onLive();
    this.#isLive = true;
    this.#failures = 0;
    if (type === `${model.name}Left`) this.#onLeft(event['id'] as string, event['revision']);
    if (type !== `${model.name}Changed`) return;
    const id = membersOf(event[model.names.one])['id'] as string;
    for (const list of this.#lists()) {
      list.arrive(id);
      data.listChanged(list);
    }
  }

  #onLeft(id: string, revision: unknown): void {
    const { data } = this.#deps;
    const { model, target } = this.#plan;
    // With a revision, the event has already removed the record.
    if (revision !== null && !isZeroRevision(revision)) return;
    const record = data.record(model, id);
    if (typeof target !== 'object' || !target.index)
      record.remove(undefined, data.sourceOf(model, 'event', data.tick()));
    else {
      record.noteDeparture();
      // The event may precede this client's write, which put the record back. Hiding it would make it flicker.
      if (record.isAheadOfFeeds) data.doubt(record);
      else for (const list of this.#lists()) list.depart(id, data.tick());
    }
    data.recordChanged(record);
  }

  #lists(): ListState[] {
    const { target } = this.#plan;
    return typeof target === 'object' ? this.#deps.data.listsOf(target.key) : [];
  }

  #requireRead(): void {
    this.readAfter = this.#deps.data.tick();
    this.#deps.onChange();
  }
}
