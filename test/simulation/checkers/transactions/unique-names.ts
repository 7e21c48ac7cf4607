import { formatOutcome, type Outcome } from './history.ts';

/** The value of a key. `write` identifies the request that wrote it. */
export interface User {
  readonly name: string;
  readonly write: number;
}

export interface NameWrite extends Outcome {
  readonly id: number;
  /** The new name of each key. Undefined deletes the key. */
  readonly names: Readonly<Record<string, string | undefined>>;
  /** Whether the write gives its keys a short TTL, or keeps their expiry. Default: they never expire. */
  readonly expiry?: 'set' | 'kept' | undefined;
  /** The details of a UNIQUE_VIOLATION error, and when it arrived. */
  readonly violation?: { readonly key: string; readonly existingKey: string; readonly at: number };
}

/** A snapshot of all keys. */
export type Roster = Readonly<Record<string, User | undefined>>;

export interface NameHistory {
  readonly writes: readonly NameWrite[];
  readonly rosters: readonly Roster[];
}

/** Checks that no two keys share a name, that a refused write leaves no trace, and that only a held name is refused. */
export function checkUniqueNames({ writes, rosters }: NameHistory): readonly string[] {
  return [
    ...rosters.flatMap((roster) => findDuplicates(roster, writes)),
    ...rosters.flatMap((roster) => findAborted(roster, writes)),
    ...writes.flatMap((write) => checkRefusal(write, writes)),
  ];
}

function findDuplicates(users: Roster, writes: readonly NameWrite[]): readonly string[] {
  const isLasting = (key: string): boolean =>
    !writes.find(({ id }) => id === users[key]?.write)?.expiry;
  const keys = Object.keys(users).filter((key) => users[key]);
  return [...Map.groupBy(keys, (key) => users[key]!.name)]
    .filter(([, holders]) => holders.length > 1)
    .map(([name, holders]) => {
      const kind = holders.filter(isLasting).length > 1 ? 'lasting duplicate' : 'duplicate';
      return `${kind} name: ${holders.join(' and ')} are both named ${name}`;
    });
}

function findAborted(users: Roster, writes: readonly NameWrite[]): readonly string[] {
  return Object.entries(users).flatMap(([key, user]) => {
    const write = writes.find(({ id }) => id === user?.write);
    if (write?.status !== 'aborted') return [];
    return [`aborted read: ${key} shows write ${write.id}, ${formatOutcome(write)}`];
  });
}

/** The other key must have been able to hold the name at some time during the refused request. */
function checkRefusal(refused: NameWrite, writes: readonly NameWrite[]): readonly string[] {
  if (!refused.violation) return [];
  const { key, existingKey, at } = refused.violation;
  const name = refused.names[key];
  const toHolder = writes.filter(
    ({ names, status }) => existingKey in names && status !== 'aborted',
  );
  const isReplaced = (write: NameWrite): boolean =>
    toHolder.some((next) => write.end < next.start && next.end < refused.start);
  // The key `late` is written long after the last TTL has run out.
  const hasExpired = ({ expiry }: NameWrite): boolean => expiry === 'set' && key === 'late';
  const mayHold = toHolder.some(
    (write) =>
      write.names[existingKey] === name &&
      write.start < at &&
      !isReplaced(write) &&
      !hasExpired(write),
  );
  if (mayHold && key !== existingKey) return [];
  return [
    `false violation: write ${refused.id} was refused because ${existingKey} is named ${name}`,
  ];
}
