import { StoreError } from '../../../base/errors.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import type { Records } from '../../metadata/system/system-records.ts';
import { emptyHead, type SchemaHead } from './schema-records.ts';

interface LeaseDeps {
  readonly clock: Clock;
  readonly heads: Pick<Records<SchemaHead>, 'change'>;
  readonly tenant: string;
}

/** How long a push that died blocks the next one. */
export const leaseMs = 15_000;
export const renewAfterMs = 1_000;
/** A push that has not renewed its lease for this long counts as interrupted. */
const silentMs = 3_000;
/** How long a push waits for another one. */
const acquireMs = leaseMs + 3_000;
const pollMs = 200;

export function pushOvertaken(): StoreError {
  const message = 'This push stalled, and another gateway has taken it over.';
  return new StoreError('CONTENDED', message, { outcome: 'UNKNOWN' });
}

export function isLeased({ leasedUntilMs = 0 }: SchemaHead, nowMs: number): boolean {
  return leasedUntilMs > nowMs;
}

export function isRenewed(head: SchemaHead, nowMs: number): boolean {
  return isLeased(head, nowMs + leaseMs - silentMs);
}

/**
 * The exclusive right to push one tenant's schema. It lives in the record that holds the schema's version, so a push
 * that has lost it cannot commit. Every other record that a push writes checks its fencing token.
 */
export class PushLease {
  readonly tenant: string;
  readonly fence: number;
  /** True if the previous push never released the lease, and so may still be running. */
  readonly isTakeover: boolean;
  /** The fencing token of the previous holder. */
  readonly previousFence: number;
  /** The version that was published when the lease was taken. */
  readonly previousVersion: number;
  readonly #deps: LeaseDeps;
  #renewedMs: number;
  #isHeld = true;

  private constructor(deps: LeaseDeps, fence: number, previous: SchemaHead) {
    this.isTakeover = previous.leasedUntilMs !== undefined;
    this.previousFence = previous.fence;
    this.previousVersion = previous.version;
    this.#deps = deps;
    this.tenant = deps.tenant;
    this.fence = fence;
    this.#renewedMs = deps.clock.monotonicMs();
  }

  static async acquire(deps: LeaseDeps): Promise<PushLease> {
    const { clock } = deps;
    const deadlineMs = clock.monotonicMs() + acquireMs;
    while (clock.monotonicMs() < deadlineMs) {
      const lease = await PushLease.tryAcquire(deps, emptyHead);
      if (lease instanceof PushLease) return lease;
      await clock.sleep(pollMs);
    }
    const message = 'Another push of this schema is still running. Push again when it has ended.';
    throw new StoreError('CONTENDED', message);
  }

  /** Creates the tenant's record only if `initial` is given. */
  static async tryAcquire(
    deps: LeaseDeps,
    initial?: SchemaHead,
  ): Promise<PushLease | 'LEASED' | 'NO_SCHEMA'> {
    const { clock, heads, tenant } = deps;
    let previous = initial;
    const head = await heads.change(tenant, (before) => {
      previous = before?.fence ? before : initial;
      const nowMs = clock.nowMs();
      if (!previous || isLeased(previous, nowMs)) return undefined;
      // Tokens follow the clock, so they also grow after this record has been lost or rolled back.
      const fence = Math.max(previous.fence + 1, Math.floor(nowMs));
      return { version: previous.version, fence, leasedUntilMs: nowMs + leaseMs };
    });
    if (!previous) return 'NO_SCHEMA';
    return head ? new PushLease(deps, head.fence, previous) : 'LEASED';
  }

  /** Call it between steps. It writes only when a renewal is due. */
  async renew(): Promise<void> {
    if (this.#deps.clock.monotonicMs() - this.#renewedMs >= renewAfterMs) await this.confirm();
  }

  /** Renews the lease now, and sets the schema's version if one is given. Throws CONTENDED if the lease is lost. */
  async confirm(changes: { readonly version?: number } = {}): Promise<void> {
    const { clock } = this.#deps;
    this.#renewedMs = clock.monotonicMs();
    await this.#change((head) => ({ ...head, ...changes, leasedUntilMs: clock.nowMs() + leaseMs }));
  }

  /** Does not fail if the replicas are unreachable, because the lease then expires. */
  async release(): Promise<void> {
    if (!this.#isHeld) return;
    this.#isHeld = false;
    await this.#change(({ version, fence }) => ({ version, fence })).catch((error: unknown) => {
      if (!(error instanceof StoreError)) throw error;
    });
  }

  async #change(modify: (head: SchemaHead) => SchemaHead): Promise<void> {
    const changed = await this.#deps.heads.change(this.tenant, (head) =>
      head?.fence === this.fence ? modify(head) : undefined,
    );
    if (!changed) throw pushOvertaken();
  }
}
