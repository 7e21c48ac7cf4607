import { UsageError, type Flags } from '../args.ts';
import { getGatewayAddress } from '../client/action.ts';
import { withRetries } from '../client/retry.ts';
import type { CliContext } from '../context.ts';
import { createDataClient } from '../data/data-client.ts';
import { isHumanOutput } from '../data/entry-format.ts';
import { exitCodes } from '../exit-codes.ts';
import { formatEntries, keysResultFields, printKeysJson, type KeysResult } from './keys-result.ts';

const query = `query ($keys: [KeyInput!]!, $session: SessionToken) {
  snapshot(keys: $keys, session: $session) { ${keysResultFields} } }`;

export async function snapshotCommand(
  flags: Flags,
  ctx: CliContext,
  operands: readonly string[],
): Promise<number> {
  const { clock, random } = ctx;
  const client = createDataClient(flags, ctx);
  const variables = { keys: operands.map(parseKey), ...client.commonVariables() };
  const { snapshot } = await withRetries(
    () => client.request<{ snapshot: KeysResult }>(query, variables),
    { clock, random, timeoutMs: getGatewayAddress(flags, ctx).timeoutMs },
  );
  client.saveSession(snapshot.session);
  if (isHumanOutput(flags, ctx)) ctx.print(formatEntries(snapshot.entries));
  else printKeysJson(snapshot, ctx);
  return exitCodes.ok;
}

/** Splits at the first slash, because a key can contain slashes and a keyspace name cannot. */
function parseKey(operand: string): { keyspace: string; key: string } {
  const [, keyspace, key] = /^([^/]+)\/(.+)$/s.exec(operand) ?? [];
  if (keyspace === undefined || key === undefined)
    throw new UsageError(`Expected KEYSPACE/KEY, such as accounts/ada; got "${operand}".`);
  return { keyspace, key };
}
