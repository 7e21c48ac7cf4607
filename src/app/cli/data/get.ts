import type { Flags } from '../args.ts';
import type { CliContext } from '../context.ts';
import { exitCodes } from '../exit-codes.ts';
import { printable, printableJson } from '../output/printable.ts';
import { createDataClient, keyResultFields, type KeyResult } from './data-client.ts';
import {
  formatEntry,
  flattenResult,
  isHumanOutput,
  keyLabel,
  printJson,
  formatVersions,
} from './entry-format.ts';

export const getQuery = `query ($keyspace: String!, $key: String!, $consistency: ConsistencyLevel, $session: SessionToken) {
  get(keyspace: $keyspace, key: $key, consistency: $consistency, session: $session) { ${keyResultFields} } }`;

export async function getCommand(
  flags: Flags,
  ctx: CliContext,
  [keyspace, key]: readonly string[],
): Promise<number> {
  const client = createDataClient(flags, ctx);
  const variables = { keyspace, key, ...client.commonVariables() };
  const { get } = await client.request<{ get: KeyResult }>(getQuery, variables);
  client.saveSession(get.session);
  const { exists, inConflict } = get.entry.current;
  if (flags['value'] === true || flags['text'] === true) printValueOnly(get, flags, ctx);
  else if (isHumanOutput(flags, ctx)) ctx.print(formatEntry(get, ctx));
  else printJson(flattenResult(get), ctx);
  if (inConflict) return exitCodes.conflict;
  return exists ? exitCodes.ok : exitCodes.noMatch;
}

function printValueOnly({ entry }: KeyResult, flags: Flags, ctx: CliContext): void {
  const { value, exists, siblings } = entry.current;
  const { print, printErr, streams } = ctx;
  if (!exists) return printErr(`${keyLabel(entry)} does not exist.\n`);
  if (value === null)
    return printErr(
      `${keyLabel(entry)} has conflicting versions:\n${formatVersions(siblings, ctx)}`,
    );
  const isTerminal = streams?.columns !== undefined;
  if (flags['text'] !== true)
    return print(`${isTerminal ? printableJson(value.text) : value.text}\n`);
  const text: unknown = JSON.parse(value.text);
  if (typeof text !== 'string')
    throw new Error(`${keyLabel(entry)} is not a string. Use --value to print it as JSON.`);
  print(isTerminal ? `${printable(text)}\n` : text);
}
