import { expect } from '@jest/globals';
import type { AssembledStore } from '../../src/app/assembly/store.ts';
import { StoreError } from '../../src/base/errors.ts';
import { pause } from './store.ts';

/** Each key's last acknowledged value, or null after an acknowledged delete. */
export type Acknowledged = ReadonlyMap<string, string | null>;

/** Background writers. */
export interface Load {
  /** Returns the number of acknowledged writes and deletes. */
  readonly done: () => number;
  /** Stops the writers. The result omits keys with an unknown outcome. */
  stop(): Promise<Acknowledged>;
}

const tenant = 'acme';
const pauseMs = 5;

/**
 * Starts writers that each create, replace and delete their own keys sequentially. A key with an unknown outcome is not
 * written again.
 */
export function startLoad(
  gateway: AssembledStore,
  { keyspace, writers = 4, keys = 40 }: { keyspace: string; writers?: number; keys?: number },
): Load {
  const acknowledged = new Map<string, string | null>();
  const unknown = new Set<string>();
  const contexts = new Map<string, string>();
  let done = 0;
  let isOver: boolean = false;
  const isStopped = (): boolean => isOver;
  const one = async (writer: number, nth: number): Promise<void> => {
    const key = `w${writer}-${nth % keys}`;
    if (unknown.has(key)) return;
    const context = contexts.get(key);
    const value = nth % 3 === 2 && context !== undefined ? null : `"${nth}"`;
    const args = { keyspace, key, context };
    try {
      const { entry } = await (value === null
        ? gateway.store.delete({ tenant }, args, {})
        : gateway.store.put({ tenant }, { ...args, value }, {}));
      contexts.set(key, gateway.store.contextOf(entry));
      acknowledged.set(key, value);
      done += 1;
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      if (error.outcome === 'UNKNOWN') unknown.add(key);
    }
  };
  const running = Array.from({ length: writers }, async (_, writer) => {
    for (let nth = 0; !isStopped(); nth += 1) {
      await one(writer, nth);
      await pause(pauseMs);
    }
  });
  return {
    done: () => done,
    async stop() {
      isOver = true;
      await Promise.all(running);
      for (const key of unknown) acknowledged.delete(key);
      expect(acknowledged.size).toBeGreaterThan(0);
      return acknowledged;
    },
  };
}
