import { hash } from 'node:crypto';
import {
  isSameProvider,
  normalizeIssuer,
  providersOverlap,
  type IdentityProvider,
  type ProviderId,
} from '../../../base/config/identity-providers.ts';
import { badInput, StoreError } from '../../../base/errors.ts';
import { backoffMs } from '../../../base/runtime/backoff.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import type { Random } from '../../../base/runtime/random.ts';
import type { Records } from '../../../data/metadata/system/system-records.ts';
import { LookupBudget } from '../lookup-budget.ts';
import type { Tenant, TenantDirectory } from '../tenant-directory.ts';
import type { IssuerRecord, Quota, Reservation, TenantRecord } from '../tenant-record.ts';
import { describeProvider } from './provider.ts';

interface Deps {
  readonly records: Records<IssuerRecord>;
  readonly tenants: TenantDirectory;
  readonly clock: Clock;
  readonly random: Random;
}

/** Picks the reservations that an update replaces. */
type Selector = (record: IssuerRecord | undefined) => readonly Reservation[];

type TenantProviderId = ProviderId & { readonly tenant: string };

const maxAudiences = 1_000;
const maxAttempts = 10;
const backoff = { initialMs: 20, maxMs: 1_000 };

/**
 * Stores tenants' identity providers, and ensures that those of different tenants never overlap.
 *
 * The tenant's record is the source of truth. An index by issuer holds one reservation per pair, which counts only
 * while that tenant's record lists the pair. Consensus covers one record at a time, so an update reads the tenant's
 * version, reserves its pairs, and writes the tenant only if the version is unchanged. To take over a reservation, a
 * gateway first increments the holder's version, which fails the holder's update if one is in flight. A crash at any
 * point leaves only a reservation that the next update can take over. A pair takes over all reservations that overlap
 * it in one write, because they share the issuer's record.
 */
export class ProviderRegistry {
  readonly #deps: Deps;
  readonly #lookups: LookupBudget;

  constructor(deps: Deps) {
    this.#deps = deps;
    this.#lookups = new LookupBudget(deps.clock, 'token issuers');
  }

