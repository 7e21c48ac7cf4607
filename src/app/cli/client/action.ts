import { type Flags, UsageError, integerFlag, stringFlag } from '../args.ts';
import type { CliContext } from '../context.ts';
import { queryGateway, RejectedError, type GatewayAddress } from './graphql-client.ts';
import { UnknownOutcomeError, withRetries } from './retry.ts';

/** A GraphQL operation that an administration subcommand runs, with the formatter for its result. */
export interface Action<T> {
  readonly query: string;
  readonly variables: Readonly<Record<string, unknown>>;
  readonly format: (data: T) => string;
  /** Selects what `--json` prints. Default: all of the data. */
  readonly toJson?: (data: T) => object;
  /** Returns true if the operation had nothing to act on. The command then exits with code 1. */
  readonly isNoop?: (data: T) => boolean;
  /**
   * Reads the current state and, if the mutation's effect is in place, returns the data that the mutation would have
   * returned. Needed for mutations that fail when repeated.
   */
  readonly confirm?: (sendQuery: SendQuery) => Promise<object | undefined>;
  /** Warning to print after a retry, for a mutation that is not idempotent. */
  readonly retryWarning?: string;
}

export type SendQuery = <T>(
  query: string,
  variables?: Readonly<Record<string, unknown>>,
) => Promise<T>;

const unknownOutcomeAdvice = 'Check the current state before running the command again.';

export async function runAction(
  action: Action<never>,
  flags: Flags,
  ctx: CliContext,
): Promise<number> {
  const { print } = ctx;
  const data = await sendAction(action, flags, ctx);
  const json = action.toJson?.(data) ?? data;
  print(flags['json'] === true ? `${JSON.stringify(json, undefined, 2)}\n` : action.format(data));
  return action.isNoop?.(data) === true ? 1 : 0;
}

/** Returns the action's data without printing it. */
export function sendAction<T>(action: Action<T>, flags: Flags, ctx: CliContext): Promise<T> {
  const address = getGatewayAddress(flags, ctx);
  return action.query.startsWith('mutation')
    ? mutate(action, address, ctx)
    : queryGateway<T>(address, action.query, action.variables);
}

/**
 * Sends a mutation with retries. After a lost response, "already exists" or "not found" may be caused by the first
 * attempt, so `confirm` decides the result.
 */
async function mutate<T>(action: Action<T>, address: GatewayAddress, ctx: CliContext): Promise<T> {
  const sendQuery: SendQuery = (query, variables = {}) => queryGateway(address, query, variables);
  const retryOptions = { ...address, random: ctx.random };
  // If the effect was already in place, finding it later proves nothing, and a rejection is the real result.
  const { confirm } = action;
  const priorState =
    confirm && (await withRetries(() => confirm(sendQuery), retryOptions).catch(ignoreRejection));
  const checkApplied = async () =>
    (priorState ? undefined : await confirm?.(sendQuery)) as T | undefined;
  const send = (): Promise<T> => sendQuery<T>(action.query, action.variables);
  const resend = async (): Promise<T> => {
    const applied = await checkApplied();
    if (applied) return applied;
    // The first attempt may still be in flight, and take effect between that check and this attempt.
    const data = await send().catch(async (error: unknown) => {
      const lateResult = error instanceof RejectedError ? await checkApplied() : undefined;
      if (lateResult) return lateResult;
      throw error;
    });
    if (action.retryWarning !== undefined) ctx.printErr(`${action.retryWarning}\n`);
    if (priorState || action.isNoop?.(data) !== true) return data;
    const lateResult = await checkApplied();
    if (lateResult) return lateResult;
    throw new UnknownOutcomeError(
      new Error(`A response was lost. The retry reported: ${action.format(data).trim()}`),
      unknownOutcomeAdvice,
    );
  };
  return withRetries((isUncertain) => (isUncertain ? resend() : send()), {
    ...retryOptions,
    advice: unknownOutcomeAdvice,
  });
}

/** Ignores a rejected check, because the mutation then reports its own error. */
function ignoreRejection(error: unknown): undefined {
  if (error instanceof RejectedError) return undefined;
  throw error;
}

export function getGatewayAddress(flags: Flags, { env, clock }: CliContext): GatewayAddress {
  return {
    url: parseUrl(stringFlag(flags, 'url', env['QUORATE_URL']) ?? 'http://127.0.0.1:4000'),
    apiKey: stringFlag(flags, 'api-key', env['QUORATE_API_KEY']),
    timeoutMs: integerFlag(flags, 'timeout-ms', { min: 1, max: 600_000 }) ?? 30_000,
    clock,
  };
}

function parseUrl(text: string): string {
  if (URL.canParse(text) && /^https?:$/.test(new URL(text).protocol)) return text;
  throw new UsageError('--url must be an http:// or https:// URL.');
}
