import { intentOf, type Cell } from '../../../replication/causality/cell.ts';
import { forReading } from '../../../replication/causality/trimmed-cell.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { PlacedKey, Target } from '../../../replication/coordinator/plan.ts';
import type { PageBasis } from '../../../replication/coordinator/range/page-basis.ts';
import { valueBytes } from '../../../replication/coordinator/range/page-fill.ts';
import { readMany } from '../../../replication/coordinator/read/read-many.ts';
import type { Receipt } from '../../../replication/coordinator/receipt.ts';
import type { IndexDefinition } from '../../../replication/indexing/definition.ts';
import { keyAfter, type KeyBounds } from '../../../replication/placement/key-bounds.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { ReadOptions } from '../read/reader.ts';
import { asFresh, freshPlan } from './bound.ts';
import type { CacheEntry, Dependencies, Witnesses } from './cache-entry.ts';
import type { CacheLookup } from './cache-lookup.ts';
import { agreeingReplicas } from './cached-keys.ts';
import type { Filled } from './keyspace-cache.ts';
import type { CachedRead, ReadCache } from './read-cache.ts';
import { detached } from '../../../base/runtime/detached.ts';
import { cellBytes, detachedCell, nextExpiryMs } from './sizes.ts';
import { withPauses } from '../../../base/runtime/pauses.ts';
import type { Confirmations } from './moment.ts';

interface Row {
  readonly key: string;
  readonly cell: Cell;
  readonly position?: string;
}

interface Page {
  readonly rows: readonly Row[];
  readonly more: boolean;
  readonly receipt: Receipt;
  readonly basis?: PageBasis | undefined;
  /** For a count, which has no rows: when it changes without a write, and the memory that it takes. */
  readonly expiresAtMs?: number;
  readonly extraBytes?: number;
  /** For a count: the changes that concern it, if not all within its bounds do. */
  readonly dependencies?: Dependencies | undefined;
  readonly confirmations?: Confirmations | undefined;
}

export interface PageDeps {
  readonly coordinator: Deps;
  readonly cluster: Cluster;
  readonly cache: ReadCache;
}

export interface PageRequest<P extends Page> {
  readonly keyspace: Keyspace;
  readonly readOptions: ReadOptions;
  /** The keys that the page can contain or, with `index`, their positions. */
  readonly bounds: KeyBounds;
  readonly index?: IndexDefinition;
  /** With `index`: the keys that the page can contain, if not all. `variant` must tell them apart. */
  readonly keyBounds?: KeyBounds | undefined;
  readonly limit: number;
  readonly reverse: boolean;
  /** Everything else that determines the page. */
  readonly variant: string;
  /** Reports whether a row with this cell would keep its place on the page. */
  readonly keepsPlace: (row: Row, cell: Cell) => boolean;
  readonly read: (readOptions: ReadOptions) => Promise<P>;
}

/** Reads a page of a range or an index, or takes it from the cache as far as the request allows. */
export function readCachedPage<P extends Page>(
  deps: PageDeps,
  request: PageRequest<P>,
): Promise<P> {
  const { keyspace, readOptions } = request;
  const { bound, reuse } = readOptions;
  if (!bound) return readWith(deps, request, { keyspace, plan: readOptions.plan, reuse });
  const plan = freshPlan(readOptions.plan, bound);
  const maxAgeMs = bound.needsReplica ? undefined : bound.maxAgeMs;
  const bounded = { validates: false, ...reuse, maxAgeMs };
  const fresh = { ...request, readOptions: { ...readOptions, plan } };
  return readWith(deps, fresh, { keyspace, plan, reuse: bounded }).then(asFresh);
}

function readWith<P extends Page>(
  deps: PageDeps,
  request: PageRequest<P>,
  read: CachedRead,
): Promise<P> {
  const lookup = deps.cache.lookup<P, P>('page', read);
  return lookup ? new PageRead(deps, lookup, request).page() : request.read(request.readOptions);
}

/** Returns the options for the keys that a session adds to a page, which must meet the bound as well. */
export function withBoundForSession(readOptions: ReadOptions): ReadOptions {
  const { bound, level, plan } = readOptions;
  if (!bound || level.floor === 'none') return readOptions;
  return { ...readOptions, plan: freshPlan(plan, bound) };
}

/** Returns the part of the bounds in which a new key would change the page. */
export function scannedRange(
  { from = '', to }: KeyBounds,
  { reverse, next }: { readonly reverse: boolean; readonly next: string | undefined },
): NonNullable<Dependencies['range']> {
  if (next === undefined) return { from, to };
  return reverse ? { from: next, to } : { from, to: keyAfter(next) };
}

