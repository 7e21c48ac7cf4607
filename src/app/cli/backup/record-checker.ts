import { z } from 'zod';
import { decodeCell } from '../../../replication/causality/cell-codec.ts';
import { covers } from '../../../replication/causality/version-vector.ts';
import { tokenOf } from '../../../replication/placement/token.ts';
import { plural } from '../../../base/runtime/plural.ts';
import { Checksums, format, type BackupRecord } from './records.ts';

/** A backup that cannot be restored. The message names the file and the cause. */
export class InvalidBackup extends Error {}

const count = z.int().min(0);
const record = z.object({ generation: z.int() });
const tenant = record.extend({
  quota: z.object({}),
  identityProviders: z.array(z.unknown()).optional(),
});
const coverage = z.object({
  unavailable: z.array(z.string()),
  partitions: count,
  incompletePartitions: count,
});
const moment = z.union([z.object({ at: z.string() }), z.object({ reason: z.string() })]);
const settings = z.object({ conflicts: z.string(), replicationFactor: z.int() });
const cell = z.object({
  siblings: z.string(),
  context: z.string(),
  outcomes: z.string().optional(),
});

const schema = z.object({
  tenant: z.string(),
  version: z.int().min(1),
  sdl: z.string(),
  compiled: z.object({ models: z.array(z.object({ name: z.string() })), typeDefs: z.string() }),
});

const headerSchema = z.object({ backup: z.object({ format: z.int(), begunAt: z.string() }) });
const recordSchema = z.union([
  z.strictObject({ key: z.string().min(1), cell }),
  z.strictObject({ tenant: z.object({ name: z.string(), record: tenant }) }),
  z.strictObject({ apiKey: z.object({ prefix: z.string(), record }) }),
  z.strictObject({ schema }),
  z.strictObject({ keyspace: z.object({ tenant: z.string(), name: z.string(), settings }) }),
  z.strictObject({ keyspaceEnd: z.object({ cells: count, coverage }), sha256: z.string() }),
  z.strictObject({
    end: z.object({ cells: count, endedAt: z.string(), moment: moment.optional() }),
    sha256: z.string().optional(),
  }),
]);

interface OpenKeyspace {
  readonly name: string;
  cells: number;
  lastKey?: string;
  lastToken: number;
}

/**
 * Parses the lines of a backup in order and throws `InvalidBackup` at the first corrupt one. In a file without
 * checksums, it checks only the structure, key order and total count.
 */
export class RecordChecker {
  readonly #file: string;
  readonly #checksums = new Checksums();
  #lines = 0;
  #cells = 0;
  #hasChecksums = false;
  #hasEnded = false;
  #keyspace: OpenKeyspace | undefined;

  constructor(file: string) {
    this.#file = file;
  }

  get hasStarted(): boolean {
    return this.#lines > 0;
  }

  parse(line: string): BackupRecord {
    this.#lines += 1;
    if (this.#hasEnded) throw this.#corruptionError('more data follows the end of the backup');
    const parsed = this.#lines === 1 ? this.#parseHeader(line) : this.#parseRecord(line);
    if ('keyspaceEnd' in parsed) this.#endKeyspace(parsed);
    else if ('end' in parsed) this.#end(parsed);
    else this.#checksums.add(parsed, line);
    if ('key' in parsed) this.#checkCell(parsed);
    if ('keyspace' in parsed) this.#startKeyspace(parsed);
    return parsed;
  }

  finish(): void {
    if (!this.hasStarted)
      throw new InvalidBackup(`${this.#file} cannot be read as a backup: it is empty.`);
    if (!this.#hasEnded) throw new InvalidBackup(`${this.#file} is truncated.`);
  }

  #parseHeader(line: string): BackupRecord {
    const header = tryParseJson(line);
    if (!headerSchema.safeParse(header).success)
      throw new InvalidBackup(`${this.#file} is not a Quorate backup: it has no backup header.`);
    const parsed = header as Extract<BackupRecord, { backup: unknown }>;
    if (parsed.backup.format > format)
      throw new InvalidBackup(
        `${this.#file} was written by a newer version of Quorate (format ${parsed.backup.format}; this version reads up to ${format}). Upgrade to read it.`,
      );
    this.#hasChecksums = parsed.backup.checksum !== undefined;
    return parsed;
  }

  #parseRecord(line: string): BackupRecord {
    const parsed = tryParseJson(line);
    if (!recordSchema.safeParse(parsed).success)
      throw this.#corruptionError('the line is not a valid record');
    return parsed as BackupRecord;
  }

