import { visibleVersions } from '../../../src/replication/causality/cell.ts';
import type { ChangeEvent, ChangesArguments } from '../../../src/data/feed/feed.ts';
import type { Connection, FeedEvent, Subscriber } from '../checkers/changes.ts';
import { valuesIn } from '../history.ts';
import type { Gateway } from '../world/gateway.ts';
import type { World } from '../world/world.ts';

/** Time that subscribers keep listening at the end. Longer than any poll interval. */
const listenMs = 2_500;
/** Maximum duration of a long disconnection. */
const longestAbsenceMs = 5_000;

/** The subscribers of one run. */
export interface Audience {
  readonly subscribers: Subscriber[];
  over: boolean;
  /** Time at which the last long-disconnected subscriber reconnects. */
  backAtMs: number;
  /** When true, subscribers no longer disconnect for long. */
  isEnding: boolean;
}

export function createAudience(): Audience {
  return { subscribers: [], over: false, backAtMs: 0, isEnding: false };
}

/** Stops the subscribers once they have had time to receive the last events. */
export async function dismiss(world: World, audience: Audience): Promise<void> {
  audience.isEnding = true;
  await world.sleep(Math.max(0, audience.backAtMs - world.schedule.nowMs) + listenMs);
  audience.over = true;
}

type Topic = Pick<ChangesArguments, 'keyspace' | 'key' | 'consistency'>;

/** Runs one subscriber, which reconnects repeatedly with its last cursor. */
export async function listen(world: World, audience: Audience, topic: Topic): Promise<void> {
  const number = audience.subscribers.length;
  const random = world.randomFor(`subscriber ${number}`);
  const subscriber: Subscriber = { name: `subscriber ${number}`, connections: [] };
  audience.subscribers.push(subscriber);
  let cursor: string | undefined;
  while (!audience.over) {
    const gateway = world.gateways[Math.floor(random.next() * world.gateways.length)]!;
    const connection: Connection = { events: [] };
    subscriber.connections.push(connection);
    const patience = 1 + Math.floor(random.next() * 20);
    const slowMs = random.next() < 0.3 ? 80 : 0;
    try {
      const options = { ...topic, after: cursor, patience };
      for await (const event of subscribe(gateway, options)) {
        world.note(`subscriber ${number} at ${gateway.name}: ${formatEvent(event)}`);
        record(world, connection, event);
        cursor = event.cursor;
        if (slowMs > 0) await world.sleep(slowMs);
      }
    } catch (error) {
      world.note(`subscriber ${number} at ${gateway.name}: ${String(error)}`);
    }
    // Sometimes stay disconnected for longer than the log retention.
    const isLong = random.next() < 0.1 && !audience.isEnding;
    const awayMs = isLong ? random.next() * longestAbsenceMs : 20 + random.next() * 60;
    if (isLong) audience.backAtMs = Math.max(audience.backAtMs, world.schedule.nowMs + awayMs);
    await world.sleep(awayMs);
  }
}

/** Starts a subscriber that stays at one gateway. Resolves once it is live. */
export async function stay(
  world: World,
  audience: Audience,
  gateway: Gateway,
  topic: Topic,
): Promise<void> {
  const connection: Connection = { events: [] };
  const name = `subscriber ${audience.subscribers.length}`;
  audience.subscribers.push({ name, connections: [connection] });
  const receive = async (): Promise<void> => {
    for await (const event of subscribe(gateway, { ...topic, patience: Infinity }))
      record(world, connection, event);
  };
  receive().catch((error: unknown) => world.problems.push(`${name} fails: ${String(error)}`));
  while (connection.liveNs === undefined) await world.sleep(10);
}

function record({ history }: World, connection: Connection, event: ChangeEvent): void {
  connection.liveNs ??= history.tick();
  connection.events.push(toFeedEvent(event, history.tick()));
}

/** Yields one connection's events until it breaks or reaches its event limit. */
async function* subscribe(
  gateway: Gateway,
  options: Topic & Pick<ChangesArguments, 'after'> & { patience: number },
): AsyncGenerator<ChangeEvent> {
  const { patience, ...asked } = options;
  const events = await gateway.ask(() => gateway.feed.subscribe({ tenant: 't' }, asked));
  for (let taken = 0; taken < patience; taken += 1) {
    const next = await gateway.ask(() => events.next());
    if (next.done) return;
    yield next.value;
  }
  void events.return?.();
}

function toFeedEvent(event: ChangeEvent, atNs: number): FeedEvent {
  switch (event.__typename) {
    case 'EntryChanged': {
      const { key, cell } = event.entry;
      const values = visibleVersions(cell).flatMap(({ value }) => valuesIn(value));
      return { kind: 'changed', key, values, seen: cell.context };
    }
    case 'FeedBookmark':
      return { kind: 'bookmark' };
    case 'FeedGap':
      return { kind: 'gap', reason: event.reason, atNs };
  }
}

/** Formats an event for the trace. */
function formatEvent(event: ChangeEvent): string {
  const shown = toFeedEvent(event, 0);
  switch (shown.kind) {
    case 'changed': {
      const seen = [...shown.seen].map(
        ([actor, counter]) => `${actor.slice(0, 4)}${String(counter).slice(-8)}`,
      );
      return `${shown.key} = ${shown.values.join(', ')}, having seen ${seen.join(' ')}`;
    }
    case 'bookmark':
      return 'bookmark';
    case 'gap':
      return `gap: ${shown.reason}`;
  }
}
