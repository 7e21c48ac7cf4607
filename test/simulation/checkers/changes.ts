import type { VersionVector } from '../../../src/replication/causality/version-vector.ts';
import type { Operation } from '../history.ts';
import { byKey, nameOf, reflects } from './versions.ts';

/** An event received by a subscriber. */
export type FeedEvent =
  | {
      readonly kind: 'changed';
      readonly key: string;
      readonly values: readonly number[];
      readonly seen: VersionVector;
    }
  | { readonly kind: 'bookmark' }
  | {
      readonly kind: 'gap';
      readonly reason: string;
      /** Time of receipt. Every later write must be delivered. */
      readonly atNs: number;
    };

/** One connection of a subscriber and the events it received. */
export interface Connection {
  /** Arrival time of the first bookmark, if any. */
  liveNs?: number;
  readonly events: FeedEvent[];
}

export interface Subscriber {
  readonly name: string;
  readonly connections: Connection[];
}

/**
 * Checks the change feed: every event matches a write of this tenant, no key regresses (even after a reconnect), every
 * acknowledged write is delivered, and each key's last event matches its final state.
 *
 * A subscriber reloads after a gap, so only writes after the last gap must be delivered.
 */
export function checkChanges(
  operations: readonly Operation[],
  subscriber: Subscriber,
  final: ReadonlyMap<string, readonly number[]>,
): readonly string[] {
  const { name, connections } = subscriber;
  const all = connections.flatMap((connection) => connection.events);
  const found = [...fromNowhere(operations, name, all), ...findRegressions(name, all)];
  const gapAt = all.findLastIndex(({ kind }) => kind === 'gap');
  const gap = all[gapAt];
  const liveNs = gap?.kind === 'gap' ? gap.atNs : connections[0]?.liveNs;
  if (liveNs === undefined) return found;
  const expected = { name, events: all.slice(gapAt + 1), liveNs };
  return [
    ...found,
    ...findUndelivered(operations, expected),
    ...findOutdated(operations, expected, final),
  ];
}

function fromNowhere(
  operations: readonly Operation[],
  name: string,
  events: readonly FeedEvent[],
): readonly string[] {
  const keys = byKey(operations);
  return events.flatMap((event) => {
    if (event.kind !== 'changed') return [];
    const written = keys.get(event.key)?.writeOf;
    return event.values
      .filter((value) => (written?.get(value)?.status ?? 'fail') === 'fail')
      .map((value) => `${name} is told of ${value} in ${event.key}, which no client wrote to it`);
  });
}

/** Finds keys that regress. A reconnect may repeat a key's last state, but not an older one. */
function findRegressions(name: string, events: readonly FeedEvent[]): readonly string[] {
  const known = new Map<string, VersionVector>();
  return events.flatMap((event) => {
    if (event.kind === 'gap') known.clear();
    if (event.kind !== 'changed') return [];
    const before = known.get(event.key);
    known.set(event.key, event.seen);
    const isOlder = before !== undefined && isBefore(event.seen, before);
    return isOlder
      ? [`${name} is told of ${event.key} = ${event.values.join(', ')} after a later state of it`]
      : [];
  });
}

/** Finds undelivered writes. A replaced write counts as delivered with its replacement. */
function findUndelivered(
  operations: readonly Operation[],
  args: ExpectedEvents,
): readonly string[] {
  return [...byKey(operations)].flatMap(([key, versions]) => {
    const delivered = args.events.flatMap((event) =>
      event.kind === 'changed' && event.key === key ? event.values : [],
    );
    const shown = { shown: new Set(delivered), endNs: Infinity };
    return [...versions.writeOf]
      .filter(([, { status, start }]) => status === 'ok' && start > args.liveNs)
      .filter(([value]) => !reflects(versions, value, shown))
      .map(([, write]) => `${args.name} is never told of ${nameOf(write)}`);
  });
}

interface ExpectedEvents {
  readonly name: string;
  readonly events: readonly FeedEvent[];
  readonly liveNs: number;
}

function findOutdated(
  operations: readonly Operation[],
  { name, events, liveNs }: ExpectedEvents,
  final: ReadonlyMap<string, readonly number[]>,
): readonly string[] {
  const last = new Map<string, readonly number[]>();
  for (const event of events) if (event.kind === 'changed') last.set(event.key, event.values);
  // A failed or uncertain write must be delivered if it took effect.
  const written = operations.filter(
    ({ op, start, status, key, value }) =>
      op !== 'read' &&
      start > liveNs &&
      (status === 'ok' || final.get(key)?.includes(Number(value ?? 0)) === true),
  );
  const keys = new Set([...written.map(({ key }) => key), ...last.keys()]);
  return [...keys].flatMap((key) => {
    const [delivered, holds] = [sorted(last.get(key) ?? []), sorted(final.get(key) ?? [])];
    if (delivered === holds) return [];
    return [`the last event of ${key} for ${name} is "${delivered}", and it holds "${holds}"`];
  });
}

function sorted(values: readonly number[]): string {
  return [...values].sort((a, b) => a - b).join(', ');
}

/** Returns whether `b` strictly dominates `a`. */
function isBefore(a: VersionVector, b: VersionVector): boolean {
  const within = [...a].every(([actor, counter]) => (b.get(actor) ?? 0) >= counter);
  return within && [...b].some(([actor, counter]) => (a.get(actor) ?? 0) < counter);
}
