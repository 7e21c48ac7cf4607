import type { Footprint } from '../../../../data/service/footprint.ts';
import type { ChangesArguments, ChangeEvent } from '../../../../data/feed/change-event.ts';
import { checkLevel } from '../../../../security/quotas/allowed-levels.ts';
import type { WriteFlags } from '../../../../data/service/request-flags.ts';
import type {
  Call,
  EntryResult,
  KeyRef,
  PutManyResult,
  ResponseSizeMeter,
  Store,
} from '../../../../data/service/store.ts';
import { tenantNameOf, type Principal } from '../../../../security/tenancy/principal.ts';
import type { KeyRead } from '../../read-loader.ts';
import type { FieldArguments } from '../../consistency-options.ts';
import type { Services } from '../../request-context.ts';
import type { Completed, View } from './results.ts';
import type { Method } from './shapes.ts';

/** One call of a method, with checked arguments. */
export interface StoreCall {
  readonly method: Method;
  /** `keys` lists every key that a transaction or snapshot names. */
  readonly args: FieldArguments &
    ({ readonly keyspace: string } | { readonly keys: readonly KeyRef[] });
  /** The number of entries that the call may read or write, if it takes a list or returns a page. */
  readonly size?: number;
}

/** The means to send an admitted call. */
export interface Target extends WriteFlags {
  readonly store: Store;
  readonly services: Services;
  /** May batch the reads of several calls. */
  readonly get: (read: KeyRead) => Promise<EntryResult>;
  readonly call: Call & { readonly caller: Principal };
  /** The principal that pays for the call. */
  readonly payer: Principal;
}

export interface OpenFeed {
  readonly events: AsyncIterator<ChangeEvent>;
  readonly view: View;
  /** Converts the session token of an event. */
  readonly sessionOf: (token: string) => string | Promise<string>;
  /** Frees the feed's quota. Idempotent. */
  readonly release: () => void;
}

/** Decides who a `QuorateStore` acts as, and which quotas, defaults and session apply to its calls. */
export interface StoreScope {
  run<Result>(
    call: StoreCall,
    send: (target: Target) => Promise<Result>,
  ): Promise<Completed<Result>>;
  openFeed(args: ChangesArguments): Promise<OpenFeed>;
  /** Ends the scope's feeds. */
  readonly signal?: AbortSignal;
}

/** Matches the cost of a GraphQL field that selects little: 1, plus 1 for each entry of a list. */
export function costOf({ size = 0 }: Pick<StoreCall, 'size'>): number {
  // The service layer rejects sizes outside this range with a more specific error.
  return 1 + Math.min(Math.max(size, 0), 1_000);
}

export function recordCost({ metrics }: Services, { tenant }: Principal, cost: number): void {
  metrics.tenantCost.inc({ tenant: metrics.tenantLabels.labelFor(tenantNameOf(tenant)) }, cost);
}

export function tokenOf(result: unknown): string | undefined {
  const { session, isUntracked } = result as Partial<PutManyResult>;
  return isUntracked ? undefined : session;
}

export function plainView({ store, clock }: Services, caller: Principal): View {
  return {
    clock,
    caller,
    errorOf: (error) => error,
    contextOf: (entry) => store.contextOf(entry, caller),
    receiptOf: (receipt) => receipt,
  };
}

/**
 * Holds the values that one call reads in the gateway's byte budget, and limits their size. The operation's own meter
 * would not do: it only grows, and a subscription makes any number of calls.
 */
export async function withMeter<Result>(
  { admission }: Services,
  payer: Principal,
  work: (meter: ResponseSizeMeter) => Promise<Result>,
  footprint?: Footprint,
): Promise<Result> {
  const reservation = admission.budget.reserve(admission.holderOf(payer), false, footprint);
  try {
    return await work(admission.budget.createResponseMeter(reservation, payer.role));
  } finally {
    reservation.release();
  }
}

/** Opens a feed at a level that the tenant's quota allows. Calls `release` if that fails. */
export async function subscribe(
  { admission, changes }: Services,
  caller: Principal,
  args: ChangesArguments,
  release: () => void,
): Promise<AsyncIterator<ChangeEvent>> {
  try {
    const { allowedLevels } = admission.of(caller.tenant).quota;
    if (allowedLevels && args.consistency) checkLevel(allowedLevels, args.consistency);
    return await changes.subscribe(caller, { ...args, allowedLevels });
  } catch (error) {
    release();
    throw error;
  }
}
