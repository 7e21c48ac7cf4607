import { isDeepStrictEqual } from 'node:util';
import { isEmptySchema } from '../../../data/models/empty-schema.ts';
import { RejectedError, type GatewayAddress } from '../client/graphql-client.ts';
import type { CliContext } from '../context.ts';
import { pushTimeoutMs } from '../specs/schema-commands.ts';
import { formatRefusal, formatResult, formatWarnings } from './format.ts';
import { readSchemaFile, readTarget, sendPush } from './push-client.ts';
import { formatBuilding } from './push.ts';

export interface SchemaWatch {
  /** Resolves when the first push has failed, or has succeeded and `afterPush` has finished. */
  readonly started: Promise<void>;
  /** Pushes the file again if it was refused. */
  retry(): void;
  stop(): void;
}

type Contents = { readonly sdl: string } | { readonly error: string };

const pollMs = 150;
const retryMs = 5_000;
const keepsServing = 'Still serving the previous schema, if any. Save the file to try again.\n';

/**
 * Pushes a file now and whenever it changes, allowing breaking changes.
 *
 * It polls by path, which also works for editors that save by renaming, and on mounts without change events. A save is
 * pushed once two reads agree, so that a half-written or briefly missing file is not. The next save waits for
 * `afterPush`, which runs after each successful push and must not reject.
 */
export function watchSchema(
  file: string,
  gateway: Pick<GatewayAddress, 'url' | 'apiKey'>,
  ctx: CliContext,
  afterPush?: () => Promise<void>,
): SchemaWatch {
  const address = { ...gateway, clock: ctx.clock, timeoutMs: pushTimeoutMs };
  let isStopped = false;
  let cancel = (): void => undefined;
  let seen = readContents(file);
  let handled: Contents | undefined;
  let isRefused = false;
  const output = {
    ...ctx,
    printErr: (text: string) => (isStopped ? undefined : ctx.printErr(text)),
  };
  const poll = async (): Promise<void> => {
    const contents = readContents(file);
    const isDue = isDeepStrictEqual(contents, seen) && !isDeepStrictEqual(contents, handled);
    seen = contents;
    const outcome = isDue ? await push(file, contents, address, output) : undefined;
    if (outcome === 'pushed' && !isStopped) await afterPush?.();
    const mustRetry = outcome === 'retry';
    if (isDue && !mustRetry) [handled, isRefused] = [contents, outcome === 'refused'];
    if (!isStopped) cancel = ctx.clock.after(mustRetry ? retryMs : pollMs, () => void poll());
  };
  return {
    started: poll(),
    retry() {
      if (isRefused) handled = undefined;
    },
    stop() {
      isStopped = true;
      cancel();
    },
  };
}

/** Returns `retry` if the same contents may succeed later. */
async function push(
  file: string,
  contents: Contents,
  address: GatewayAddress,
  ctx: CliContext,
): Promise<'pushed' | 'refused' | 'retry'> {
  if ('error' in contents) {
    ctx.printErr(`${contents.error}\n${keepsServing}`);
    return 'refused';
  }
  const { sdl } = contents;
  const { plans = null } = await readTarget(address);
  try {
    // Without force, the gateway refuses an empty file, which would remove every model.
    const response = await sendPush(address, { sdl, force: !isEmptySchema(sdl) }, ctx);
    if ('refused' in response) {
      ctx.printErr(formatRefusal({ file, sdl }, response.refused) + keepsServing);
      return 'refused';
    }
    const result = response.pushSchema;
    const report = formatWarnings({ file, sdl }, result) + formatResult(file, result, { plans });
    ctx.print(report + result.building.map(formatBuilding).join(''));
    return 'pushed';
  } catch (error) {
    const isFinal = error instanceof RejectedError && !error.isRetryable;
    const next = isFinal ? keepsServing : `Trying again in ${retryMs / 1_000} seconds.\n`;
    ctx.printErr(`Cannot push ${file}: ${(error as Error).message}\n${next}`);
    return isFinal ? 'refused' : 'retry';
  }
}

function readContents(file: string): Contents {
  try {
    return { sdl: readSchemaFile(file) };
  } catch (error) {
    return { error: (error as Error).message };
  }
}
