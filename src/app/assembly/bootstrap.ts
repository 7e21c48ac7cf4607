import { ensureIndex } from './configured-indexes.ts';
import { reconcileRules } from './configured-rules.ts';
import type { AssembledStore } from './store.ts';
import type { Config, KeyspaceConfig } from '../../base/config/config.ts';
import { settingsWithDefaults } from '../../data/metadata/keyspaces/keyspace-record.ts';
import type { Keyspace, KeyspaceSettings } from '../../data/metadata/keyspaces/keyspace.ts';
import { StoreError } from '../../base/errors.ts';
import { FailureLog } from '../../base/runtime/failure-log.ts';
import { forEachLimited } from '../../base/runtime/limiter.ts';
import type { TenantAdministration } from '../../security/tenancy/administration.ts';
import { isLive } from '../../security/tenancy/tenant-directory.ts';

const retryMs = { atStartup: 500, inBackground: 2_000 };
/** Maximum time that startup waits for unavailable replicas. */
const startupWaitMs = 15_000;
/** Limit on concurrent tenant creation. Without it, thousands of tenants would time out together. */
const maxConcurrentTenants = 64;

/** The creation of the configured tenants and keyspaces, which may continue in the background. */
export interface Bootstrap {
  isComplete(): boolean;
  stop(): void;
}

/**
 * Creates the configured tenants, keyspaces and indexes that do not exist yet. Other gateways may do the same
 * concurrently. Tenants that an operator has dropped are not recreated.
 *
 * If the replicas are still unavailable after `startupWaitMs`, it resolves and keeps retrying in the background.
 */
export async function bootstrap(
  assembled: AssembledStore,
  { tenants, registry }: Pick<TenantAdministration, 'tenants' | 'registry'>,
  config: Pick<Config, 'auth' | 'keyspaces' | 'overwriteRules'>,
): Promise<Bootstrap> {
  const { auth, keyspaces } = config;
  const retrier = new Retrier(assembled.deps);
  const ensureTenant = async (tenant: string): Promise<void> => {
    const tenantRecord = await retrier.run({ tenant }, () => tenants.ensure(tenant));
    if (!tenantRecord || !isLive(tenantRecord)) return;
    const storedTenant = tenantRecord.storedName;
    for (const { indexes = [], ...keyspace } of keyspaces.filter((own) => own.tenant === tenant)) {
      const subject = { tenant, keyspace: keyspace.name };
      await retrier.run(subject, () => createIfAbsent(assembled, storedTenant, keyspace, config));
      for (const index of indexes)
        await retrier.run(subject, () =>
          ensureIndex(assembled, { ...subject, storedTenant, index }),
        );
    }
    for (const provider of auth.identityProviders.filter((entry) => entry.tenant === tenant))
      await reportOverride(assembled, registry, provider);
  };
  let isComplete = false;
  const done = forEachLimited(configuredTenants(config), maxConcurrentTenants, (tenant) =>
    ensureTenant(tenant).catch((error: unknown) => {
      // End the other tenants' retries, which would otherwise delay the error.
      retrier.stop();
      throw error;
    }),
  ).then(() => {
    isComplete = true;
    retrier.finish();
  });
  await Promise.race([done, retrier.movedToBackground]);
  return { isComplete: () => isComplete, stop: () => retrier.stop() };
}

export function configuredTenants({
  auth,
  keyspaces,
}: Pick<Config, 'auth' | 'keyspaces'>): ReadonlySet<string> {
  const owned = [...auth.apiKeys, ...auth.identityProviders, ...keyspaces];
  const tenants = [auth.anonymousTenant, auth.jwt?.tenant, ...owned.map(({ tenant }) => tenant)];
  return new Set(tenants.filter((tenant) => tenant !== undefined));
}

/** Returns the configured keyspaces as `tenant/name`. */
export function configuredKeyspaces({ keyspaces }: Pick<Config, 'keyspaces'>): ReadonlySet<string> {
  return new Set(keyspaces.map(({ tenant, name }) => `${tenant}/${name}`));
}

/** Logs a configured provider that overlaps another tenant's stored one. The check is skipped during an outage. */
async function reportOverride(
  { deps }: AssembledStore,
  registry: TenantAdministration['registry'],
  { tenant, issuer, audience }: Config['auth']['identityProviders'][number],
): Promise<void> {
  const rival = await registry.rivalOf(tenant, { issuer, audience }).catch(() => undefined);
  if (!rival) return;
  deps.log.error(
    { tenant, issuer, audience, owner: rival.tenant },
    rival.audience === audience
      ? "a configured identity provider overrides another tenant's; remove it from one of them"
      : 'a configured identity provider shares its issuer with another tenant; set an audience for both',
  );
}