  /** Returns an issuer's reservations, possibly from the cache. Throws OVERLOADED in a flood of unknown issuers. */
  async reservationsOf(issuer: string): Promise<readonly Reservation[]> {
    return (await this.#lookups.find(this.#deps.records, keyOf(issuer)))?.reservations ?? [];
  }

  /** Returns the name of the tenant that has this provider. Bypasses the cache, and adds no row to the index. */
  async ownerOf(provider: ProviderId): Promise<string | undefined> {
    const [row] = await this.#deps.records.list(keyOf(provider.issuer));
    const held = reservationIn(row?.record, provider);
    const record = held && (await this.#deps.tenants.readLatest(held.tenant));
    return record && findProvider(record, provider) ? held.tenant : undefined;
  }

  /** Returns a tenant other than `name` with a provider that overlaps this one. Reads like `ownerOf`. */
  async rivalOf(name: string, provider: ProviderId): Promise<TenantProviderId | undefined> {
    const { records, tenants } = this.#deps;
    const [row] = await records.list(keyOf(provider.issuer));
    for (const { tenant, audience } of contestedIn(row?.record, name, provider)) {
      const held = { tenant, issuer: provider.issuer, audience };
      const record = tenant === name ? undefined : await tenants.readLatest(tenant);
      if (record && findProvider(record, held)) return held;
    }
    return undefined;
  }

  /**
   * Replaces a tenant's providers, and its quota if one is given, in one write. Throws BAD_USER_INPUT if another tenant
   * has an overlapping provider.
   */
  async replace(
    name: string,
    providers: readonly IdentityProvider[],
    quota?: Quota,
  ): Promise<Tenant> {
    const { tenants, clock, random } = this.#deps;
    for (let attempt = 0; attempt < maxAttempts; attempt += 1) {
      const before = await tenants.requireLatest(name);
      const tenant =
        (await this.#reserveAll(name, providers)) &&
        (await tenants.setProviders(name, before, { providers, quota }));
      if (tenant) {
        const removed = before.identityProviders?.filter(
          (old) => !findProvider(tenant.record, old),
        );
        await this.release(name, removed ?? []);
        return tenant;
      }
      // Without jitter, two updates could keep taking each other's reservations.
      await clock.sleep(backoffMs(backoff, attempt, random));
    }
    const message = `Cannot set the identity providers of tenant "${name}": other updates keep interfering. Retry shortly.`;
    throw new StoreError('CONTENDED', message);
  }

  /** Removes reservations that a tenant no longer uses. This only keeps the index small, so failures are ignored. */
  async release(name: string, providers: readonly ProviderId[]): Promise<void> {
    try {
      for (const provider of providers) {
        const select: Selector = (record) =>
          contestedIn(record, name, provider).filter(({ tenant }) => tenant === name);
        const held = await this.#read(provider, select);
        if (held[0] && (await this.#revoke(held[0], provider)))
          await this.#swap(provider, { select, expected: held }, undefined);
      }
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
    }
  }

  /** Returns false if a concurrent update changed a reservation. */
  async #reserveAll(tenant: string, providers: readonly ProviderId[]): Promise<boolean> {
    for (const provider of providers) {
      const select: Selector = (record) => contestedIn(record, tenant, provider);
      const expected = await this.#read(provider, select);
      for (const held of expected)
        if (held.tenant !== tenant && !(await this.#revoke(held, provider)))
          throw providerTakenError(provider, `tenant "${held.tenant}"`, held);
      // A new ID, even for the tenant's own reservation, fails any takeover that began before this attempt.
      const next = { audience: provider.audience, tenant, id: this.#deps.random.hex(8) };
      if (!(await this.#swap(provider, { select, expected }, next))) return false;
    }
    return true;
  }

  /** Ensures that the holder can no longer use a reservation. Returns false if it already has the provider. */
  #revoke({ tenant, audience }: Reservation, { issuer }: ProviderId): Promise<boolean> {
    const isInUse = (record: TenantRecord) => !!findProvider(record, { issuer, audience });
    return this.#deps.tenants.fenceUnless(tenant, isInUse);
  }

  async #read({ issuer }: ProviderId, select: Selector): Promise<readonly Reservation[]> {
    let held: readonly Reservation[] = [];
    await this.#deps.records.change(keyOf(issuer), (current) => {
      held = select(current);
      return undefined;
    });
    return held;
  }

  /** Replaces the selected reservations with `next`. Returns false if they are no longer the expected ones. */
  async #swap(
    provider: ProviderId,
    { select, expected }: { select: Selector; expected: readonly Reservation[] },
    next: Reservation | undefined,
  ): Promise<boolean> {
    const record = await this.#deps.records.change(keyOf(provider.issuer), (current) => {
      const held = select(current);
      if (idsOf(held) !== idsOf(expected)) return undefined;
      const others = current?.reservations.filter((other) => !held.includes(other)) ?? [];
      if (!next) return others.length === 0 ? 'REMOVED' : { reservations: others };
      if (others.length < maxAudiences) return { reservations: [...others, next] };
      const message = `Issuer "${provider.issuer}" has too many audiences (limit ${maxAudiences}).`;
      throw new StoreError('LIMIT_EXCEEDED', message, { limit: maxAudiences, used: others.length });
    });
    return record !== undefined;
  }
}

export function findProvider(record: TenantRecord, id: ProviderId): IdentityProvider | undefined {
  if (record.isDropped) return undefined;
  return record.identityProviders?.find((provider) => isSameProvider(provider, id));
}

/** `held` is the owner's provider that overlaps this one. */
export function providerTakenError(
  provider: ProviderId,
  owner: string,
  held: Pick<ProviderId, 'audience'> = provider,
): StoreError {
  const problem =
    held.audience === provider.audience
      ? `already belongs to ${owner}. Remove it there, or use another audience`
      : `shares its issuer with ${owner}. Tenants can share an issuer only if all of them set an audience`;
  return badInput(
    `The identity provider with ${describeProvider(provider)} ${problem}.`,
    'identityProviders',
  );
}

/** Hashes the issuer, because an unverified token can put any text in it. */
function keyOf(issuer: string): string {
  return hash('sha256', normalizeIssuer(issuer), 'hex');
}

function reservationIn(record: IssuerRecord | undefined, { audience }: ProviderId) {
  return record?.reservations.find((reservation) => reservation.audience === audience);
}

/** Returns the reservations that a tenant must replace to use a provider: the pair's own, and others' that overlap. */
function contestedIn(record: IssuerRecord | undefined, name: string, provider: ProviderId) {
  return (record?.reservations ?? []).filter(({ tenant, audience }) =>
    tenant === name
      ? audience === provider.audience
      : providersOverlap({ issuer: provider.issuer, audience }, provider),
  );
}

function idsOf(reservations: readonly Reservation[]): string {
  return reservations.map(({ id }) => id).join();
}