interface ChangedRows {
  readonly keys: readonly string[];
  readonly witnesses: Witnesses;
}

class PageRead<P extends Page> {
  readonly #deps: PageDeps;
  readonly #lookup: CacheLookup<P, P>;
  readonly #request: PageRequest<P>;
  readonly #name: string;
  #pageBytes: number | undefined;

  constructor(deps: PageDeps, lookup: CacheLookup<P, P>, request: PageRequest<P>) {
    const { bounds, index, limit, reverse, variant, readOptions } = request;
    this.#deps = deps;
    this.#lookup = lookup;
    this.#request = request;
    // Neither keys nor terms contain NUL. An upper bound may be empty, which differs from none.
    const range = `${bounds.from ?? ''}\0${bounds.to ?? '\0'}`;
    this.#name = `${readOptions.level.floor} ${index?.id} ${limit} ${reverse} ${range}\0${variant}`;
  }

  async page(): Promise<P> {
    const lookup = this.#lookup;
    let entry = lookup.table.entries.get(this.#name);
    if (entry && lookup.isWithinBound(entry) && !this.#mayBeWritten(entry)) {
      lookup.count('hit');
      const receipt = lookup.serveBounded(entry, entry.value.receipt);
      lookup.finish();
      return { ...entry.value, receipt, confirmations: entry.confirmations };
    }
    if (entry && lookup.canValidate(entry)) {
      const polling = lookup.poll([entry]);
      if (polling) await polling;
      entry = lookup.table.entries.get(this.#name);
      const witnesses = entry && lookup.confirmed(entry);
      if (entry && witnesses && !entry.changedRows) {
        entry.logPosition = Math.max(entry.logPosition, lookup.confirmedPosition);
        lookup.count('validated');
        const receipt = lookup.serveValidated(entry, witnesses);
        lookup.finish(false);
        return { ...entry.value, receipt, confirmations: entry.confirmations };
      }
    }
    // Without a read to share, do not wait, so that the next request finds this one's read.
    const joining = this.#join();
    return (joining && (await joining)) ?? this.#fill();
  }

  #mayBeWritten({ logPosition }: { readonly logPosition: number }): boolean {
    return this.#lookup.cache.writes.mayHaveChanged(logPosition, this.#within);
  }

  get #within(): KeyBounds {
    const { index, bounds, keyBounds = {} } = this.#request;
    return index ? keyBounds : bounds;
  }

