import { execute, parse } from 'graphql';
import { assembleSchemas } from '../../../../src/app/assembly/schemas.ts';
import { AuditLog } from '../../../../src/security/audit/audit-log.ts';
import { stringifyResult } from '../../../../src/base/json/raw.ts';
import { createRequestContext } from '../../../../src/api/graphql/request-context.ts';
import { createExecutableSchema } from '../../../../src/api/graphql/schema.ts';
import { Admission } from '../../../../src/security/quotas/admission.ts';
import { pushQuotaCheck } from '../../../../src/security/quotas/push-quota.ts';
import { SystemLog } from '../../../../src/data/metadata/system/system-log.ts';
import { simulated } from '../../../feed/simulated.ts';

const schema = createExecutableSchema();

export const admin = { tenant: 't', role: 'ADMIN', credential: 'admin' };

const mutation = `mutation ($sdl: String!, $dryRun: Boolean, $force: Boolean, $expectedVersion: Int) {
  pushSchema(sdl: $sdl, dryRun: $dryRun, force: $force, expectedVersion: $expectedVersion) {
    version applied changes { description breaking } building { keyspace name }
  }
}`;

/** Runs the body on two simulated gateways. */
export function withGateways(body) {
  return simulated(async (world) => {
    const [here, there] = world.gateways.map(({ assembled }) => connect(assembled));
    await body({ world, here, there, clock: here.assembled.deps.clock });
  });
}

/** Returns shortcuts for the tenant `t`. `run` and `push` throw the resolver's error. */
export function connect(assembled, tenant = 't') {
  const { store, directory, deps, cluster, signer, jobs } = assembled;
  const quota = {};
  const admission = new Admission({ clock: deps.clock, quotaOf: () => quota });
  const entries = new SystemLog(deps, cluster, { name: 'audit', retentionMs: 3_600_000 });
  const audit = new AuditLog({ ...deps, entries, signer });
  const schemas = assembleSchemas(assembled, pushQuotaCheck({ store, admission }), audit);
  const tenants = { getOwnTenant: (principal) => ({ storedName: principal.tenant }) };
  const services = { ...deps, store, schemas, jobs, admission, audit, tenants };
  const caller = { ...admin, tenant };
  const run = async (query, { as = caller, ...variableValues } = {}) => {
    const request = { principal: as, transport: 'http', preferences: {} };
    const contextValue = createRequestContext(services, request);
    const document = parse(query);
    const { data, errors } = await execute({ schema, document, variableValues, contextValue });
    if (errors) throw errors[0].originalError ?? errors[0];
    return Object.values(JSON.parse(stringifyResult(data)))[0];
  };
  return {
    ...{ assembled, store, directory, schemas, quota, audit, run },
    /** The tenant's audit records, oldest first. */
    audited: async () => (await audit.page(tenant, { first: 100 })).records.toReversed(),
    push: (sdl, options) => run(mutation, { sdl, ...options }),
    keyspace: (name) => directory.reload(tenant, name),
    put: (keyspace, key, value) =>
      store.put(caller, { keyspace, key, value: JSON.stringify(value), overwrite: true }, {}),
    value: async (keyspace, key) =>
      JSON.parse((await store.get(caller, { keyspace, key }, {})).entry.live[0].value),
    /** Everything that a push can change. */
    state: async () => [await directory.list(tenant), await schemas.reload(tenant)],
  };
}

export function failure(promise) {
  return promise.then(
    () => Promise.reject(new Error('expected a failure')),
    (error) => error,
  );
}

/** Calls `fault` before a gateway's nth change of a system record. The change then gets a new deadline. */
export function beforeStep({ deps: { consensus, clock } }, step, fault) {
  const run = consensus.run.bind(consensus);
  let count = 0;
  consensus.run = async (key, request) => {
    if (key.ref.tenant !== '$system' || ++count !== step) return run(key, request);
    await fault();
    return run(key, {
      ...request,
      plan: { ...request.plan, deadlineMs: clock.monotonicMs() + 5_000 },
    });
  };
}
