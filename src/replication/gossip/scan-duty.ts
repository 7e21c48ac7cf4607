import type { Clock } from '../../base/runtime/clock.ts';
import { repeat, type Loop, type LoopOptions } from '../../base/runtime/loop.ts';

/** A gateway that could scan for the others. */
export interface ScanCandidate {
  readonly gatewayId: string;
  /** The IDs of the replicas that are UP for it. */
  readonly reaches: readonly string[];
  /** The highest level of a feature that it knows to be in use. It does not scan for the work of others. */
  readonly level: number;
  /** False if its loops have slowed down; see `IdleScheduler`. */
  readonly isActive: boolean;
}

/** How long a gateway relies on another's heartbeat. It covers the intervals of both gateways' exchanges. */
export const trustMs = { active: 5_000, idle: 7_000 } as const;

/**
 * Decides whether this gateway scans the replicas for work that no gateway knows of, such as expired cells. It leaves
 * that to any live gateway that can scan everything that it can. Each side of a partition therefore has its own.
 *
 * Like a lease, this only avoids duplicate work. Without heartbeats from others, a gateway is on duty.
 */
export class ScanDuty {
  /** True if another gateway was serving requests as of the last `update`. */
  hasActivePeer = false;
  readonly #clock: Clock;
  #relievedUntilMs = -Infinity;
  #overlapUntilMs = -Infinity;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get isOnDuty(): boolean {
    const nowMs = this.#clock.monotonicMs();
    return nowMs >= this.#relievedUntilMs || nowMs < this.#overlapUntilMs;
  }

  /** Keeps a gateway that has just started off duty until the first `update`. */
  awaitPeers(): void {
    this.#relievedUntilMs = this.#clock.monotonicMs() + trustMs.active;
  }

  update(own: ScanCandidate, peers: readonly (ScanCandidate & { readonly ageMs: number })[]): void {
    const nowMs = this.#clock.monotonicMs();
    this.hasActivePeer = peers.some(({ isActive, ageMs }) => isActive && ageMs < trustMs.idle);
    const forMs = own.isActive ? trustMs.active : trustMs.idle;
    // Two gateways may each see an outdated heartbeat in which the other ranks higher, so neither stops at once.
    if (nowMs >= this.#relievedUntilMs) this.#overlapUntilMs = nowMs + trustMs.active;
    const ages = peers.filter((peer) => outranks(peer, own)).map(({ ageMs }) => Math.max(0, ageMs));
    this.#relievedUntilMs = nowMs + forMs - Math.min(...ages);
  }
}

/** A gateway that is off duty runs one in this many of its rare sweeps. */
const offDutyTurns = 12;

/**
 * Repeats a sweep whose interval is minutes long. The duty may pass among processes that never live that long, so the
 * other gateways sweep too, but less often.
 */
export function repeatOnDuty(
  options: LoopOptions & { readonly duty: Pick<ScanDuty, 'isOnDuty'> },
  sweep: () => Promise<void>,
): Loop {
  let skipped = 0;
  return repeat(options, async () => {
    skipped = options.duty.isOnDuty ? 0 : (skipped + 1) % offDutyTurns;
    if (skipped === 0) await sweep();
  });
}

/** A strict partial order, so some gateway is outranked by none. */
function outranks(a: ScanCandidate, b: ScanCandidate): boolean {
  return covers(a, b) && (a.gatewayId < b.gatewayId || !covers(b, a));
}

function covers(a: ScanCandidate, b: ScanCandidate): boolean {
  const reached = new Set(a.reaches);
  const isAsActive = a.isActive || !b.isActive;
  return isAsActive && a.level >= b.level && b.reaches.every((id) => reached.has(id));
}
