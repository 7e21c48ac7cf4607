import { Readable } from 'node:stream';
import { replaceMarked, textOf } from '../../../../base/errors.ts';
import { parseValue } from '../../../../replication/indexing/encoding.ts';
import { uniqueTermsOf } from '../../../../replication/indexing/terms.ts';
import type { CliContext } from '../../context.ts';
import type { IndexData } from '../../indexes/index-client.ts';
import { formatQuantity } from '../../output/progress.ts';
import { FileError } from '../decode.ts';
import { splitIntoBatches } from '../import/batches.ts';
import { checkFile } from '../import/check-file.ts';
import { findWritten } from '../import/deleted-parents.ts';
import type { Destination } from '../import/destination.ts';
import { ProblemsError } from '../import/problems.ts';
import { Spool } from '../import/spool.ts';
import { storeRows } from '../import/store-rows.ts';
import { Notices, type Notify } from '../notices.ts';
import { createRowReader } from '../row-reader.ts';
import { excerpt, type Row } from '../row.ts';
import { retryTransient } from '../transient-errors.ts';
import type { SeedFile, SeedRecord } from './seed-file.ts';

export interface SeedTableOptions {
  readonly file: SeedFile;
  /** The model's name in the schema file. */
  readonly model: string;
  readonly records: readonly SeedRecord[];
  readonly destination: Destination;
  readonly indexes: readonly IndexData[];
  readonly ctx: CliContext;
}

/** Imports the records of one model. The importer reads them as JSON Lines, so a row's line is its record's number. */
export class SeedTable {
  readonly #options: SeedTableOptions;
  #rows: readonly Row[] = [];

  constructor(options: SeedTableOptions) {
    this.#options = options;
  }

  /** Selects the records to write, and returns a message for each problem. Writes nothing. */
  async check(): Promise<readonly string[]> {
    const { records, destination, indexes, ctx } = this.#options;
    const spool = new Spool();
    try {
      const text = Buffer.from(records.map(({ json }) => json).join('\n'));
      const needsIds = destination.shape?.partitionBy === undefined;
      const read = createRowReader({ format: 'json', ...(needsIds && { key: 'id' }) });
      const rows: Row[] = [];
      for await (const row of read(Readable.from([text]), this.#notify, destination.shape))
        rows.push(row);
      this.#rows = await this.#withoutWritten(rows);
      const repeated = findRepeated(rows, indexes).map((error) => this.#describe(error));
      const misfits = await checkFile(Readable.from(this.#rows), {
        destination,
        rejectsDuplicates: false,
        parents: undefined,
        spool,
        clock: ctx.clock,
        notices: new Notices(() => undefined),
        onProgress: () => undefined,
      }).then(
        () => [],
        (error: unknown) => this.#explain(error),
      );
      return [...misfits, ...repeated];
    } catch (error) {
      return this.#explain(error);
    } finally {
      spool.close();
    }
  }

  /** Writes the records that `check` has selected, and returns their number. */
  async store(isStopped: () => boolean): Promise<number> {
    const { destination, ctx } = this.#options;
    const { clock, random } = ctx;
    const { written, error } = await storeRows(
      splitIntoBatches<Row>(Readable.from(this.#rows)),
      { ...destination, clearsExpiry: false, clock, random, notify: this.#notify },
      { isStopped, onProgress: () => undefined },
    );
    if (error) throw new Error(this.#explain(error).join('\n'));
    return written;
  }

  /** Leaves out each record that exists or was deleted, so that a seed never undoes a later change. */
  async #withoutWritten(rows: readonly Row[]): Promise<readonly Row[]> {
    const { destination, ctx } = this.#options;
    const unwritten: Row[] = [];
    for await (const batch of splitIntoBatches<Row>(Readable.from(rows))) {
      const keys = batch.rows.flatMap(({ key, versions }) => (versions.length > 0 ? key : []));
      const written = await retryTransient(ctx.clock, () => findWritten(keys, destination));
      unwritten.push(...batch.rows.filter(({ key }) => !written.has(key)));
    }
    return unwritten;
  }

  readonly #notify: Notify = (_kind, line, markedProblem) =>
    this.#options.ctx.printErr(`${this.#describe({ line, markedProblem })}\n`);

  /** Returns the messages of an error that records have caused, and rethrows any other error. */
  #explain(error: unknown): readonly string[] {
    if (error instanceof FileError) return [this.#describe(error)];
    if (!(error instanceof ProblemsError)) throw error;
    const { listed, unlisted } = error;
    const more = `And ${formatQuantity(unlisted, 'more problem')} in ${this.#options.model}.`;
    return [...listed.map((problem) => this.#describe(problem)), ...(unlisted > 0 ? [more] : [])];
  }

  #describe({ line, markedProblem }: Pick<FileError, 'line' | 'markedProblem'>): string {
    const { file, model, records } = this.#options;
    const { id = '', offset = 0 } = records[line - 1] ?? {};
    // `quorate dev` lacks the options of `quorate import`, and a seed has fields instead of columns.
    const withoutOptions = replaceMarked(markedProblem, 'option', () => '');
    const text = textOf(replaceMarked(withoutOptions, 'name', () => 'field'));
    return file.describe({ offset, message: `${model}${id && ` ${id}`}: ${text}` });
  }
}

/** Finds the rows that repeat an earlier row's ID or unique value. The gateway would notice only while writing. */
function findRepeated(rows: readonly Row[], indexes: readonly IndexData[]): readonly FileError[] {
  const problems: FileError[] = [];
  const ids = new Set<string>();
  const owners = new Map<string, string>();
  const unique = indexes.filter((index) => index.unique);
  for (const { line, key, versions } of rows) {
    const [json] = versions;
    if (json === undefined) continue;
    if (ids.has(key)) problems.push(new FileError(line, 'an earlier record has the same "id"'));
    ids.add(key);
    const value = parseValue(json);
    for (const index of unique)
      for (const term of uniqueTermsOf({ ...index, id: index.name, defaults: [] }, value)) {
        if (typeof term !== 'string') continue;
        const owner = owners.get(term) ?? key;
        owners.set(term, owner);
        if (owner === key) continue;
        const fields = index.fields.map((path) => `"${path.split('/')[1]}"`).join(' and ');
        const problem = `${fields} must be unique, but record ${excerpt(owner)} has the same value`;
        problems.push(new FileError(line, problem));
      }
  }
  return problems;
}
