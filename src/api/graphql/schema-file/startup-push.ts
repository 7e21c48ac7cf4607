/** Pushes the schema file of a gateway that runs inside an application. */
import { execute, parse, type GraphQLSchema } from 'graphql';
import { backoffMs } from '../../../base/runtime/backoff.ts';
import { findStoreError } from '../mask-errors.ts';
import { createRequestContext, type Services } from '../request-context.ts';

export interface StartupPush {
  readonly base: GraphQLSchema;
  readonly sdl: string;
  /** The tenant's stored name. */
  readonly tenant: string;
  readonly force: boolean;
}

const mutation =
  'mutation ($sdl: String!, $force: Boolean!) { pushSchema(sdl: $sdl, force: $force) { version } }';
const retryForMs = 60_000;

/** Retries transient failures, such as that another instance is pushing the same file. Rejects with `StoreError`. */
export async function pushAtStartup(services: Services, push: StartupPush): Promise<void> {
  const { clock, random } = services;
  const deadlineMs = clock.monotonicMs() + retryForMs;
  for (;;) {
    try {
      if (await isDue(services, push)) await send(services, push);
      return;
    } catch (error) {
      const cause = findStoreError(error);
      if (!cause?.retryable || clock.monotonicMs() > deadlineMs) throw cause ?? error;
    }
    await clock.sleep(backoffMs({ initialMs: 1_000, maxMs: 1_000 }, 0, random));
  }
}

/** An instance of an earlier release can start after a later one. Its push would bring back the earlier rules. */
async function isDue({ schemas, log }: Services, { sdl, tenant, force }: StartupPush) {
  if ((await schemas.find(tenant))?.sdl === sdl) return false;
  const current = await schemas.reload(tenant);
  if (force || !current) return true;
  const kept = await schemas.history(tenant, current.version);
  const { version } = kept.find((one) => one.sdl === sdl) ?? {};
  if (version !== undefined && version < current.version)
    log.warn(
      `The "schema" option was not pushed, because it is version ${version}, and version ${current.version} has replaced it. To return to it, run "quorate push --version ${version}".`,
    );
  return version === undefined;
}

async function send(services: Services, { base, sdl, tenant, force }: StartupPush): Promise<void> {
  const context = createRequestContext(services, {
    principal: { tenant, role: 'ADMIN', credential: 'createQuorate' },
    ...{ transport: 'http', preferences: {}, variablesSource: () => undefined },
  });
  try {
    const { errors: [error] = [] } = await execute({
      ...{ schema: base, document: parse(mutation) },
      ...{ contextValue: context, variableValues: { sdl, force } },
    });
    if (error) throw error;
  } finally {
    context.reservation.release();
  }
}
