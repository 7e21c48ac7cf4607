import { memberTexts } from '../../../../base/json/source.ts';
import { memberName } from '../../../../data/models/aliases.ts';
import { currentName } from '../../../../data/models/current-names.ts';
import type { Cascade, RecordShape } from '../../../../data/models/model.ts';
import type { Clock } from '../../../../base/runtime/clock.ts';
import { checkKey } from '../../../../data/metadata/keyspaces/key-checks.ts';
import { RejectedError } from '../../client/graphql-client.ts';
import type { DataClient } from '../../data/data-client.ts';
import { FileError } from '../decode.ts';
import { excerpt, type Row } from '../row.ts';
import type { ReadTarget } from '../stored-keys.ts';
import { retryTransient } from '../transient-errors.ts';

const query = `query ($keyspace: String!, $keys: [String!]!, $consistency: ConsistencyLevel, $session: SessionToken) {
  getMany(keyspace: $keyspace, keys: $keys, consistency: $consistency, session: $session) {
    entries { key current { exists updatedAt } } } }`;

interface Response {
  readonly getMany: {
    readonly entries: readonly {
      readonly key: string;
      readonly current: { readonly exists: boolean; readonly updatedAt: string | null };
    }[];
  };
}

/**
 * Finds the rows that `onDelete` would delete or detach soon after they are written.
 *
 * A read shows only that a parent was written and no longer exists. This includes one that has expired or was deleted
 * before the relation had `onDelete`, although a cascade ignores those.
 */
export class DeletedParents {
  readonly #shape: RecordShape;
  readonly #client: DataClient;
  readonly #clock: Clock;
  /** The deleted records that earlier rows create again, if the model is its own parent. */
  readonly #restored = new Set<string>();
  /** Those of them whose writes may be in flight. */
  readonly #restoring = new Set<string>();

  constructor(shape: RecordShape, client: DataClient, clock: Clock) {
    this.#shape = shape;
    this.#client = client;
    this.#clock = clock;
  }

  /** Checks the next batch of rows that will be written, in the order of the file. */
  async check(rows: readonly Row[]): Promise<readonly FileError[]> {
    const problems: FileError[] = [];
    for (const cascade of this.#shape.cascades ?? [])
      problems.push(...(await this.#checkCascade(cascade, rows)));
    return problems;
  }

  /**
   * Takes each row that is written, in order. Returns true if it must wait for all earlier rows, because one of them may
   * still be creating its parent again. That creation would apply the parent's deletion to this row.
   */
  mustWait({ key, versions }: Row): boolean {
    const { name, cascades = [] } = this.#shape;
    const isWaiting = (cascade: Cascade, json: string): boolean =>
      cascade.parent === name && this.#restoring.has(parentIdOf(this.#shape, cascade, json) ?? '');
    const mustWait =
      this.#restoring.size > 0 &&
      cascades.some((cascade) => versions.some((json) => isWaiting(cascade, json)));
    if (mustWait) this.#restoring.clear();
    if (this.#restored.has(key)) this.#restoring.add(key);
    return mustWait;
  }

  async #checkCascade(cascade: Cascade, rows: readonly Row[]): Promise<readonly FileError[]> {
    const { name: model, fields } = this.#shape;
    const field = fields.find((one) => memberName(one) === cascade.field);
    if (!field) return [];
    const parentsOf = ({ versions }: Row): readonly string[] =>
      versions.flatMap((json) => parentIdOf(this.#shape, cascade, json) ?? []);
    const isOwnParent = cascade.parent === model;
    const deleted = await this.#findDeleted(cascade.parent, rows.flatMap(parentsOf));
    const restored = await this.#findDeleted(model, isOwnParent ? rows.map(({ key }) => key) : []);
    const name = currentName(field);
    const effect = cascade.action === 'CASCADE' ? 'delete this record' : 'clear the field';
    return rows.flatMap((row) => {
      if (restored.has(row.key)) this.#restored.add(row.key);
      const id = parentsOf(row).find(
        (one) => deleted.has(one) && !(isOwnParent && this.#restored.has(one)),
      );
      if (id === undefined) return [];
      const problem = `field "${name}" refers to ${cascade.parent} ${excerpt(id)}, which was deleted, so onDelete would ${effect}. Import the parent first, or pass --allow-orphans if it has only expired`;
      return [new FileError(row.line, problem, name)];
    });
  }

  async #findDeleted(keyspace: string, keys: readonly string[]): Promise<ReadonlySet<string>> {
    const find = () => findDeleted(keys, { client: this.#client, keyspace });
    return retryTransient(this.#clock, find).catch((error: unknown) => {
      if (!(error instanceof RejectedError) || error.code !== 'FORBIDDEN') throw error;
      throw new Error(
        `Cannot check for deleted parents in ${keyspace}: ${error.message}\nUse a credential that can read them, or pass --allow-orphans. Nothing was written.`,
        { cause: error },
      );
    });
  }
}

/** Returns those of up to 500 keys that were written and no longer exist. */
export async function findDeleted(
  keys: readonly string[],
  target: ReadTarget,
): Promise<ReadonlySet<string>> {
  const written = await findWritten(keys, target);
  return new Set(written.keys().filter((key) => !written.get(key)));
}

/** Returns those of up to 500 keys that were ever written, and whether each still exists. */
export async function findWritten(
  keys: readonly string[],
  { client, keyspace }: ReadTarget,
): Promise<ReadonlyMap<string, boolean>> {
  if (keys.length === 0) return new Map();
  const variables = { keyspace, keys: [...new Set(keys)], ...client.commonVariables() };
  const { getMany } = await client.request<Response>(query, variables);
  const written = getMany.entries.filter(({ current }) => current.updatedAt);
  return new Map(written.map(({ key, current }) => [key, current.exists]));
}

/** Returns the ID of the parent that a record refers to, if it has one. */
export function parentIdOf(shape: RecordShape, cascade: Cascade, json: string): string | undefined {
  if (!json.startsWith('{')) return undefined;
  const field = shape.fields.find((one) => memberName(one) === cascade.field);
  const text = memberTexts(json).get(cascade.field) ?? field?.defaultValue ?? 'null';
  const id: unknown = JSON.parse(text);
  return isKey(id) ? id : undefined;
}

/** An ID that is not a valid key has no record, and would make the read fail. */
function isKey(id: unknown): id is string {
  if (typeof id !== 'string') return false;
  try {
    checkKey(id);
    return true;
  } catch {
    return false;
  }
}
