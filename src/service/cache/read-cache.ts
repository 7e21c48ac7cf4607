import type { Deps } from '../../coordinator/deps.ts';
import type { Receipt } from '../../coordinator/receipt.ts';
import { StoreError } from '../../errors.ts';
import { withDeadline } from '../../runtime/deadline.ts';
import type { Keyspace } from '../keyspaces/keyspace.ts';
import type { Caller, KeyRef } from '../store.ts';
import type { Bound } from './bound.ts';
import { defaultCacheLimits, type CacheLimits } from './byte-budget.ts';
import { SlotTable } from './slot-table.ts';
import type { Flight, ReadStart, Slot, Stored } from './slot.ts';

export interface ReadCacheOptions extends Partial<CacheLimits> {
  /** Breaks the bound. It exists so that the simulator can show that its checker notices. */
  readonly datesByEnd?: boolean;
}

export interface WithReceipt {
  readonly receipt: Receipt;
}

/** Returns a value's size, and the first wall time after `nowMs` at which a version in it expires. */
export type Measure<T> = (value: T, nowMs: number) => { bytes: number; expiresAtMs: number };

/** One request's view of the cache. */
export interface Lookup<T> {
  readonly bound: Bound;
  readonly kind: 'key' | 'page';
  readonly wallMs: number;
  readonly measure: Measure<T>;
}

/** The wall clock may gain this much on the monotonic one before the gateway assumes that it was suspended. */
const suspendSlackMs = 100;

/** Keeps the results of quorum reads for requests with a staleness bound. See docs/internals/sessions.md. */
export class ReadCache {
  readonly slots: SlotTable;
  readonly isEnabled: boolean;
  readonly #deps: Pick<Deps, 'clock' | 'metrics'>;
  readonly #datesByEnd: boolean;

  constructor(deps: Pick<Deps, 'clock' | 'metrics'>, options: ReadCacheOptions = {}) {
    const { datesByEnd = false, ...overrides } = options;
    const limits = { ...defaultCacheLimits, ...overrides };
    this.#deps = deps;
    this.#datesByEnd = datesByEnd;
    this.slots = new SlotTable(limits);
    this.isEnabled = limits.maxBytes > 0 && limits.maxTenantBytes > 0;
    deps.metrics.readCacheSizes.add(this.slots);
  }

