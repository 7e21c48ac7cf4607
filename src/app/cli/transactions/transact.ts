import { plural } from '../../../base/runtime/plural.ts';
import { stringFlag, type Flags } from '../args.ts';
import { getGatewayAddress } from '../client/action.ts';
import { withRetries } from '../client/retry.ts';
import type { CliContext } from '../context.ts';
import { createDataClient } from '../data/data-client.ts';
import { isHumanOutput, keyLabel } from '../data/entry-format.ts';
import { exitCodes } from '../exit-codes.ts';
import { formatEntries, keysResultFields, printKeysJson, type KeysResult } from './keys-result.ts';
import { readTransactionFile } from './transaction-file.ts';

const mutation = `mutation ($checks: [TransactionCheck!]!, $writes: [TransactionWrite!]!, $idempotencyKey: String, $session: SessionToken) {
  transact(checks: $checks, writes: $writes, idempotencyKey: $idempotencyKey, session: $session) {
    applied failed { keyspace key } transactionId writeId ${keysResultFields} } }`;

interface TransactResult extends KeysResult {
  readonly applied: boolean;
  readonly failed: readonly { readonly keyspace: string; readonly key: string }[];
}

export async function transactCommand(
  flags: Flags,
  ctx: CliContext,
  [path = '']: readonly string[],
): Promise<number> {
  const { clock, random } = ctx;
  const client = createDataClient(flags, ctx);
  const { checks = [], writes = [], ...file } = await readTransactionFile(path, flags, ctx);
  const keyInFile = file.idempotencyKey && (JSON.parse(file.idempotencyKey.text) as string);
  const givenKey = stringFlag(flags, 'idempotency-key') ?? keyInFile;
  const idempotencyKey = givenKey ?? random.uuid();
  const variables = { checks, writes, idempotencyKey, ...client.commonVariables() };
  const option = givenKey === undefined ? ` with --idempotency-key ${idempotencyKey}` : '';
  const advice = `To learn the outcome, run the same command again${option} within 10 minutes of its start.`;
  const { transact } = await withRetries(
    () => client.request<{ transact: TransactResult }>(mutation, variables),
    { clock, random, timeoutMs: getGatewayAddress(flags, ctx).timeoutMs, advice },
  );
  if (isHumanOutput(flags, ctx)) ctx.print(formatResult(transact, writes.length));
  else printKeysJson(transact, ctx);
  client.saveSession(transact.session);
  return transact.applied ? exitCodes.ok : exitCodes.noMatch;
}

function formatResult({ applied, failed, entries }: TransactResult, written: number): string {
  if (applied && written === 0) return 'All checks hold.\n';
  if (applied)
    return `Wrote ${plural(written, 'key')}.\n${formatEntries(entries.slice(0, written))}`;
  const labels = new Set(failed.map(keyLabel));
  const current = formatEntries(entries.filter((entry) => labels.has(keyLabel(entry))));
  return `Nothing was written: ${plural(failed.length, 'check')} did not hold. Current state:\n${current}`;
}
