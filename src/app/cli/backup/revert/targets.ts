/** Describes and reads the live keyspaces that a revert involves. */
import { RawJson } from '../../../../base/json/raw.ts';
import type { Cascade, RecordShape } from '../../../../data/models/model.ts';
import type { Clock } from '../../../../base/runtime/clock.ts';
import { levels, type LevelName } from '../../../../data/metadata/levels.ts';
import { RejectedError } from '../../client/graphql-client.ts';
import type { DataClient } from '../../data/data-client.ts';
import { findDeleted, parentIdOf } from '../../transfer/import/deleted-parents.ts';
import { resolveDestination, type Destination } from '../../transfer/import/destination.ts';
import { fetchShape } from '../../transfer/model-shape.ts';
import { readKeys, type StoredKey } from '../../transfer/stored-keys.ts';
import { retryTransient } from '../../transfer/transient-errors.ts';
import { inBatches } from './spooled-list.ts';

export interface KeyRef {
  readonly keyspace: string;
  readonly key: string;
}

/** A keyspace's name cannot contain a slash, so the result is unambiguous. */
export function idOf({ keyspace, key }: KeyRef): string {
  return `${keyspace}/${key}`;
}

/** Returns the records whose deletion would make `onDelete` change a record with this value. */
export function parentsOf(
  shape: RecordShape | undefined,
  json: string,
): readonly (KeyRef & { readonly cascade: Cascade })[] {
  if (!shape) return [];
  return (shape.cascades ?? []).flatMap((cascade) => {
    const key = parentIdOf(shape, cascade, json);
    return key === undefined ? [] : { keyspace: cascade.parent, key, cascade };
  });
}

/** A keyspace whose `client` writes at QUORUM or above, and whose `mode` is conditional wherever it can be. */
export interface Target extends Destination {
  /** The level of ranges and index queries. They do not support LINEARIZABLE. */
  readonly listLevel: LevelName;
  readonly uniqueIndexes: readonly IndexData[];
}

interface IndexData {
  readonly name: string;
  readonly fields: readonly string[];
  readonly unique: boolean;
  readonly state: string;
}

interface KeyspaceData {
  readonly minimumReadLevel: LevelName;
  readonly minimumWriteLevel: LevelName;
  readonly indexes: readonly IndexData[];
}

interface KeyPage {
  readonly nodes: readonly { readonly key: string }[];
  readonly pageInfo: { readonly hasNextPage: boolean; readonly endCursor: string | null };
}

const keyspaceQuery = `query ($name: String!) { keyspace(name: $name) {
  minimumReadLevel minimumWriteLevel indexes { name fields unique state } } }`;
const pageFields = 'nodes { key } pageInfo { hasNextPage endCursor }';
const rangeQuery = `query ($keyspace: String!, $prefix: String, $after: Cursor, $consistency: ConsistencyLevel) {
  page: range(keyspace: $keyspace, prefix: $prefix, first: 500, after: $after, consistency: $consistency) { ${pageFields} } }`;
const findQuery = `query ($keyspace: String!, $index: String!, $equal: [JSON], $after: Cursor, $consistency: ConsistencyLevel) {
  page: find(keyspace: $keyspace, index: $index, equal: $equal, first: 100, after: $after, consistency: $consistency) { ${pageFields} } }`;

const maxKeysPerRead = 500;

export class Targets {
  readonly #client: DataClient;
  readonly #clock: Clock;
  readonly #targets = new Map<string, Promise<Target>>();
  /** The relations with `onDelete` that the credential can see. `child` is a keyspace. */
  readonly links: readonly (Cascade & { readonly child: string })[];

  constructor(client: DataClient, clock: Clock, shapes: readonly RecordShape[]) {
    this.#client = client;
    this.#clock = clock;
    this.links = shapes.flatMap(({ name, cascades = [] }) =>
      cascades.map((cascade) => ({ ...cascade, child: name })),
    );
  }

  /** `name` is a keyspace, or any name of a model. */
  get(name: string): Promise<Target> {
    const target = this.#targets.get(name) ?? retryTransient(this.#clock, () => this.#load(name));
    this.#targets.set(name, target);
    return target;
  }