  #join(): Promise<P | undefined> | undefined {
    const lookup = this.#lookup;
    const flight = lookup.flight(this.#name);
    if (!flight || (lookup.isBounded && this.#mayBeWritten(flight))) return undefined;
    return lookup.join(flight).then((page) => {
      if (!page || this.#deps.coordinator.clock.nowMs() >= expiryOf(page, flight.start.wallMs))
        return undefined;
      lookup.count('shared');
      return { ...page, receipt: lookup.sharedReceipt(flight, page.receipt) };
    });
  }

  #fill(): Promise<P> {
    const lookup = this.#lookup;
    const entry = lookup.table.entries.get(this.#name);
    const witnesses = entry?.changedRows && lookup.canValidate(entry) && lookup.confirmed(entry);
    if (!witnesses && lookup.admit([this.#name]).length === 0) return this.#readUnkept();
    // Copy them now, because starting the fill can end the entry's watch.
    const keys = [...(entry?.changedRows ?? [])];
    const nowMs = this.#deps.coordinator.clock.nowMs();
    return lookup.fill({
      sharedAs: [this.#name],
      scope: this.#within,
      completes: witnesses ? entry : undefined,
      read: () => (witnesses ? this.#complete(entry, { keys, witnesses }) : this.#readPage()),
      resultsOf: (page) => [this.#toFilled(page, nowMs)],
    });
  }

  /** Reads with a staleness bound still share the read. */
  #readUnkept(): Promise<P> {
    const lookup = this.#lookup;
    const read = (): Promise<P> => this.#request.read(this.#request.readOptions);
    lookup.count('declined');
    if (!lookup.isBounded) return lookup.bypass(read());
    return lookup.fill({ sharedAs: [this.#name], scope: [], read, resultsOf: () => [] });
  }

  /** Rows to keep are copied, because they would keep alive everything that the scan has passed. */
  async #readPage(): Promise<P> {
    const { keyspace, read, readOptions } = this.#request;
    const lookup = this.#lookup;
    lookup.count('miss');
    const page = await read(readOptions);
    this.#pageBytes = pageBytes(page, keyspace);
    const isBounded = lookup.isBounded || lookup.table.entries.get(this.#name)?.isBounded;
    if (!isBounded && !lookup.cache.mayWatch(this.#pageBytes)) return page;
    const { rows, basis } = page;
    const next = basis?.next && detached(basis.next);
    const own = basis && { ...basis, others: basis.others.map(detachedRow), next };
    return { ...page, rows: rows.map(detachedRow), basis: own };
  }

  /** Reads the changed rows again, and the whole page only if one of them has moved. */
  async #complete(entry: CacheEntry<P>, changed: ChangedRows): Promise<P> {
    const rows = await this.#readRows(entry.value, changed);
    if (!rows) return this.#readPage();
    this.#lookup.count('validated');
    return { ...entry.value, rows, receipt: this.#lookup.serveValidated(entry, changed.witnesses) };
  }

  /** Returns the page's rows with new cells for `keys`, or undefined if the witnesses would now give another page. */
  async #readRows(page: P, { keys, witnesses }: ChangedRows): Promise<readonly Row[] | undefined> {
    const { coordinator, cluster } = this.#deps;
    const { keyspace, readOptions, keepsPlace, limit } = this.#request;
    // The byte limit has ended this page, so smaller rows would make room for more.
    if (page.more && page.rows.length < limit) return undefined;
    const ids = witnesses.spans.map(({ tail }) => tail.replica.id);
    const placed = keys.map((key) => preferring(ids, cluster.placeKey(keyspace, key)));
    const { plan } = readOptions;
    const results = await readMany(coordinator, placed, { plan, trims: true });
    const rows = [...page.rows];
    for (const [at, key] of keys.entries()) {
      const [result, index] = [results[at], rows.findIndex((row) => row.key === key)];
      if (!result || !agreeingReplicas(result.receipt)?.every((id) => ids.includes(id)))
        return undefined;
      const [row, { cell }] = [rows[index], result];
      if (!row || intentOf(cell)) return undefined;
      const stays = withPauses(coordinator.clock, () => keepsPlace(row, cell));
      if (!(stays instanceof Promise ? await stays : stays)) return undefined;
      rows[index] = { ...row, cell: forReading(cell) };
    }
    const bytes = rows.reduce((sum, { cell }) => sum + valueBytes(cell), 0);
    return rows.length === 1 || bytes <= coordinator.pageBytes ? rows : undefined;
  }

  #toFilled(page: P, sentWallMs: number): Filled<P> {
    const { keyspace, index, bounds, reverse } = this.#request;
    const { rows, basis, receipt } = page;
    const all: readonly Row[] = [...rows, ...(basis?.others ?? [])];
    const isSettled = basis && !all.some(({ cell }) => intentOf(cell));
    const dependencies = {
      keys: index ? all.map(({ key }) => key) : [],
      range: detachedBounds(scannedRange(bounds, { reverse, next: basis?.next })),
      within: detachedBounds(this.#within),
      index,
      rows: rows.map(({ key }) => key),
      ...page.dependencies,
    };
    return {
      name: this.#name,
      value: page,
      bytes: this.#pageBytes ?? pageBytes(page, keyspace),
      expiresAtMs: expiryOf(page, sentWallMs),
      basis: isSettled ? { replicas: basis.replicas, receipt, dependencies } : undefined,
    };
  }
}

function pageBytes({ rows, basis, extraBytes = 0 }: Page, keyspace: Keyspace): number {
  const all: readonly Row[] = [...rows, ...(basis?.others ?? [])];
  let bytes = 1_000 + extraBytes;
  for (const { key, cell, position = '' } of all)
    bytes += 200 + key.length + position.length + cellBytes(forReading(cell), keyspace);
  return bytes;
}

function detachedBounds({ from = '', to }: KeyBounds): NonNullable<Dependencies['range']> {
  return { from: detached(from), to: to && detached(to) };
}

function detachedRow({ key, cell, position }: Row): Row {
  const row = { key: detached(key), cell: detachedCell(forReading(cell)) };
  return position === undefined ? row : { ...row, position: detached(position) };
}

/** A page is read again when a version expires, because other rows may then belong on it. */
function expiryOf({ rows, basis, expiresAtMs = Infinity }: Page, sentWallMs: number): number {
  for (const list of [rows, basis?.others ?? []])
    for (const { cell } of list)
      expiresAtMs = Math.min(expiresAtMs, nextExpiryMs(cell, sentWallMs));
  return expiresAtMs;
}

/** Returns the key with these replicas first, so that a read asks them unless they are slow. */
function preferring(replicas: readonly string[], key: PlacedKey): PlacedKey {
  const rankOf = ({ replica }: Target): number => Number(!replicas.includes(replica.id));
  const targets = key.targets.toSorted((a, b) => rankOf(a) - rankOf(b));
  return { ...key, targets, lead: undefined };
}
