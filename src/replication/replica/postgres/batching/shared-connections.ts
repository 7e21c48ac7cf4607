import type { Cancel, Clock } from '../../../../base/runtime/clock.ts';
import { isSameInstance, type ReplicaIdentity } from '../../identity.ts';
import type { Connection, Lane } from '../connection/connection.ts';
import type { PendingCall } from './call-kind.ts';
import { lateAfterMs } from './in-flight.ts';
import { minDistantConnections } from './pacing.ts';
import { idleTimeoutMs, takeIdleConnections, type Slot } from './slot.ts';

/** One of the batchers of a replica. */
export interface Sharer {
  readonly lane: Lane;
  readonly slots: readonly Slot[];
  /** Called when a connection that it could not borrow has become free. */
  readonly wake: () => void;
  /** Opens a connection in place of one that another batcher has taken. */
  readonly replace: (slot: Slot) => void;
}

/** A replica is busy from this many calls for tenants within the window. */
const busy = { calls: 200, windowMs: 5_000 } as const;
const sweepEveryMs = 5_000;
/** If even the quickest statement takes this long, the replica is far away, whatever its region. */
const farMs = 20;
/** An idle gateway's loops all start together, and can take turns on one connection. */
const backgroundWaitMs = 200;

/**
 * Lets the batchers of one replica pass connections to each other, and closes those that they can do without. Each
 * costs the server a process, and `max_connections` limits them for all gateways together. See
 * docs/internals/replica-calls.md.
 *
 * Invariant: a connection is in one slot, and leaves it only while no batch is in flight on it.
 */
export class SharedConnections {
  readonly #clock: Clock;
  readonly #isDistant: boolean;
  /** How many stay open. One always does, because other gateways learn this one's level from it. */
  #kept: number;
  /** The duration of the quickest statement since the last sweep. */
  #quickestMs: number | undefined;
  readonly #sharers = new Set<Sharer>();
  readonly #waiting = new Set<Sharer>();
  /** The connections that any batcher may use. */
  #shareable = new WeakSet<Connection>();
  /** The connections that were shareable when they opened. */
  readonly #verified = new WeakSet<Connection>();
  /** The connections on which the server has responded since `stopSharing`. */
  #responsive = new WeakSet<Connection>();
  /** When each connection opened, or last ran a statement that would have kept other calls waiting. */
  readonly #neededMs = new WeakMap<Connection, number>();
  /** The connections that close as soon as they are free. */
  readonly #outdated = new WeakSet<Connection>();
  #window = { startMs: -Infinity, calls: 0 };
  #busyMs = -Infinity;
  #cancelSweep: Cancel | undefined;

  constructor({ clock, isDistant = false }: { clock: Clock; isDistant?: boolean | undefined }) {
    this.#clock = clock;
    this.#isDistant = isDistant;
    this.#kept = isDistant ? minDistantConnections : 1;
  }

  join(sharer: Sharer): void {
    this.#sharers.add(sharer);
  }

