import { emptyCell, join } from '../../../src/replication/causality/cell.ts';
import { toEntry } from '../../../src/data/service/entry.ts';
import { withSignedWriteIds } from '../../../src/data/service/signing/signed-write-ids.ts';
import type { Store } from '../../../src/data/service/store.ts';
import { StoreError } from '../../../src/base/errors.ts';
import { Client } from '../client.ts';
import type { World } from '../world/world.ts';
import { throughShorthands } from '../../support/through-shorthands.ts';

export const caller = { tenant: 't' };

/** A client for workloads that keep their own records instead of a history. It sees signed write ids. */
export class Writer extends Client {
  constructor(world: World) {
    super(world, { keyspace: '', read: 'QUORUM', write: 'QUORUM' });
  }

  /** Sends one request through any gateway, and returns its response or its error. */
  async send<T>(args: string, request: (store: Store) => Promise<T>): Promise<T | StoreError> {
    const gateway = this.gateway();
    const result = await gateway
      .ask((store) =>
        request(withSignedWriteIds(throughShorthands(store), gateway.assembled.signer)),
      )
      .catch((error: unknown) => {
        if (error instanceof StoreError) return error;
        throw error;
      });
    const outcome = result instanceof StoreError ? result.code : 'ok';
    this.world.note(`client ${this.process} ${args} at ${gateway.name}: ${outcome}`);
    if (outcome === 'BAD_USER_INPUT') this.world.problems.push(`${args}: ${String(result)}`);
    return result;
  }

  /** Repeats a request until it succeeds; undefined if it still fails after `attempts`. */
  async retry<T>(args: string, request: (store: Store) => Promise<T>, attempts = 6) {
    for (let attempt = 0; attempt < attempts; attempt += 1) {
      const result = await this.send(args, request);
      if (!(result instanceof StoreError)) return result;
      await this.think(40);
    }
    return undefined;
  }
}

/** Returns the values of a key, joined across all replicas. */
export function finalValues(world: World, name: string, key: string): readonly unknown[] {
  const keyspace = world.keyspaces.find((item) => item.name === name)!;
  const cell = world.servers
    .map(({ replica }) => replica.snapshot().get(`t\0${name}\0${key}`)?.cell ?? emptyCell)
    .reduce(join);
  return toEntry(keyspace, key, { cell, nowMs: 0 }).live.map(({ value }) => JSON.parse(value!));
}

/** Checks to run at the end of a workload. Each returns a violation or false. */
export class Expectations {
  readonly #checks = new WeakMap<World, (() => string | false)[]>();

  add(world: World, check: () => string | false): void {
    this.#checks.set(world, [...(this.#checks.get(world) ?? []), check]);
  }

  readonly violations = (world: World): readonly string[] =>
    (this.#checks.get(world) ?? []).flatMap((check) => check() || []);
}
