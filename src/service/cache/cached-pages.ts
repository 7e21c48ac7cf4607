import type { Cell } from '../../causality/cell.ts';
import type { KeyBounds } from '../../placement/key-bounds.ts';
import type { Keyspace } from '../keyspaces/keyspace.ts';
import type { ReadOptions } from '../read/reader.ts';
import { freshPlan, quorumName } from './bound.ts';
import { asFresh, type ReadCache, type WithReceipt } from './read-cache.ts';
import { cellBytes, nextExpiryMs } from './sizes.ts';

interface Page extends WithReceipt {
  readonly rows: readonly { readonly key: string; readonly cell: Cell; position?: string }[];
}

interface PageRequest {
  readonly keyspace: Keyspace;
  readonly readOptions: ReadOptions;
  /** The keys that the page can contain. */
  readonly keys: KeyBounds;
  /** Everything else that determines the page. */
  readonly identity: readonly (string | number | boolean | undefined)[];
}

/** Calls `read` for a page of a range or an index, unless the request has a bound that a cached page meets. */
export function readPageWithin<P extends Page>(
  cache: ReadCache,
  { keyspace, readOptions, keys, identity }: PageRequest,
  read: (readOptions: ReadOptions) => Promise<P>,
): Promise<P> {
  const { bound, level } = readOptions;
  if (!bound) return read(readOptions);
  const plan = freshPlan(readOptions.plan, bound);
  const readFresh = (): Promise<P> => read({ ...readOptions, plan });
  if (!bound.usesCache || bound.needsReplica || !cache.isEnabled) return readFresh().then(asFresh);
  const name = JSON.stringify([quorumName(plan), level.floor, keys.from, keys.to, identity]);
  const slot = cache.slots.page<P>(keyspace, name, keys);
  return cache.through(slot, cache.lookup<P>(bound, 'page', measurePage), readFresh);
}

/** Returns the options for the keys that a session adds to a page, which must meet the bound as well. */
export function withBoundForSession(readOptions: ReadOptions): ReadOptions {
  const { bound, level, plan } = readOptions;
  if (!bound || level.floor === 'none') return readOptions;
  return { ...readOptions, plan: freshPlan(plan, bound) };
}

/** A page is read again when a row expires, because the rows after it may then belong on the page. */
function measurePage({ rows }: Page, nowMs: number): { bytes: number; expiresAtMs: number } {
  let [bytes, expiresAtMs] = [1_000, Infinity];
  for (const { key, cell, position = '' } of rows) {
    bytes += 100 + 2 * (key.length + position.length) + cellBytes(cell);
    expiresAtMs = Math.min(expiresAtMs, nextExpiryMs(cell, nowMs));
  }
  return { bytes, expiresAtMs };
}