  async #load(name: string): Promise<Target> {
    const keyspace = (await fetchShape(this.#client, name))?.name ?? name;
    const { keyspace: settings } = await this.#client.request<{ keyspace: KeyspaceData | null }>(
      keyspaceQuery,
      { name: keyspace },
    );
    if (!settings)
      throw new Error(
        `Keyspace "${name}" does not exist. If it was dropped, restore it without --revert, which also brings back its settings, rules and indexes. (KEYSPACE_NOT_FOUND)`,
      );
    const consistency = atLeastQuorum(settings.minimumWriteLevel);
    const client = { ...this.#client, commonVariables: () => ({ consistency }) };
    const destination = await resolveDestination(client, name);
    const listLevel = atLeastQuorum(settings.minimumReadLevel);
    const uniqueIndexes = settings.indexes.filter(
      ({ unique, state }) => unique && state === 'READY',
    );
    const target = { ...destination, listLevel, uniqueIndexes };
    return target.mode === 'last-write-wins'
      ? { ...target, readLevel: listLevel }
      : { ...target, readLevel: 'LINEARIZABLE', mode: 'compare-and-set' };
  }

  /** Returns the keys' states in order. A batch whose response is too large is read in halves. */
  async read(target: Target, keys: readonly string[]): Promise<readonly StoredKey[]> {
    try {
      return await retryTransient(this.#clock, () => readKeys(keys, target));
    } catch (error) {
      const isBadInput = error instanceof RejectedError && error.code === 'BAD_USER_INPUT';
      if (!isBadInput || keys.length === 1) throw error;
      const half = Math.ceil(keys.length / 2);
      const first = await this.read(target, keys.slice(0, half));
      return [...first, ...(await this.read(target, keys.slice(half)))];
    }
  }

  /** Returns the IDs of the keys that have a tombstone. */
  async findDeleted(refs: readonly KeyRef[]): Promise<ReadonlySet<string>> {
    const ids = new Set<string>();
    for (const [keyspace, group] of Map.groupBy(refs, (ref) => ref.keyspace)) {
      const { listLevel: consistency } = await this.get(keyspace);
      const client = { ...this.#client, commonVariables: () => ({ consistency }) };
      for (const keys of inBatches(new Set(group.map(({ key }) => key)), maxKeysPerRead)) {
        const find = () => findDeleted(keys, { client, keyspace });
        for (const key of await retryTransient(this.#clock, find)) ids.add(idOf({ keyspace, key }));
      }
    }
    return ids;
  }

  /** Yields the live keys with a prefix. */
  keysOf(target: Target, prefix: string | undefined): AsyncIterable<string> {
    return this.#list(target, rangeQuery, { prefix });
  }

  /** Yields the keys whose first indexed values are the given JSON texts. */
  find(target: Target, index: string, values: readonly string[]): AsyncIterable<string> {
    return this.#list(target, findQuery, { index, equal: values.map((json) => new RawJson(json)) });
  }

  /** Yields the records that `onDelete` would change if the parent were deleted now. */
  async *childrenOf({ keyspace, key }: KeyRef): AsyncGenerator<KeyRef, void, void> {
    for (const { child, index } of this.links.filter(({ parent }) => parent === keyspace)) {
      const found = this.find(await this.get(child), index, [JSON.stringify(key)]);
      for await (const childKey of found) yield { keyspace: child, key: childKey };
    }
  }

  async *#list(target: Target, query: string, args: object): AsyncGenerator<string, void, void> {
    const { keyspace, listLevel: consistency } = target;
    for (let after: string | null = null; ;) {
      const variables: Record<string, unknown> = { ...args, keyspace, consistency, after };
      const { page } = await retryTransient(this.#clock, () =>
        this.#client.request<{ page: KeyPage }>(query, variables),
      );
      for (const { key } of page.nodes) yield key;
      if (!page.pageInfo.hasNextPage) return;
      after = page.pageInfo.endCursor;
    }
  }
}

function atLeastQuorum(minimum: LevelName): LevelName {
  return levels[minimum].strength > levels.QUORUM.strength ? minimum : 'QUORUM';
}
