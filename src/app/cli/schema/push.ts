import type { PushResult } from '../../../data/schemas/pushes/push-api.ts';
import { integerFlag, UsageError, type Flags } from '../args.ts';
import { getGatewayAddress } from '../client/action.ts';
import type { CliContext } from '../context.ts';
import { exitCodes } from '../exit-codes.ts';
import { waitForBuild } from '../indexes/create.ts';
import { formatFailure } from '../indexes/format.ts';
import { createReader, readFailure, requireLatest } from '../indexes/index-client.ts';
import { stopOnInterrupt } from '../interrupt.ts';
import { pushTimeoutMs } from '../specs/schema-commands.ts';
import { formatRefusal, formatResult, formatWarnings, type SchemaSource } from './format.ts';
import { notKept, readVersion, versionFlag } from './history.ts';
import { createJobDisplay, readJobs } from './jobs.ts';
import { readSchemaFile, readTarget, sendPush } from './push-client.ts';

export async function pushCommand(
  flags: Flags,
  ctx: CliContext,
  [path]: readonly string[],
): Promise<number> {
  const address = getGatewayAddress({ 'timeout-ms': String(pushTimeoutMs), ...flags }, ctx);
  const expectedVersion = integerFlag(flags, 'expected-version', { min: 0, max: 2 ** 31 - 1 });
  const { file, sdl } = await readSource(path, flags, ctx);
  const dryRun = flags['dry-run'] === true;
  const force = flags['force'] === true;
  const variables = { sdl, dryRun, force, expectedVersion, fromVersion: versionFlag(flags) };
  const isJson = flags['json'] === true;
  const target = isJson ? {} : await readTarget(address);
  const response = await sendPush(address, variables, ctx);
  if ('refused' in response) {
    if (isJson) ctx.print(toJson(response));
    else ctx.printErr(formatRefusal({ file, sdl }, response.refused, target));
    return 1;
  }
  const result = response.pushSchema;
  if (!isJson)
    ctx.print(
      formatWarnings({ file, sdl }, result) +
        formatResult(file, result, { ...target, isDryRun: dryRun }),
    );
  const mustWait = !dryRun && flags['no-wait'] !== true;
  const { building, exitCode } = mustWait
    ? await waitForIndexes(result.building, flags, ctx)
    : { building: result.building, exitCode: exitCodes.ok };
  if (isJson) ctx.print(toJson({ pushSchema: { ...result, building } }));
  else if (!mustWait) ctx.printErr(building.map(formatBuilding).join(''));
  return exitCode;
}

async function readSource(
  path: string | undefined,
  flags: Flags,
  ctx: CliContext,
): Promise<SchemaSource> {
  const version = versionFlag(flags);
  if (version === undefined) {
    if (path === undefined) throw new UsageError('Missing FILE.');
    return { file: path, sdl: readSchemaFile(path) };
  }
  if (path !== undefined) throw new UsageError('Give either FILE or --version, not both.');
  const sdl = await readVersion(createReader(flags, ctx), version);
  if (sdl === undefined) throw new Error(notKept(version));
  return { file: `version ${version}`, sdl };
}

export function formatBuilding({ keyspace, name }: PushResult['building'][number]): string {
  return `Index ${keyspace}.${name} is not ready yet. "quorate jobs" shows its progress.\n`;
}

/** Returns the indexes that did not become ready. */
async function waitForIndexes(
  indexes: PushResult['building'],
  flags: Flags,
  ctx: CliContext,
): Promise<{ building: PushResult['building']; exitCode: number }> {
  const read = createReader(flags, ctx);
  const interrupt = stopOnInterrupt();
  const display = createJobDisplay(ctx);
  const failed = [];
  try {
    for (const [position, { keyspace, name }] of indexes.entries()) {
      const index = (await requireLatest(read, keyspace)).find((found) => found.name === name);
      if (!index) throw new Error(`Index ${keyspace}.${name} was dropped by a later push.`);
      const show = async (progress: number): Promise<void> => {
        // The wait does not depend on the report, which an older gateway lacks.
        const jobs = await Promise.race([readJobs(read).catch(() => []), interrupt.stopped]);
        const description = `Build index ${keyspace}.${name}`;
        display.show(jobs ?? [{ id: description, description, progress }]);
      };
      const build = { keyspace, index, read, interrupt };
      const state = await waitForBuild(build, ctx, { show, clear: () => display.clear() });
      if (state === 'BUILDING')
        return {
          building: [...failed, ...indexes.slice(position)],
          exitCode: exitCodes.interrupted,
        };
      if (state === 'READY') continue;
      failed.push({ keyspace, name });
      const failure = await readFailure(read, keyspace, name);
      ctx.printErr(
        `${formatFailure(keyspace, { ...index, failure }, 'and push the schema again')}\n`,
      );
    }
    return { building: failed, exitCode: failed.length > 0 ? exitCodes.noMatch : exitCodes.ok };
  } finally {
    interrupt.dispose();
  }
}

function toJson(value: object): string {
  return `${JSON.stringify(value, undefined, 2)}\n`;
}
