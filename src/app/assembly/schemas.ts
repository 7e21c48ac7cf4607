import type { AuditLog } from '../../security/audit/audit-log.ts';
import { recordPushEnding } from '../../security/audit/push-ending.ts';
import { reviewSchema } from '../../api/graphql/models/push/review.ts';
import type { Loop } from '../../base/runtime/loop.ts';
import { listKeyspaces } from '../../data/metadata/keyspaces/mirrored-keyspaces.ts';
import type { SchemaService } from '../../data/schemas/pushes/push-api.ts';
import { PushFinisher } from '../../data/schemas/pushes/push-finisher.ts';
import { pushSchema, type PushDeps } from '../../data/schemas/pushes/push.ts';
import { SchemaDirectory } from '../../data/schemas/pushes/schema-directory.ts';
import { planWrites } from '../../data/schemas/pushes/write-plan.ts';
import type { AssembledStore } from './store.ts';

const opened = new WeakMap<AssembledStore['directory'], SchemaDirectory>();

/** Opens the system records of pushed schemas, once per store. This also makes them known to repair. */
export function openSchemas({ deps, cluster, directory }: AssembledStore): SchemaDirectory {
  const schemas = opened.get(directory) ?? new SchemaDirectory(deps, cluster, { directory });
  opened.set(directory, schemas);
  return schemas;
}

/** `startFinishing` starts the loop that resumes interrupted pushes. */
export function assembleSchemas(
  assembled: AssembledStore,
  checkQuotas: PushDeps['checkQuotas'] = () => Promise.resolve(),
  audit?: Pick<AuditLog, 'recordAction'>,
): SchemaService & { startFinishing(): Loop } {
  const { deps: coordinator, cluster, directory, indexBuilder, intents, timeouts } = assembled;
  const schemas = openSchemas(assembled);
  const deps: PushDeps = {
    coordinator,
    cluster,
    directory,
    indexBuilder,
    schemas,
    partitioners: assembled.topology?.partitioners,
    checkQuotas,
    review: reviewSchema,
    onEnded: async (push, ending) => audit && recordPushEnding(audit, push, ending),
  };
  const finisher = new PushFinisher({ ...deps, intents, timeouts });
  assembled.store.health.listPushes = () => finisher.conditions();
  return {
    startFinishing: () => assembled.jobs.start(finisher),
    getFresh: (tenant) => schemas.getFresh(tenant),
    cachedVersion: (tenant) => schemas.cachedVersion(tenant),
    find: (tenant, deadlineMs) => schemas.find(tenant, deadlineMs),
    reload: (tenant) => schemas.reloadUnlessCutOff(tenant),
    history: (tenant, current) => schemas.history.list(tenant, current),
    push: (caller, request) => pushSchema(deps, caller, request),
    async planWrites(caller, { models }) {
      const keyspaces = await listKeyspaces(directory, caller, { mayBeStale: true });
      return planWrites(models, new Map(keyspaces.map((keyspace) => [keyspace.name, keyspace])));
    },
  };
}