  leave(sharer: Sharer): void {
    this.#sharers.delete(sharer);
    this.#waiting.delete(sharer);
    if (this.#sharers.size === 0) this.#cancelSweep?.();
  }

  /** The slots of all batchers that have a connection. */
  get openSlots(): readonly Slot[] {
    return [...this.#sharers].flatMap(({ slots }) => slots.filter(({ connection }) => connection));
  }

  /** The number of open connections that any batcher may use. */
  get size(): number {
    return this.openSlots.filter(this.#isShareable).length;
  }

  countCall(call: PendingCall): void {
    if (isBackground(call)) return;
    const nowMs = call.queuedMs;
    if (nowMs - this.#window.startMs >= busy.windowMs) this.#window = { startMs: nowMs, calls: 0 };
    this.#window.calls += 1;
    if (this.#window.calls >= busy.calls) this.#busyMs = nowMs;
  }

  observe(connection: Connection, elapsedMs: number): void {
    this.#quickestMs = Math.min(elapsedMs, this.#quickestMs ?? Infinity);
    // If it closed, another would soon open, which adds work to a server that is slow already.
    if (elapsedMs - this.#quickestMs >= backgroundWaitMs)
      this.#neededMs.set(connection, this.#clock.monotonicMs());
  }

  /** While the replica is busy, each batcher has separate connections. */
  isBusy(nowMs: number): boolean {
    return nowMs - this.#busyMs < idleTimeoutMs;
  }

  /** Reports whether to open a connection for calls that found none free. Under light load, they first wait briefly. */
  needsAnother(calls: Iterable<PendingCall>, nowMs: number): boolean {
    if (this.isBusy(nowMs) || this.size === 0) return true;
    for (const call of calls) {
      const { settled, queuedMs, sendByMs } = call;
      const waitMs = isBackground(call) ? backgroundWaitMs : lateAfterMs;
      if (!settled && nowMs - queuedMs >= Math.min(waitMs, (sendByMs - queuedMs) / 4)) return true;
    }
    return false;
  }

  /** The control lane does not verify its database. A session that began read-only stays so. */
  onOpened(connection: Connection, lane: Lane): void {
    if (lane !== 'control' && !connection.isReadOnly) {
      this.#verified.add(connection);
      this.#shareable.add(connection);
    }
    this.#neededMs.set(connection, this.#clock.monotonicMs());
    this.#scheduleSweep();
  }

  /**
   * Closes the connections to an earlier instance of the replica, because most calls would never notice the change. A
   * database that was reached by mistake closes none.
   */
  onIdentified(current: ReplicaIdentity): void {
    for (const slot of this.openSlots) {
      const { connection } = slot;
      if (!connection || isSameInstance(connection.identity, current)) continue;
      const { cluster, name } = connection.identity;
      if (cluster === current.cluster && name === current.name) this.#outdated.add(connection);
      this.closeIfOutdated(slot);
    }
  }

  closeIfOutdated(slot: Slot): void {
    const { connection, batch } = slot;
    if (!connection || batch || !this.#outdated.has(connection)) return;
    slot.connection = undefined;
    void connection.close().catch(() => undefined);
  }

  onLost(connection: Connection): void {
    const slot = this.openSlots.find((one) => one.connection === connection);
    if (!slot) return;
    slot.connection = undefined;
    this.stopSharing();
  }

  /** Whatever made one connection fail may affect all that are open now, so each stays with its batcher. */
  stopSharing(): void {
    this.#shareable = new WeakSet();
    this.#responsive = new WeakSet();
    this.wakeWaiting();
  }

  onResponse(connection: Connection): void {
    this.#responsive.add(connection);
  }

  /** A full database or pooler accepts no new connection, so the batchers must share those that still work. */
  onOpenFailed(): void {
    for (const { connection } of this.openSlots)
      if (connection && this.#verified.has(connection) && this.#responsive.has(connection))
        this.#shareable.add(connection);
  }

  wakeWaiting(): void {
    if (this.#waiting.size === 0) return;
    for (const { wake } of this.#waiting) wake();
    this.#waiting.clear();
  }

  /**
   * Returns the slots of other batchers whose connection `borrow` could take now. A batcher that has one takes no
   * other that needs new settings, because the two would pass it back and forth at the cost of a round trip each time.
   */
  offersTo(sharer: Sharer, nowMs: number): readonly Slot[] {
    const hasOwn = sharer.slots.some(({ connection }) => connection);
    if (hasOwn && this.isBusy(nowMs)) return [];
    return this.openSlots.filter(
      (slot) =>
        !slot.batch &&
        this.#isShareable(slot) &&
        !sharer.slots.includes(slot) &&
        (!hasOwn || slot.connection?.lane === sharer.lane),
    );
  }

  /** Moves a free connection of another batcher into the slot, preferably one that has the right settings already. */
  borrow(sharer: Sharer, into: Slot, nowMs: number): void {
    const offers = this.offersTo(sharer, nowMs);
    const slot = offers.find(({ connection }) => connection?.lane === sharer.lane) ?? offers[0];
    if (!slot) {
      this.#waiting.add(sharer);
      return;
    }
    into.connection = slot.connection;
    slot.connection = undefined;
    const lender = this.#sharers.values().find(({ slots }) => slots.includes(slot));
    if (this.isBusy(nowMs) && lender?.lane !== 'control') lender?.replace(slot);
  }

  readonly #isShareable = ({ connection }: Slot): boolean =>
    connection !== undefined && this.#shareable.has(connection);

  #scheduleSweep(): void {
    if (this.#cancelSweep || this.openSlots.length < 2) return;
    this.#cancelSweep = this.#clock.after(sweepEveryMs, () => {
      this.#cancelSweep = undefined;
      this.#sweep();
      this.#scheduleSweep();
    });
  }

  /** Background calls keep touching every connection. Unless the replica is busy, only slow ones count as use. */
  #sweep(): void {
    const nowMs = this.#clock.monotonicMs();
    if (this.#quickestMs !== undefined && !this.#isDistant)
      this.#kept = this.#quickestMs < farMs ? 1 : minDistantConnections;
    this.#quickestMs = undefined;
    const isBusy = this.isBusy(nowMs);
    const neededMs = ({ connection, sentMs }: Slot): number =>
      isBusy || !connection ? sentMs : (this.#neededMs.get(connection) ?? sentMs);
    const rankOf = (slot: Slot): number =>
      Number(!this.#isShareable(slot)) +
      Number(!(slot.connection && this.#verified.has(slot.connection)));
    const slots = this.openSlots.toSorted(
      (a, b) => rankOf(a) - rankOf(b) || neededMs(b) - neededMs(a),
    );
    for (const connection of takeIdleConnections(slots, nowMs, this.#kept, neededMs))
      void connection.close().catch(() => undefined);
  }
}

/** A poll belongs to no tenant's flow, but has an epoch like the reads that it replaces. */
function isBackground({ flow, kind }: PendingCall): boolean {
  return flow === '$system' || (flow === '' && !kind.epochOf);
}
