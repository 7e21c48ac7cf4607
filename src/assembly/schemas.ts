import type { SchemaService } from '../service/schemas/push-api.ts';
import { pushSchema, type PushDeps } from '../service/schemas/push.ts';
import { SchemaDirectory } from '../service/schemas/schema-directory.ts';
import type { AssembledStore } from './store.ts';

const opened = new WeakMap<AssembledStore['directory'], SchemaDirectory>();

/** Opens the system records of pushed schemas, once per store. This also makes them known to repair. */
export function openSchemas({ deps, cluster, directory }: AssembledStore): SchemaDirectory {
  const schemas = opened.get(directory) ?? new SchemaDirectory(deps, cluster, { directory });
  opened.set(directory, schemas);
  return schemas;
}

export function assembleSchemas(
  assembled: AssembledStore,
  checkQuotas: PushDeps['checkQuotas'] = () => Promise.resolve(),
): SchemaService {
  const { deps: coordinator, cluster, directory, indexBuilder } = assembled;
  const schemas = openSchemas(assembled);
  const deps = { coordinator, cluster, directory, indexBuilder, schemas, checkQuotas };
  return {
    getFresh: (tenant) => schemas.getFresh(tenant),
    find: (tenant, deadlineMs) => schemas.find(tenant, deadlineMs),
    reload: (tenant) => schemas.reloadUnlessCutOff(tenant),
    push: (caller, request) => pushSchema(deps, caller, request),
  };
}
