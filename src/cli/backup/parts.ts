import { createHash, type Hash } from 'node:crypto';
import { decodeCell, encodeCell, type CellText } from '../../causality/cell-codec.ts';
import type { KeyspaceSettings } from '../../consistency/keyspaces/keyspace.ts';
import type { ApiKeyRecord, TenantRecord } from '../../tenancy/tenant-record.ts';
import type { Coverage, KeyedCell } from './every-cell.ts';

/** The format that this version writes. It increases only with a change that earlier readers would misread. */
export const format = 1;

/** One line of a backup, as JSON. The lines come in this order. */
export type Part =
  | {
      readonly backup: {
        readonly format: number;
        readonly begunAt: string;
        /** Absent in files of earlier versions, which have no checksums and no `keyspaceEnd`. */
        readonly checksum?: 'sha256';
      };
    }
  | { readonly tenant: { readonly name: string; readonly record: TenantRecord } }
  | { readonly apiKey: { readonly prefix: string; readonly record: ApiKeyRecord } }
  | {
      readonly keyspace: {
        readonly tenant: string;
        readonly name: string;
        readonly settings: KeyspaceSettings;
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
      readonly end: { readonly cells: number; readonly endedAt: string };
      readonly sha256?: string;
    };

export function headOf(begunAt: string): Part {
  return { backup: { format, begunAt, checksum: 'sha256' } };
}

export function partOfCell({ key, cell }: KeyedCell): Part {
  return { key, cell: encodeCell(cell) };
}

export function cellOfPart({ key, cell }: Extract<Part, { key: string }>): KeyedCell {
  return { key, cell: decodeCell(cell) };
}

/**
 * Running checksums over the lines of a backup. A keyspace's checksum covers its lines from `keyspace` to
 * `keyspaceEnd`. The file's checksum covers every line but the cells, which it includes through those checksums.
 */
export class Checksums {
  readonly #file = createHash('sha256');
  #keyspace = createHash('sha256');

  /** Adds a line that carries no checksum. */
  add(part: Part, line: string): void {
    if ('keyspace' in part) this.#keyspace = createHash('sha256');
    this.#keyspace.update(line).update('\n');
    if (!('key' in part)) this.#file.update(line).update('\n');
  }

  /** Adds a `keyspaceEnd` or `end` line and returns the checksum that it must carry. */
  close({
    sha256: _,
    ...part
  }: Extract<Part, { keyspaceEnd: unknown } | { end: unknown }>): string {
    const digest = (hash: Hash): string => hash.copy().update(JSON.stringify(part)).digest('hex');
    if ('end' in part) return digest(this.#file);
    const checksum = digest(this.#keyspace);
    this.#file.update(checksum);
    return checksum;
  }
}