async function createIfAbsent(
  assembled: AssembledStore,
  tenant: string,
  { tenant: tenantName, name, ...settings }: Omit<KeyspaceConfig, 'indexes'>,
  { overwriteRules }: Pick<Config, 'overwriteRules'>,
): Promise<void> {
  const { store, deps } = assembled;
  const caller = { tenant };
  const configured = withoutUndefined(settings);
  const existing = await store.keyspace(caller, name);
  if (existing) {
    const { rules, ...others } = configured;
    await reconcileRules(assembled, existing, { tenant: tenantName, rules, overwriteRules });
    const differing = differingSettings(existing, others);
    // The settings may have been changed on purpose since creation, so warn instead of reverting.
    if (differing.length > 0) {
      const message =
        'keyspace settings differ from the configuration, which only applies at creation; use updateKeyspace to change them';
      deps.log.warn({ tenant: tenantName, keyspace: name, differing }, message);
    }
    return;
  }
  try {
    await store.createKeyspace(caller, name, configured);
  } catch (error) {
    // Another gateway may have created it first.
    if (await store.keyspace(caller, name).catch(() => undefined)) return;
    throw error;
  }
}

function differingSettings(
  existing: Keyspace,
  configured: Partial<KeyspaceSettings>,
): readonly (keyof KeyspaceSettings)[] {
  // Normalize as the store does: it raises defaults below the minimum level and sorts split keys.
  const { replicationFactor } = existing;
  const expected = settingsWithDefaults({ ...existing, ...configured }, replicationFactor);
  const names = Object.keys(configured) as (keyof KeyspaceSettings)[];
  return names.filter(
    (field) => JSON.stringify(expected[field]) !== JSON.stringify(existing[field]),
  );
}

/** Retries the steps of one bootstrap until they succeed or the gateway stops. */
class Retrier {
  readonly #deps: AssembledStore['deps'];
  readonly #failures: FailureLog;
  readonly #startupDeadlineMs: number;
  readonly #background = Promise.withResolvers<undefined>();
  #state: 'startup' | 'background' | 'stopped' = 'startup';

  constructor(deps: AssembledStore['deps']) {
    this.#deps = deps;
    this.#failures = new FailureLog(deps);
    this.#startupDeadlineMs = deps.clock.monotonicMs() + startupWaitMs;
  }

  /** Resolves at the first failure after `startupWaitMs`. */
  get movedToBackground(): Promise<undefined> {
    return this.#background.promise;
  }

  /** Resolves to undefined if the store rejects the step as invalid, or after `stop`. */
  async run<T>(
    subject: { tenant: string; keyspace?: string },
    step: () => Promise<T>,
  ): Promise<T | undefined> {
    while (this.#state !== 'stopped') {
      try {
        return await step();
      } catch (error) {
        if (error instanceof StoreError && error.code === 'BAD_USER_INPUT') {
          const fields = { ...subject, reason: error.message };
          this.#deps.log.error(fields, 'cannot create a configured tenant or keyspace');
          return undefined;
        }
        await this.#delayAfter(error, subject);
      }
    }
    return undefined;
  }

  finish(): void {
    if (this.#state === 'background')
      this.#failures.recovered('the configured tenants and keyspaces now exist');
  }

  stop(): void {
    this.#state = 'stopped';
  }

  async #delayAfter(error: unknown, subject: object): Promise<void> {
    const { clock } = this.#deps;
    if (this.#state === 'stopped') return;
    if (this.#state === 'startup') {
      if (!(error instanceof StoreError)) throw error;
      if (clock.monotonicMs() <= this.#startupDeadlineMs) return clock.sleep(retryMs.atStartup);
      this.#state = 'background';
      this.#background.resolve(undefined);
    }
    this.#failures.failed(
      { ...subject, reason: error instanceof Error ? error.message : String(error) },
      'cannot create the configured tenants and keyspaces yet; retrying, and reporting not ready until they exist',
    );
    // Unlike `sleep`, this timer does not keep a stopped gateway's process alive.
    await new Promise<void>((resume) => clock.after(retryMs.inBackground, resume));
  }
}

function withoutUndefined<T extends object>(
  settings: T,
): { [K in keyof T]: Exclude<T[K], undefined> } {
  const entries = Object.entries(settings).filter(([, value]) => value !== undefined);
  return Object.fromEntries(entries) as { [K in keyof T]: Exclude<T[K], undefined> };
}
