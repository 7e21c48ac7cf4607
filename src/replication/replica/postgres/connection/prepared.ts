import pg from 'pg';
import { encodeParameters } from './parameters.ts';
import type { Statement } from '../statements/statements.ts';

export type Row = readonly unknown[];

/** Called with each row as it arrives. It may change the row. */
export type OnRow = (row: unknown[]) => void;

type Parser = (text: string) => unknown;
type Callback = (error: Error | undefined, rows: readonly Row[]) => void;

const parserOf = pg.types.getTypeParser as (oid: number) => Parser;

/**
 * The prepared statements of one session. Postgres parses and plans each once. Column types are cached too, whereas
 * `pg` would describe the statement on every run.
 */
export class PreparedStatements {
  readonly #client: pg.Client;
  readonly #described = new Map<string, { text: string; columns: readonly Parser[] }>();

  constructor(client: pg.Client) {
    this.#client = client;
  }

  async run(
    statement: Statement,
    parameters: readonly unknown[],
    onRow?: OnRow,
  ): Promise<readonly Row[]> {
    const { name, text } = statement;
    const values = encodeParameters(statement, parameters);
    const described = this.#described.get(name);
    if (described?.text === text)
      return new Promise((resolve, reject) => {
        const callback: Callback = (error, rows) => (error ? reject(error) : resolve(rows));
        this.#client.query(
          new PreparedExecution({ statement: name, values }, described.columns, callback, onRow),
        );
      });
    const { rows, fields } = await new Promise<pg.QueryResult<unknown[]>>((resolve, reject) => {
      const config = { ...statement, rowMode: 'array', values };
      const query = new pg.Query<unknown[]>(config, (error, result) =>
        error ? reject(error) : resolve(result),
      );
      this.#client.query(onRow ? query.on('row', onRow) : query);
    });
    const columns = fields.map(({ dataTypeID }) => parserOf(dataTypeID));
    this.#described.set(name, { text, columns });
    return rows;
  }
}

/** Runs a prepared statement with only Bind, Execute and Sync. `pg` calls the handlers, as it does for `pg-cursor`. */
class PreparedExecution implements pg.Submittable {
  /** Public because `pg` wraps it when `query_timeout` is set. */
  callback: Callback;
  readonly #bound: pg.BindConfig;
  readonly #columns: readonly Parser[];
  readonly #onRow: OnRow | undefined;
  readonly #rows: Row[] = [];

  constructor(bound: pg.BindConfig, columns: readonly Parser[], callback: Callback, onRow?: OnRow) {
    this.#onRow = onRow;
    this.#bound = bound;
    this.#columns = columns;
    this.callback = callback;
  }

  submit(connection: pg.Connection): void {
    connection.stream.cork();
    connection.bind(this.#bound, true);
    connection.execute(null, true);
    connection.sync();
    connection.stream.uncork();
  }

  handleDataRow({ fields }: { fields: readonly (string | null)[] }): void {
    const row = fields.map((text, index) => (text === null ? null : this.#columns[index]?.(text)));
    this.#onRow?.(row);
    this.#rows.push(row);
  }

  handleCommandComplete(): void {
    // Too early to resolve: the commit happens at Sync and can still fail.
  }

  handleReadyForQuery(): void {
    this.callback(undefined, this.#rows);
  }

  handleError(error: Error): void {
    this.callback(error, []);
  }
}
