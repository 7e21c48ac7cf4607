import { checkBank, type Account, type Transfer } from './bank.ts';
import type { Interval, Outcome } from './history.ts';
import { checkUniqueNames, type NameWrite, type Roster } from './unique-names.ts';

/** The values that a restore of one backup has, and when that backup ran. */
export interface Restored extends Interval {
  readonly name: string;
  readonly values: Readonly<Record<string, unknown>>;
}

/** A write of one key has no record, so a backup includes it if it was in flight, even if it fails in the end. */
function asBackedUp<Write extends Outcome>(write: Write, keys: object, backup: Interval): Write {
  const wasInFlight = Object.keys(keys).length === 1 && write.end > backup.start;
  return wasInFlight && write.status === 'aborted'
    ? { ...write, status: 'unknown', end: Infinity }
    : write;
}

/** Checks a restore as a snapshot that was taken while the backup ran. */
export function checkRestoredBank(all: readonly Transfer[], backup: Restored): readonly string[] {
  const entries = Object.entries(backup.values).map(([key, value]) => [key, value ?? {}]);
  const accounts = Object.fromEntries(entries) as Record<string, Account>;
  const transfers = all.map((transfer) => asBackedUp(transfer, transfer.amounts, backup));
  return checkBank({ transfers, audits: [{ ...backup, accounts }] });
}

/** Checks that names are unique, that each key has a state from the time of the backup, and that writes are whole. */
export function checkRestoredNames(all: readonly NameWrite[], backup: Restored): readonly string[] {
  const roster = backup.values as Roster;
  const writes = all.map((write) => asBackedUp(write, write.names, backup));
  const shown = writes.filter(({ id }) => Object.values(roster).some((user) => user?.write === id));
  const isPossible = (key: string): boolean => {
    const toKey = writes.filter(({ names, status }) => key in names && status !== 'aborted');
    const required = toKey.filter((write) => write.end < backup.start || shown.includes(write));
    const current = toKey.filter(
      ({ start, end }) => start < backup.end && !required.some((next) => end < next.start),
    );
    const user = roster[key];
    if (user) return current.some(({ id }) => id === user.write);
    return required.length === 0 || current.some(({ names, expiry }) => !names[key] || expiry);
  };
  return [
    ...checkUniqueNames({ writes, rosters: [roster] }).map((text) => `${text} in ${backup.name}`),
    ...Object.keys(roster)
      .filter((key) => !isPossible(key))
      .map((key) => `wrong state: ${backup.name} has ${JSON.stringify(roster[key])} in ${key}`),
  ];
}
