import type { z } from 'zod';
import type { GossipRequest, GossipRow, GossipTable } from '../replica/gossip-table.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import { deadlineIn } from '../../base/runtime/deadline.ts';

export interface GossipDeps {
  readonly clock: Clock;
  /** Unique to this process. */
  readonly gatewayId: string;
  /** One table per replica, in the same order at every gateway. Empty for a gateway without peers. */
  readonly tables: () => readonly GossipTable[];
}

/** A kind of report. Gateways of other versions read its encoding, which must stay compatible. */
export interface Topic<T> {
  /** Older reports are ignored. Must be at least `deadAfterMs`. */
  readonly maxAgeMs: number;
  /** Uses all tables, so that gateways with different replica lists still see each other. */
  readonly usesAllTables?: true;
  encode(value: T): string;
  /** Returns undefined for a malformed report, which is then ignored. */
  decode(text: string): T | undefined;
  /** Orders one gateway's reports when the tables disagree. The highest version wins. */
  versionOf(value: T): number;
}

export interface Exchange<T> {
  /** Replaces this gateway's reports under these keys. A key is a tenant's storage name or starts with "$". */
  readonly publish?: readonly (readonly [key: string, value: T])[];
  /** The keys to read. */
  readonly read?: readonly string[];
}

export interface Report<T> {
  readonly key: string;
  readonly gatewayId: string;
  readonly value: T;
}

export interface PeerView<T> {
  /** Number of other live gateways. */
  readonly peers: number;
  /** The latest report of each live peer under each requested key. */
  readonly reports: readonly Report<T>[];
}

/** A gateway is dead once it has announced its shutdown or has been silent for this long. */
export const deadAfterMs = 7_000;

/** Enough for one table to respond, while keeping traffic low in a large cluster. */
const maxTables = 5;
const minTablesPerRegion = 2;
const callTimeoutMs = 900;
const heartbeatKey = '';
const stoppedMarker = 'stopped';

/**
 * Exchanges best-effort reports between gateways through a table in each replica. One responding table is enough, and
 * the data path never waits for gossip.
 *
 * Every exchange also publishes a heartbeat. Earlier versions wait only 3.5 s for one, so a gateway must exchange more
 * often than that; `GatewayRegistry` does so every two seconds.
 */
export class Gossip {
  readonly #deps: GossipDeps;
  #sequence = 0;
  #hasLeft = false;

  constructor(deps: GossipDeps) {
    this.#deps = deps;
  }

  /** Publishes and reads in one statement per table. Returns undefined if every table fails. */
  async exchange<T>(
    topic: Topic<T>,
    { publish = [], read = [] }: Exchange<T>,
  ): Promise<PeerView<T> | undefined> {
    const tables = topic.usesAllTables ? this.#deps.tables() : selectTables(this.#deps.tables());
    const rows = publish.map(([key, value]) => ({ key, payload: topic.encode(value) }));
    const received = await this.#send(tables, { rows, keys: read, maxAgeMs: topic.maxAgeMs });
    if (!received) return undefined;
    const live = [...groupByGateway(received).values()].filter(isAlive);
    return {
      peers: live.length,
      reports: live.flatMap((peerRows) => latestReports(topic, peerRows)),
    };
  }

  /** Returns the ids of the gateways that died in the last `withinMs` or announced their shutdown. */
  async deadGateways(withinMs: number): Promise<readonly string[]> {
    const request = { rows: [], keys: [], maxAgeMs: deadAfterMs + withinMs };
    const rows = (await this.#send(this.#deps.tables(), request)) ?? [];
    return [...groupByGateway(rows)].flatMap(([id, peerRows]) => (isAlive(peerRows) ? [] : [id]));
  }

  /** Announces this gateway's shutdown, so that its peers need not wait for `deadAfterMs`. */
  async leave(): Promise<void> {
    this.#hasLeft = true;
    await this.#send(this.#deps.tables(), { rows: [], keys: [], maxAgeMs: 0 });
  }

  async #send(
    tables: readonly GossipTable[],
    { rows, keys, maxAgeMs }: Omit<GossipRequest, 'gateway'>,
  ): Promise<readonly GossipRow[] | undefined> {
    if (tables.length === 0) return [];
    const { clock, gatewayId } = this.#deps;
    // Earlier versions use the sequence number to pick the latest heartbeat.
    const heartbeat = [++this.#sequence, ...(this.#hasLeft ? [stoppedMarker] : [])];
    const request = {
      gateway: gatewayId,
      rows: [{ key: heartbeatKey, payload: JSON.stringify(heartbeat) }, ...rows],
      keys: [heartbeatKey, ...keys],
      maxAgeMs,
    };
    const options = deadlineIn(clock, callTimeoutMs);
    const results = await Promise.allSettled(
      tables.map((table) => table.exchange(request, options)),
    );
    const responses = results.filter((result) => result.status === 'fulfilled');
    return responses.length === 0 ? undefined : responses.flatMap(({ value }) => value);
  }
}

/** Creates a topic of JSON objects that are ordered by their timestamp. */
export function jsonTopic<T extends { readonly atMs: number }>(
  schema: z.ZodType<T>,
  options: Pick<Topic<T>, 'maxAgeMs' | 'usesAllTables'>,
): Topic<T> {
  return {
    ...options,
    encode: (value) => JSON.stringify(value),
    decode(text) {
      try {
        return schema.parse(JSON.parse(text));
      } catch {
        return undefined;
      }
    },
    versionOf: ({ atMs }) => atMs,
  };
}

/** Selects some tables in every region too, so that the gateways of a region that is cut off still see each other. */
function selectTables(tables: readonly GossipTable[]): readonly GossipTable[] {
  const regional = [...Map.groupBy(tables, ({ region }) => region).values()].flatMap((group) =>
    group.slice(0, minTablesPerRegion),
  );
  return [...new Set([...tables.slice(0, maxTables), ...regional])];
}

function groupByGateway(rows: readonly GossipRow[]): Map<string, GossipRow[]> {
  return Map.groupBy(rows, ({ gateway }) => gateway);
}

/** A gateway is alive if any table has a recent row from it and it has not announced its shutdown. */
function isAlive(rows: readonly GossipRow[]): boolean {
  return (
    rows.some(({ ageMs }) => ageMs < deadAfterMs) &&
    !rows.some(({ key, payload }) => key === heartbeatKey && payload.includes(stoppedMarker))
  );
}

function latestReports<T>(topic: Topic<T>, rows: readonly GossipRow[]): Report<T>[] {
  const latest = new Map<string, Report<T>>();
  for (const { key, gateway: gatewayId, payload } of rows) {
    const value = key === heartbeatKey ? undefined : topic.decode(payload);
    if (value === undefined) continue;
    const previous = latest.get(key);
    if (!previous || topic.versionOf(value) > topic.versionOf(previous.value))
      latest.set(key, { key, gatewayId, value });
  }
  return [...latest.values()];
}
