import { createHash, type Hash } from 'node:crypto';
import {
  decodeCell,
  encodeCell,
  type CellText,
} from '../../../replication/causality/cell-codec.ts';
import { restrictsClaims } from '../../../base/config/claim-restrictions.ts';
import type { Coverage } from '../../../data/cuts/coverage.ts';
import type { IndexInput } from '../../../data/metadata/indexes/catalog-changes.ts';
import type { KeyspaceSettings } from '../../../data/metadata/keyspaces/keyspace.ts';
import type { PushedSchema } from '../../../data/schemas/pushes/schema-records.ts';
import type { ApiKeyRecord, TenantRecord } from '../../../security/tenancy/tenant-record.ts';
import type { KeyedCell } from './cell-scan.ts';

/** The newest backup format. Increment it only for a change that older readers would misread. */
export const format = 12;

/** The instant that a backup shows, or a clause that says why its keys were read at different times. */
export type Moment =
  | { readonly at: string; readonly pausedMs?: number }
  | { readonly reason: string };

/** One JSON line of a backup. The variants are listed in file order. */
export type BackupRecord =
  | {
      readonly backup: {
        readonly format: number;
        /** The start time. Its name is part of the file format, and cannot change. */
        readonly begunAt: string;
        /** Absent in older backups, which have no checksums and no `keyspaceEnd` records. */
        readonly checksum?: 'sha256';
      };
    }
  | { readonly tenant: { readonly name: string; readonly record: TenantRecord } }
  | { readonly apiKey: { readonly prefix: string; readonly record: ApiKeyRecord } }
  /** `tenant` is a stored name, as in `keyspace`. */
  | { readonly schema: PushedSchema & { readonly tenant: string } }
  | {
      readonly keyspace: {
        readonly tenant: string;
        readonly name: string;
        readonly settings: KeyspaceSettings;
        /** Absent if there are none. Entries are not stored; a restore computes them. */
        readonly indexes?: readonly IndexInput[];
      };
    }
  /** A cell of the preceding keyspace. */
  | { readonly key: string; readonly cell: CellText }
  | {
      readonly keyspaceEnd: { readonly cells: number; readonly coverage: Coverage };
      readonly sha256?: string;
    }
  /** The last line. A file without it is truncated. */
  | {
      readonly end: {
        readonly cells: number;
        readonly endedAt: string;
        /** Absent in older backups. Older releases ignore it. */
        readonly moment?: Moment;
        /** Present if `backup --at` can continue this backup. `readBase` validates it. */
        readonly base?: unknown;
      };
      readonly sha256?: string;
    };

/** The lowest format for each kind of content. Releases that cannot read that format would drop the content. */
const contentFormats = {
  hasStrictContext: 2,
  hasUserFeatures: 2,
  hasIndexes: 3,
  hasUniqueIndexes: 4,
  hasModels: 5,
  hasRegions: 6,
  hasApiKeyNames: 7,
  hasClaimRestrictions: 8,
  hasNewerConditions: 8,
  hasWriteDirectives: 9,
  hasCaseFolding: 10,
  hasModelEvolution: 11,
  hasModelSafeguards: 12,
} as const;

type Content = keyof typeof contentFormats;

/** A backup gets the lowest format that covers its contents, so that it can still be restored after a rollback. */
export function createHeader(
  startedAt: string,
  contents: Partial<Record<Content, boolean>> = {},
): BackupRecord {
  const present = (Object.keys(contentFormats) as Content[]).filter((name) => contents[name]);
  const lowest = Math.max(1, ...present.map((name) => contentFormats[name]));
  return { backup: { format: lowest, begunAt: startedAt, checksum: 'sha256' } };
}

export function isNamedApiKey(record: BackupRecord): boolean {
  return 'apiKey' in record && record.apiKey.record.name !== undefined;
}

export function hasClaimRestrictions(record: BackupRecord): boolean {
  return 'tenant' in record && (record.tenant.record.identityProviders ?? []).some(restrictsClaims);
}

export function toCellRecord({ key, cell }: KeyedCell): BackupRecord {
  return { key, cell: encodeCell(cell) };
}

export function fromCellRecord({ key, cell }: Extract<BackupRecord, { key: string }>): KeyedCell {
  return { key, cell: decodeCell(cell) };
}

/**
 * Running checksums over the lines of a backup. A keyspace's checksum covers its lines from `keyspace` to
 * `keyspaceEnd`. The file's checksum covers the keyspace checksums and every line except the cells.
 */
export class Checksums {
  readonly #file = createHash('sha256');
  #keyspace = createHash('sha256');

  /** Adds a line that carries no checksum. */
  add(record: BackupRecord, line: string): void {
    if ('keyspace' in record) this.#keyspace = createHash('sha256');
    this.#keyspace.update(line).update('\n');
    if (!('key' in record)) this.#file.update(line).update('\n');
  }

  /** Adds a `keyspaceEnd` or `end` line and returns the checksum that it must carry. */
  close({
    sha256: _,
    ...record
  }: Extract<BackupRecord, { keyspaceEnd: unknown } | { end: unknown }>): string {
    const digest = (hash: Hash): string => hash.copy().update(JSON.stringify(record)).digest('hex');
    if ('end' in record) return digest(this.#file);
    const checksum = digest(this.#keyspace);
    this.#file.update(checksum);
    return checksum;
  }
}
