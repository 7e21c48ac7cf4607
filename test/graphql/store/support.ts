import { readFileSync } from 'node:fs';
import { buildSchema, parse } from 'graphql';
import { assembleAccess } from '../../../src/app/assembly/access.ts';
import {
  createQuorateContext,
  enterField,
} from '../../../src/api/graphql/extensions/create-context.ts';
import { createRequestContext } from '../../../src/api/graphql/request-context.ts';
import { Admission } from '../../../src/security/quotas/admission.ts';
import { limitStore } from '../../../src/security/quotas/limited-store.ts';
import { StorageUsage } from '../../../src/security/quotas/storage-usage.ts';
import { silentLog as log } from '../../../src/base/runtime/log.ts';
import { createMetrics } from '../../../src/base/runtime/metrics.ts';
import { signSessionForEntry } from '../../../src/data/service/sessions/session-token.ts';
import { withSignedWriteIds } from '../../../src/data/service/signing/signed-write-ids.ts';
import { rules } from '../../access/support.ts';
import { simulated } from '../../feed/simulated.ts';
import { memoryTenants } from '../../support/memory-records.ts';

export const schema = buildSchema(
  readFileSync(new URL('../../../schema.graphql', import.meta.url), 'utf8'),
);
export const writer = { tenant: 't', role: 'WRITER' };
export const app = (key, more = {}) => ({ keyspace: 'app', key, ...more });

const metrics = createMetrics();

/**
 * Runs the body on a simulated cluster with quotas and access rules. Tenant `t` has the keyspaces `app`, which has the
 * rules, and `docs`, which merges and has none.
 */
export function withStore(body, quota = {}) {
  return simulated(async (world) => {
    await world.createKeyspace('t', 'app', { rules });
    await world.createKeyspace('t', 'docs', { conflicts: 'MERGE' });
    const gateway = createServices(world.gateways[0]);
    await gateway.services.tenants.tenants.create('t', quota);
    const start = (principal, options) => startOperation(gateway.services, principal, options);
    await body({ world, start, ...gateway });
  });
}

function createServices({ assembled, feed, process: { clock } }) {
  const signed = withSignedWriteIds(assembled.store, assembled.signer);
  const tenants = memoryTenants(signed, clock);
  const admission = new Admission({ clock, quotaOf: (name) => tenants.tenants.quotaOf(name) });
  const sizes = new StorageUsage({ clock, log, store: signed, gossipTables: [] });
  const limited = limitStore({ store: signed, admission, sizes });
  const access = assembleAccess({ assembled, store: limited });
  const [reads, rejections] = [[], []];
  const read = (call, request) => {
    if (['get', 'getEach'].includes(request.kind)) reads.push(request.keys ?? [request.key]);
    return access.store.read(call, request);
  };
  const store = { ...access.store, read };
  const audit = { recordRejection: (_caller, event) => rejections.push(event) };
  const openFeeds = new Set();
  const changes = trackFeeds(access.protectFeed(withSessions(feed, assembled.signer)), openFeeds);
  const services = { store, changes, tenants, admission, audit, metrics, clock, log };
  return { services, reads, rejections, openFeeds, signer: assembled.signer };
}

/** The simulator's feed leaves the session tokens of its events empty. */
function withSessions(feed, signer) {
  return {
    async subscribe(caller, args) {
      const events = await feed.subscribe(caller, args);
      async function next() {
        const step = await events.next();
        if (!step.value?.entry) return step;
        const session = signSessionForEntry(signer, caller.tenant, step.value.entry);
        return { done: false, value: { ...step.value, session } };
      }
      return {
        next,
        return: () => events.return(),
        [Symbol.asyncIterator]() {
          return this;
        },
      };
    },
  };
}

function trackFeeds(feed, open) {
  return {
    async subscribe(caller, args) {
      const events = await feed.subscribe(caller, args);
      open.add(events);
      const close = () => (open.delete(events), events.return());
      return { next: () => events.next(), return: close };
    },
  };
}

/** Returns the context of a custom resolver. With `operation: null`, no field has started yet. */
function startOperation(services, principal, { operation = 'mutation', ...preferences } = {}) {
  const request = createRequestContext(services, {
    ...{ principal, preferences, transport: 'http' },
    variablesSource: () => undefined,
  });
  const controller = new AbortController();
  const context = createQuorateContext(request, controller.signal);
  const infoOf = (header) => {
    const [definition] = parse(`${header} { custom }`).definitions;
    const parentType = schema.getRootType(definition.operation);
    return { schema, parentType, operation: definition, variableValues: {}, fieldName: 'custom' };
  };
  const enter = (header) => enterField(request, infoOf(header));
  if (operation) enter(operation);
  const token = () => request.outgoing.sessions.join(',');
  return { ...context, request, enter, infoOf, token, end: () => controller.abort() };
}

/** Resolves with the error of a call that must fail. */
export const errorOf = (call) =>
  call.then(
    () => Promise.reject(new Error('the call succeeded')),
    (error) => error,
  );
