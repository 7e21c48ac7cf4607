/** Describes and reads the live keyspaces that a revert involves. */
import type { Cascade, RecordShape } from '../../../../data/models/model.ts';
import type { Clock } from '../../../../base/runtime/clock.ts';
import type { LevelName } from '../../../../data/metadata/levels.ts';
import type { DataClient } from '../../data/data-client.ts';
import {
  atLeastQuorum,
  cacheDestinations,
  resolveDestination,
  type Destination,
} from '../../transfer/import/destination.ts';
import { fetchShape } from '../../transfer/model-shape.ts';
import { readStates, type StoredState } from '../../transfer/stored-keys.ts';
import { retryTransient } from '../../transfer/transient-errors.ts';
import type { KeyRef } from '../../transfer/write/change.ts';
import { findWritten } from '../../transfer/write/parents.ts';

/** A keyspace whose `client` writes at QUORUM or above, and whose `mode` is conditional wherever it can be. */
export type Target = Destination;

interface KeyspaceData {
  readonly minimumWriteLevel: LevelName;
}

interface KeyPage {
  readonly nodes: readonly { readonly key: string }[];
  readonly pageInfo: { readonly hasNextPage: boolean; readonly endCursor: string | null };
}

const keyspaceQuery = `query ($name: String!) { keyspace(name: $name) { minimumWriteLevel } }`;
const pageFields = 'nodes { key } pageInfo { hasNextPage endCursor }';
const rangeQuery = `query ($keyspace: String!, $prefix: String, $after: Cursor, $consistency: ConsistencyLevel) {
  page: range(keyspace: $keyspace, prefix: $prefix, first: 500, after: $after, consistency: $consistency) { ${pageFields} } }`;
const findQuery = `query ($keyspace: String!, $index: String!, $equal: [JSON], $after: Cursor, $consistency: ConsistencyLevel) {
  page: find(keyspace: $keyspace, index: $index, equal: $equal, first: 100, after: $after, consistency: $consistency) { ${pageFields} } }`;

export class Targets {
  readonly #client: DataClient;
  readonly #clock: Clock;
  /** `name` is a keyspace, or any name of a model. */
  readonly get: (name: string) => Promise<Target>;
  /** The relations with `onDelete` that the credential can see. `child` is a keyspace. */
  readonly links: readonly (Cascade & { readonly child: string })[];

  constructor(client: DataClient, clock: Clock, shapes: readonly RecordShape[]) {
    this.#client = client;
    this.#clock = clock;
    this.get = cacheDestinations(clock, (name) => this.#load(name));
    this.links = shapes.flatMap(({ name, cascades = [] }) =>
      cascades.map((cascade) => ({ ...cascade, child: name })),
    );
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
    const target = await resolveDestination(client, name);
    return target.mode === 'last-write-wins'
      ? { ...target, readLevel: target.listLevel }
      : { ...target, readLevel: 'LINEARIZABLE', mode: 'compare-and-set' };
  }

  read(target: Target, keys: readonly string[]): Promise<(key: string) => StoredState> {
    return readStates(keys, target, { clock: this.#clock });
  }

  /** Returns the IDs of the keys that have a tombstone. */
  async findDeleted(refs: readonly KeyRef[]): Promise<ReadonlySet<string>> {
    const written = await this.findWritten(refs);
    return new Set(written.keys().filter((id) => !written.get(id)));
  }

  /** Returns whether each key exists, by ID. A key that was never written, or was purged, is left out. */
  findWritten(refs: readonly KeyRef[]): Promise<ReadonlyMap<string, boolean>> {
    return findWritten(refs, { command: 'revert', destinationOf: this.get, clock: this.#clock });
  }

  /** Yields the live keys with a prefix. */
  keysOf(target: Target, prefix: string | undefined): AsyncIterable<string> {
    return this.#list(target, rangeQuery, { prefix });
  }

  /** Yields the records that `onDelete` would change if the parent were deleted now. */
  async *childrenOf(
    { keyspace, key }: KeyRef,
    links = this.links,
  ): AsyncGenerator<KeyRef, void, void> {
    for (const { child, index } of links.filter(({ parent }) => parent === keyspace)) {
      const found = this.#list(await this.get(child), findQuery, { index, equal: [key] });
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
