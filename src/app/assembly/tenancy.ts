import { AuditLog } from '../../security/audit/audit-log.ts';
import { auditedAuthenticator } from '../../security/audit/audited-authenticator.ts';
import type { Mirrorable } from './mirrors.ts';
import { openSchemas } from './schemas.ts';
import type { AssembledStore } from './store.ts';
import type { Config } from '../../base/config/config.ts';
import { fenceOlderGateways } from '../../data/metadata/keyspaces/older-gateways.ts';
import { SystemLog } from '../../data/metadata/system/system-log.ts';
import { SystemRecords } from '../../data/metadata/system/system-records.ts';
import { TenantAdministration } from '../../security/tenancy/administration.ts';
import { createAuthenticator, type Authenticator } from '../../security/tenancy/authenticate.ts';
import {
  createTokenVerifier,
  warnOfOperatorTokens,
} from '../../security/tenancy/json-web-tokens.ts';
import {
  apiKeyRecords,
  issuerRecords,
  tenantRecords,
} from '../../security/tenancy/tenant-record.ts';

export interface Tenancy {
  readonly tenants: TenantAdministration;
  readonly authenticator: Authenticator;
  readonly audit: AuditLog;
  /** The storage of the audit log and of marks. */
  readonly entries: SystemLog;
  /** The records that authentication reads. */
  readonly records: readonly Mirrorable[];
  close(): Promise<void>;
}

/** Opens the records of tenants, API keys, issuers, schemas and the audit log, so that repair covers them. */
export function openRecords(assembled: AssembledStore, auditDays: number) {
  const { deps, cluster } = assembled;
  openSchemas(assembled);
  const retentionMs = auditDays * 86_400_000;
  return {
    tenantRecords: new SystemRecords(deps, cluster, tenantRecords),
    apiKeyRecords: new SystemRecords(deps, cluster, apiKeyRecords),
    issuerRecords: new SystemRecords(deps, cluster, issuerRecords),
    entries: new SystemLog(deps, cluster, { name: 'audit', retentionMs }),
  };
}

export function openTenancy(options: {
  config: Pick<Config, 'auth' | 'auditDays' | 'signingKeys'>;
  mode: 'dev' | 'serve';
  assembled: AssembledStore;
}): Tenancy {
  const { config, mode, assembled } = options;
  const { deps, store, signer, cluster, directory } = assembled;
  const { clock, random, log } = deps;
  const { entries, ...records } = openRecords(assembled, config.auditDays);
  const tenants = new TenantAdministration({
    ...records,
    store: {
      keyspaces: store.keyspaces,
      dropKeyspace: ({ tenant }, name) => directory.drop(tenant, name, { evenIfModel: true }),
    },
    schemas: openSchemas(assembled),
    auth: config.auth,
    fenceOlderGateways: (action, feature = 'users') =>
      fenceOlderGateways(deps, cluster, action, feature),
    signingKeys: config.signingKeys,
    clock,
    random,
    log,
  });
  const { apiKeys, anonymousTenant, jwt, identityProviders } = config.auth;
  if (jwt) warnOfOperatorTokens(jwt, log);
  for (const provider of identityProviders) tenants.providerTokens.prefetch(provider);
  const authenticator = createAuthenticator({
    clock,
    apiKeys,
    anonymousTenant,
    anonymousRole: mode === 'dev' ? 'OPERATOR' : 'ADMIN',
    directory: tenants,
    tokens: jwt && createTokenVerifier(jwt, clock, log),
  });
  const sweeping = tenants.startSweeping(deps.duty);
  const audit = new AuditLog({ entries, signer, clock, log });
  const recording = audit.start();
  return {
    tenants,
    authenticator: auditedAuthenticator(authenticator, audit),
    audit,
    entries,
    records: Object.values(records),
    async close() {
      sweeping.stop();
      await recording.stop();
    },
  };
}
