import { hash } from 'node:crypto';
import type { IndexDefinition } from '../../../replication/indexing/definition.ts';
import { keyspaceDefaults, type Keyspace } from '../../../data/metadata/keyspaces/keyspace.ts';
import { heldTerms } from '../../../data/service/unique/held-terms.ts';
import { checkIndexes } from './backup-indexes.ts';
import { fromCellRecord, type BackupRecord } from './records.ts';

/** A unique index whose values are repeated in a backup, or could not all be compared. */
export interface UniqueFinding {
  readonly tenant: string;
  readonly name: string;
  readonly index: string;
  /** The number of keys that repeat the value of an earlier key. */
  duplicates: number;
  /** The first of those keys. */
  readonly keys: string[];
  /** The number of values that did not fit in memory. They were compared with those that did, but not with each other. */
  unchecked: number;
}

/** Takes about 100 MB. */
const defaultMaxValues = 2_000_000;
const maxExamples = 3;

/** Finds repeated values of unique indexes. It keeps 96-bit hashes of the values of one keyspace at a time. */
export class UniqueChecker {
  readonly #findings = new Map<IndexDefinition, UniqueFinding>();
  readonly #seen = new Set<string>();
  readonly #nowMs: number;
  readonly #maxValues: number;
  #constraints: { keyspace: Keyspace; indexes: readonly IndexDefinition[] } | undefined;

  /** Values that have expired by `nowMs` are ignored, as in a restore. */
  constructor(nowMs: number, maxValues = defaultMaxValues) {
    this.#nowMs = nowMs;
    this.#maxValues = maxValues;
  }

  get findings(): readonly UniqueFinding[] {
    return [...this.#findings.values()].filter((found) => found.duplicates + found.unchecked > 0);
  }

  add(record: BackupRecord): void {
    if ('keyspace' in record) this.#start(record);
    if (!('key' in record) || !this.#constraints?.indexes.length) return;
    const { terms } = heldTerms(this.#constraints, fromCellRecord(record).cell, this.#nowMs);
    for (const { index, term, expiresAtMs } of terms.values()) {
      const finding = this.#findings.get(index);
      if (!finding || expiresAtMs <= this.#nowMs) continue;
      const digest = hash('sha256', term, 'buffer').toString('latin1', 0, 12);
      if (this.#seen.has(digest)) {
        finding.duplicates += 1;
        if (finding.keys.length < maxExamples) finding.keys.push(record.key);
      } else if (this.#seen.size < this.#maxValues) this.#seen.add(digest);
      else finding.unchecked += 1;
    }
  }

  #start(record: Extract<BackupRecord, { keyspace: unknown }>): void {
    checkIndexes(record);
    const { tenant, name, settings, indexes: all = [] } = record.keyspace;
    const indexes = all
      .filter(({ unique }) => unique)
      .map((index, id) => ({ ...index, id: String(id) }));
    for (const index of indexes)
      this.#findings.set(index, {
        tenant,
        name,
        index: index.name,
        duplicates: 0,
        keys: [],
        unchecked: 0,
      });
    const keyspace = { ...keyspaceDefaults, ...settings, tenant, name, storageName: name };
    this.#constraints = { keyspace, indexes };
    this.#seen.clear();
  }
}