  #startKeyspace({
    keyspace: { tenant, name },
  }: Extract<BackupRecord, { keyspace: unknown }>): void {
    this.#requireKeyspaceEnded();
    this.#keyspace = { name: `${tenant}/${name}`, cells: 0, lastToken: -Infinity };
  }

  #checkCell(parsed: Extract<BackupRecord, { key: string }>): void {
    const keyspace = this.#keyspace;
    if (!keyspace) throw this.#corruptionError('found a key outside any keyspace');
    const token = tokenOf(parsed.key);
    if (token < keyspace.lastToken || parsed.key === keyspace.lastKey)
      throw this.#corruptionError(
        `the keys of keyspace ${keyspace.name} are repeated or out of order`,
      );
    if (!isValidCell(parsed))
      throw this.#corruptionError(
        `key ${JSON.stringify(parsed.key)} of ${keyspace.name} cannot be decoded`,
      );
    keyspace.lastKey = parsed.key;
    keyspace.lastToken = token;
    keyspace.cells += 1;
    this.#cells += 1;
  }

  #endKeyspace(parsed: Extract<BackupRecord, { keyspaceEnd: unknown }>): void {
    const keyspace = this.#keyspace;
    if (!keyspace) throw this.#corruptionError('found the end of a keyspace without its start');
    const { name, cells } = keyspace;
    if (cells !== parsed.keyspaceEnd.cells)
      throw this.#corruptionError(
        `keyspace ${name} has ${plural(cells, 'key')}, expected ${parsed.keyspaceEnd.cells}`,
      );
    if (this.#checksums.close(parsed) !== parsed.sha256)
      throw this.#corruptionError(`the checksum of keyspace ${name} does not match`);
    this.#hasChecksums = true;
    this.#keyspace = undefined;
  }

  #end(parsed: Extract<BackupRecord, { end: unknown }>): void {
    this.#requireKeyspaceEnded();
    if (this.#cells !== parsed.end.cells)
      throw this.#corruptionError(
        `the file has ${plural(this.#cells, 'key')}, expected ${parsed.end.cells}`,
      );
    const isChecked = this.#hasChecksums || parsed.sha256 !== undefined;
    if (isChecked && this.#checksums.close(parsed) !== parsed.sha256)
      throw this.#corruptionError(
        'the checksum of the header, tenants and list of keyspaces does not match',
      );
    this.#hasEnded = true;
  }

  #requireKeyspaceEnded(): void {
    if (this.#hasChecksums && this.#keyspace)
      throw this.#corruptionError(`the checksum of keyspace ${this.#keyspace.name} is missing`);
  }

  #corruptionError(reason: string): InvalidBackup {
    return new InvalidBackup(`${this.#file} is damaged at line ${this.#lines}: ${reason}.`);
  }
}

function tryParseJson(line: string): unknown {
  try {
    return JSON.parse(line);
  } catch {
    return undefined;
  }
}

function isValidCell({ cell: text }: Extract<BackupRecord, { key: string }>): boolean {
  try {
    const { siblings, context } = decodeCell(text);
    return (
      context.size > 0 &&
      siblings.every(
        ({ dot, value }) =>
          covers(context, dot) && (value === null || tryParseJson(value) !== undefined),
      )
    );
  } catch {
    return false;
  }
}
