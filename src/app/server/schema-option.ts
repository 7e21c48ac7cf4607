import { fileURLToPath } from 'node:url';
import type { LoadedExtensions } from '../../api/graphql/extensions/extensions.ts';
import type { GatewayDeps } from '../../api/gateway/gateway-deps.ts';
import { checkSchemaFile } from '../../api/graphql/schema-file/check-file.ts';
import { pushAtStartup, type StartupPush } from '../../api/graphql/schema-file/startup-push.ts';
import { StoreError } from '../../base/errors.ts';
import { formatRefusal, type SchemaSource } from '../cli/schema/format.ts';
import { readSchemaFile, refusalOf } from '../cli/schema/push-client.ts';

export interface StartupSchema extends SchemaSource, Pick<StartupPush, 'base'> {
  readonly tenant: string;
}

/** Reads and checks the `schema` option, before any database starts. Text differs from a path by its braces. */
export function readSchemaOption(
  option: string | URL,
  extensions: LoadedExtensions | undefined,
): Omit<StartupSchema, 'tenant'> {
  const file = option instanceof URL ? fileURLToPath(option) : option;
  const isText = typeof option === 'string' && option.includes('{');
  const source = isText ? { file: 'schema', sdl: option } : { file, sdl: readSchemaFile(file) };
  const checked = checkSchemaFile(source.sdl, extensions);
  if ('problems' in checked) throw new Error(formatRefusal(source, checked).trimEnd());
  if (checked.unfit.length > 0) throw new Error(`${source.file}: ${checked.unfit.join(' ')}`);
  return { ...source, base: checked.base };
}

/** Only a development cluster accepts changes that can break clients. */
export async function pushSchemaOption(deps: GatewayDeps, schema: StartupSchema): Promise<void> {
  const tenant = await deps.tenants.tenants
    .find(schema.tenant)
    .then((found) => found ?? deps.tenants.tenants.ensure(schema.tenant));
  if (!tenant || tenant.record.isDropped)
    throw new Error(`Cannot push ${schema.file}: tenant "${schema.tenant}" was dropped.`);
  try {
    await pushAtStartup(deps, { ...schema, tenant: tenant.storedName, force: deps.mode === 'dev' });
  } catch (error) {
    const refusal = error instanceof StoreError && refusalOf(error.details);
    if (!refusal) throw error;
    const howToForce = `run "quorate push --force" before this version starts`;
    throw new Error(formatRefusal(schema, refusal, { howToForce }).trimEnd(), { cause: error });
  }
}
