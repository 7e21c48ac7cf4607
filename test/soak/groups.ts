import type { LevelName } from '../../src/data/metadata/levels.ts';

/** A keyspace with its own workload and checkers. */
export interface Group {
  readonly keyspace: string;
  readonly level: LevelName;
  /** Input for `createKeyspace`. */
  readonly settings: Readonly<Record<string, string>>;
  readonly keys: number;
  /** Number of independent key sets ("rooms"). Tokens stay within a room, which keeps causal pasts small. */
  readonly rooms: number;
  /** Relative share of all operations. */
  readonly weight: number;
  /** Whether clients send session tokens. */
  readonly session?: boolean;
  /** Whether writes omit the context. */
  readonly blind?: boolean;
  /** Whether some clients retry unknown outcomes with an idempotency key. */
  readonly retried?: boolean;
  /** Whether the keyspace has a plain replication factor even in a cluster with regions. */
  readonly ignoresRegions?: true;
}

export const groups = {
  locks: {
    keyspace: 'locks',
    level: 'LINEARIZABLE',
    settings: { minimumWriteLevel: 'LINEARIZABLE', defaultWriteLevel: 'LINEARIZABLE' },
    keys: 20,
    rooms: 1,
    weight: 20,
    blind: true,
    retried: true,
  },
  accounts: {
    keyspace: 'accounts',
    level: 'LINEARIZABLE',
    settings: { replication: 'LEADER' },
    keys: 20,
    rooms: 1,
    weight: 20,
    blind: true,
    retried: true,
  },
  orders: {
    keyspace: 'orders',
    level: 'QUORUM',
    settings: {},
    keys: 20,
    rooms: 1,
    weight: 18,
    ignoresRegions: true,
    retried: true,
  },
  own: {
    keyspace: 'own',
    level: 'READ_YOUR_WRITES',
    settings: {},
    keys: 10,
    rooms: 5,
    weight: 10,
    session: true,
  },
  feeds: {
    keyspace: 'feeds',
    level: 'SESSION',
    settings: {},
    keys: 12,
    rooms: 4,
    weight: 12,
    session: true,
  },
  threads: {
    keyspace: 'threads',
    level: 'CAUSAL',
    settings: {},
    keys: 12,
    rooms: 4,
    weight: 12,
    session: true,
  },
  carts: {
    keyspace: 'carts',
    level: 'ONE',
    settings: {},
    keys: 10,
    rooms: 1,
    weight: 10,
    retried: true,
  },
  profiles: {
    keyspace: 'profiles',
    level: 'QUORUM',
    settings: { conflicts: 'LAST_WRITE_WINS' },
    keys: 8,
    rooms: 1,
    weight: 8,
    blind: true,
    retried: true,
  },
  mixed: {
    keyspace: 'mixed',
    level: 'QUORUM',
    settings: {},
    keys: 8,
    rooms: 1,
    weight: 10,
    retried: true,
  },
} as const satisfies Record<string, Group>;

export type GroupName = keyof typeof groups;
export const groupNames = Object.keys(groups) as readonly GroupName[];

/** Returns a group's keys by room. Every round uses new keys. */
export function roomsOf(group: Group, round: number): readonly (readonly string[])[] {
  const size = group.keys / group.rooms;
  const prefix = round === 1 ? '' : `round-${round}-`;
  return Array.from({ length: group.rooms }, (_, room) =>
    Array.from({ length: size }, (_key, at) => `${prefix}k${room * size + at + 1}`),
  );
}

/** Returns a key's name in the history. */
export function historyKey(keyspace: string, key: string): string {
  return `${keyspace}/${key}`;
}
