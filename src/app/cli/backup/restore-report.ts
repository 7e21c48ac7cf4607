import { isDeepStrictEqual } from 'node:util';
import { visibleVersions, type Cell } from '../../../replication/causality/cell.ts';
import { toEntry } from '../../../data/service/entry.ts';
import type { Keyspace, KeyspaceSettings } from '../../../data/metadata/keyspaces/keyspace.ts';
import { printable, truncate } from '../output/printable.ts';
import { regionsText } from './backup-regions.ts';
import { keyCount, keyspaceLabel } from './verify.ts';

/**
 * The effect of a restore on one key.
 *
 * - `written`: the key now matches the backup.
 * - `present`: the key already matched.
 * - `absent`: the key is deleted or expired both in the backup and in the cluster.
 * - `merged`: the backup's version is stored alongside a concurrent one.
 * - `superseded`: a later write or deletion supersedes the backup's version.
 */
export type KeyOutcome = 'written' | 'present' | 'absent' | 'merged' | 'superseded';

/** A cell of the backup, and the state of its key after the join. */
export interface JoinResult {
  readonly key: string;
  readonly backup: Cell;
  readonly stored: Cell;
  /** Whether any replica changed. */
  readonly wrote: boolean;
}

const comparedSeparately = ['rules', 'model', 'modelIndexes', 'cascadesSinceMs', 'regions'];
const maxExamples = 3;

export class RestoreReport {
  readonly counts = { written: 0, present: 0, absent: 0, merged: 0, superseded: 0 };
  /** Whether a keyspace, tenant or API key was created or opened. Gateways cache those records. */
  hasChangedRecords = false;
  /** Whether a unique index stopped a keyspace from being restored, or is violated by the restored data. */
  hasUniqueConflict = false;
  readonly #examples = { merged: [] as string[], superseded: [] as string[] };
  /** Sentences about what was not restored as the backup has it. */
  readonly notes: string[] = [];

  get total(): number {
    return Object.values(this.counts).reduce((sum, count) => sum + count, 0);
  }

  add(keyspace: Keyspace, joined: JoinResult, nowMs: number): void {
    const outcome = classifyOutcome(keyspace, joined, nowMs);
    this.counts[outcome] += 1;
    if ((outcome === 'merged' || outcome === 'superseded') && this.counts[outcome] <= maxExamples)
      this.#examples[outcome].push(
        `${keyspaceLabel(keyspace)}/${printable(truncate(joined.key, 60))}`,
      );
  }

  /** Notes settings that differ from the backup, as in an existing keyspace or a cluster with too few replicas. */
  compareSettings(keyspace: Keyspace, backup: KeyspaceSettings): void {
    const differences = Object.entries(backup).flatMap(([name, expected]) => {
      const actual = keyspace[name as keyof KeyspaceSettings] ?? 'unset';
      // Ranges are split and merged as the data grows.
      if (name === 'splitKeys' || comparedSeparately.includes(name) || actual === expected)
        return [];
      const [now, then] = [actual, expected] as (string | number | boolean)[];
      return `${name} is ${String(now)} (backup: ${String(then)})`;
    });
    const [regionsNow, regionsThen] = [regionsText(keyspace.regions), regionsText(backup.regions)];
    if (regionsNow !== regionsThen)
      differences.push(`regions are ${regionsNow} (backup: ${regionsThen})`);
    if (rulesText(keyspace) !== rulesText(backup))
      differences.push('the current access rules were kept');
    // `isParent` follows from other models, and older backups lack it.
    const [model, saved] = [keyspace, backup].map((one) => ({ ...one.model, isParent: false }));
    if (!isDeepStrictEqual(model, saved)) differences.push('its model is not the same');
    if (differences.length > 0)
      this.notes.push(
        `The settings of ${keyspaceLabel(keyspace)} differ from the backup: ${printable(differences.join(', '))}.`,
      );
  }

  text(): string {
    const { written, present, absent, merged, superseded } = this.counts;
    const examples = (outcome: 'merged' | 'superseded'): string =>
      `${this.#examples[outcome].join(', ')}${this.counts[outcome] > maxExamples ? ', …' : ''}`;
    const lines = [
      `Restored ${keyCount(written)}.`,
      present > 0 && `Already up to date: ${keyCount(present)}.`,
      absent > 0 && `Deleted or expired in the backup: ${keyCount(absent)}.`,
      merged > 0 && `Merged with a concurrent write: ${keyCount(merged)} (${examples('merged')}).`,
      superseded > 0 &&
        `Skipped because of a newer write or deletion: ${keyCount(superseded)} (${examples('superseded')}).`,
      ...this.notes,
      merged + superseded > 0 &&
        'To roll back to the backup, restore with --replace, which discards all later writes to these keyspaces.',
    ];
    return lines.flatMap((line) => (line === false ? [] : `${line}\n`)).join('');
  }
}

function rulesText({ rules = [] }: KeyspaceSettings): string {
  return JSON.stringify(rules, ['keys', 'allow', 'when']);
}

function classifyOutcome(
  keyspace: Keyspace,
  { key, backup, stored, wrote }: JoinResult,
  nowMs: number,
): KeyOutcome {
  const liveVersions = (cell: Cell) => toEntry(keyspace, key, { cell, nowMs }).live;
  const expected = liveVersions(backup);
  const actual = liveVersions(stored);
  const isSame =
    expected.every(({ value }) => actual.some((version) => version.value === value)) &&
    actual.every(({ value }) => expected.some((version) => version.value === value));
  if (isSame && expected.length === 0) return 'absent';
  if (isSame) return wrote ? 'written' : 'present';
  const survivors = new Set(visibleVersions(stored).map(({ writeId }) => writeId));
  return expected.some(({ writeId }) => survivors.has(writeId)) ? 'merged' : 'superseded';
}