  lookup<T>(bound: Bound, kind: Lookup<T>['kind'], measure: Measure<T>): Lookup<T> {
    return { bound, kind, measure, wallMs: this.#deps.clock.nowMs() };
  }

  /** Returns the slot's value if it is within the bound and nothing in it has expired. The caller counts the hit. */
  stored<T>({ stored }: Slot<T>, lookup: Lookup<T>): Stored<T> | undefined {
    return stored && isWithin(stored.start, lookup) && lookup.wallMs < stored.expiresAtMs
      ? stored
      : undefined;
  }

  /** Returns the slot's read in flight if it began within the bound. */
  flight<T>({ flight }: Slot<T>, lookup: Lookup<T>): Flight<T> | undefined {
    return flight && isWithin(flight.start, lookup) ? flight : undefined;
  }

  count({ kind }: Pick<Lookup<unknown>, 'kind'>, result: 'hit' | 'shared' | 'miss', n = 1): void {
    if (n > 0) this.#deps.metrics.readCacheLookups.inc({ kind, result }, n);
  }

  /** Returns the slot's value, the result of its read in flight, or else the result of `read`. */
  async through<T extends WithReceipt>(
    slot: Slot<T>,
    lookup: Lookup<T>,
    read: () => Promise<T>,
  ): Promise<T> {
    const stored = this.stored(slot, lookup);
    const flight = stored ? undefined : this.flight(slot, lookup);
    const found = flight ? await this.#join(slot.keyspace, flight, lookup) : stored;
    this.count(lookup, found ? (flight ? 'shared' : 'hit') : 'miss');
    if (found) return { ...found.value, receipt: this.hitReceipt(found, lookup) };
    const reading = read();
    this.fill(slot, lookup, reading);
    return asFresh(await reading);
  }

  /** Lets other requests share `reading`, which the lookup's request has just started, and stores its result. */
  fill<T>(slot: Slot<T>, lookup: Lookup<T>, reading: Promise<T>): void {
    const { clock } = this.#deps;
    const start = { monotonicMs: lookup.bound.fillPlan.startMs, wallMs: lookup.wallMs };
    const store = (value: T): Stored<T> => {
      const { bytes, expiresAtMs } = lookup.measure(value, lookup.wallMs);
      const date = this.#datesByEnd
        ? { monotonicMs: clock.monotonicMs(), wallMs: clock.nowMs() }
        : start;
      const stored = { value, start: date, expiresAtMs };
      if (date.monotonicMs >= (slot.stored?.start.monotonicMs ?? -Infinity)) {
        slot.stored = stored;
        this.slots.resize(slot, bytes);
      }
      return stored;
    };
    const end = (stored?: Stored<T>): Stored<T> | undefined => {
      if (slot.flight === flight) slot.flight = undefined;
      return stored;
    };
    const result = reading.then(
      (value) => end(store(value)),
      () => end(),
    );
    const flight: Flight<T> = { start, result };
    slot.flight = flight;
  }

  /** Returns the receipt of a result that no replica was asked for. */
  hitReceipt({ value, start }: Stored<WithReceipt>, lookup: Times): Receipt {
    const { replicationFactor, epoch, leader, term } = value.receipt;
    return {
      ...{ replicationFactor, epoch, leader, term },
      required: 0,
      answered: 0,
      stale: 0,
      repaired: 0,
      hinted: 0,
      replicas: [],
      stalenessMs: Math.ceil(ageMs(start, lookup)),
      elapsedMs: this.#deps.clock.monotonicMs() - lookup.bound.fillPlan.startMs,
    };
  }

  /** Invalidates the keys once `writing` has settled, whatever its outcome, and before its caller continues. */
  invalidateAfter<T>(writing: Promise<T>, { tenant }: Caller, keys: readonly KeyRef[]): Promise<T> {
    const invalidate = (): void => {
      for (const { keyspace, key } of keys) this.slots.invalidate(tenant, keyspace, key);
    };
    writing.then(invalidate, invalidate);
    return writing;
  }

  /** Returns undefined if the shared read failed, which may be due to its own deadline, or if its result has expired. */
  async #join<T>(
    { name }: Keyspace,
    flight: Flight<T>,
    { bound: { fillPlan } }: Lookup<T>,
  ): Promise<Stored<T> | undefined> {
    const { clock } = this.#deps;
    const ending = flight.result.then((stored) => ({ stored }));
    const ended = await withDeadline(clock, ending, fillPlan.deadlineMs);
    if (!ended)
      throw new StoreError(
        'READ_TIMEOUT',
        `Read from keyspace "${name}" timed out while it waited for an identical read in flight.`,
        { required: fillPlan.need, received: 0, perReplica: [] },
      );
    const { stored } = ended;
    return stored && clock.nowMs() < stored.expiresAtMs ? stored : undefined;
  }
}

/** Marks the result of a quorum read that began after its request did. */
export function asFresh<T extends WithReceipt>(result: T): T {
  return { ...result, receipt: { ...result.receipt, stalenessMs: 0 } };
}

type Times = Pick<Lookup<unknown>, 'bound' | 'wallMs'>;

function isWithin(start: ReadStart, lookup: Times): boolean {
  return ageMs(start, lookup) <= lookup.bound.ms;
}

/** The monotonic clock stops while the machine is suspended, so the wall clock can add to the age, but never reduce it. */
function ageMs(start: ReadStart, { bound, wallMs }: Times): number {
  const monotonicAgeMs = bound.fillPlan.startMs - start.monotonicMs;
  return Math.max(0, monotonicAgeMs, wallMs - start.wallMs - suspendSlackMs);
}
