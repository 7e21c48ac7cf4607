import type { Cell } from '../../../replication/causality/cell.ts';
import type { LookupResult } from '../../../data/rules/scope.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import { toEntryInTurn } from '../../../data/service/entry.ts';
import type { Keyspace } from '../../../data/metadata/keyspaces/keyspace.ts';
import { lookupId, lookupResultOf } from './lookup-reader.ts';
import type { Entry } from '../../../data/service/store.ts';

/** The state in which a write leaves its key. Both members are absent until its transaction evaluates it. */
export interface StateAfterWrite {
  result?: LookupResult;
  /** Resolves once `result` is set. */
  ready?: Promise<void>;
}

/** Finds a key by its `lookupId`. Returns undefined unless an earlier write of the transaction has that key. */
export type EarlierWrites = (id: string) => StateAfterWrite | undefined;

interface WrittenKey {
  readonly keyspace: Keyspace;
  readonly key: string;
}

const failed: LookupResult = { error: 'An earlier write of the transaction has failed.' };

/** The results of one transaction's writes, for the rules of its later writes. */
export class WriteResults {
  readonly #clock: Clock;
  readonly #keys: readonly WrittenKey[];
  readonly #positions: ReadonlyMap<string, number>;
  readonly #results: StateAfterWrite[] = [];

  constructor(clock: Clock, keys: readonly WrittenKey[]) {
    this.#clock = clock;
    this.#keys = keys;
    const ids = keys.map(({ keyspace, key }) => lookupId({ keyspace: keyspace.name, key }));
    this.#positions = new Map(ids.map((id, position) => [id, position]));
  }

  /** Excludes the write at `position` and all later ones, so that no write can authorize itself, even in a cycle. */
  before(position: number): EarlierWrites {
    return (id) => {
      const found = this.#positions.get(id) ?? position;
      return found < position ? (this.#results[found] ?? {}) : undefined;
    };
  }

  /** Forgets the write's previous result immediately, because that belongs to an attempt that has ended. */
  replace(position: number, after: Promise<Cell | undefined>): void {
    const written = this.#keys[position];
    if (!written) return;
    const { keyspace, key } = written;
    const settle = (entry: Entry | undefined): void => {
      pending.result = entry ? lookupResultOf(entry) : failed;
    };
    const pending: StateAfterWrite = {
      ready: after.then((cell) => {
        const entry =
          cell &&
          toEntryInTurn(this.#clock, { keyspace, key }, { cell, nowMs: this.#clock.nowMs() });
        return entry instanceof Promise ? entry.then(settle) : settle(entry);
      }),
    };
    this.#results[position] = pending;
  }
}
