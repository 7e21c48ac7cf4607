import { UsageError, stringFlag, type Flags } from '../args.ts';
import type { CliContext } from '../context.ts';
import { exitCodes } from '../exit-codes.ts';
import { formatEntry, flattenResult, isHumanOutput, keyLabel, printJson } from './entry-format.ts';
import { readValue, parseValue } from './input-value.ts';
import { KeyWriter, type WrittenKey } from './key-writer.ts';
import { parseExpiry, setsExpiry } from './put.ts';

export async function casCommand(
  flags: Flags,
  ctx: CliContext,
  [keyspace = '', key = '', valueArg]: readonly string[],
): Promise<number> {
  const expect = parseExpectation(flags);
  const isDeletion = flags['delete'] === true;
  if (isDeletion && valueArg !== undefined)
    throw new UsageError('VALUE cannot be used with --delete.');
  const expiry = parseExpiry(flags);
  if (isDeletion && expiry.keepExpiry)
    throw new UsageError('--keep-expiry cannot be used with --delete.');
  const writer = new KeyWriter({ keyspace, key }, flags, ctx);
  const value = isDeletion ? undefined : await readValue(valueArg, flags, ctx);
  const replaces = !isDeletion && flags['absent'] !== true;
  const before = replaces && !setsExpiry(flags) ? await writer.peek() : undefined;
  const result = await writer.write('compareAndSet', { expect, value, ...expiry });
  if (result.applied) writer.reportDroppedExpiry(before, result.entry);
  if (isHumanOutput(flags, ctx)) ctx.print(formatResult(result, isDeletion, ctx));
  else printJson(flattenResult(result), ctx);
  return result.applied ? exitCodes.ok : exitCodes.noMatch;
}

function formatResult(result: WrittenKey, isDeletion: boolean, ctx: CliContext): string {
  if (result.applied) return `${isDeletion ? 'Deleted' : 'Wrote'} ${keyLabel(result.entry)}.\n`;
  return `Nothing was written: the condition did not hold. Current state:\n${formatEntry(result, ctx)}`;
}

const expectations = {
  expect: (text: string, flags: Flags) => ({
    value: parseValue(text, flags['text'] === true, 'The expected value'),
  }),
  absent: () => ({ absent: true }),
  exists: () => ({ absent: false }),
  context: (context: string) => ({ context }),
} as const;

function parseExpectation(flags: Flags): object {
  const names = Object.keys(expectations) as (keyof typeof expectations)[];
  const [name, another] = names.filter((candidate) => flags[candidate] !== undefined);
  if (name === undefined || another !== undefined)
    throw new UsageError('Pass exactly one of --expect, --absent, --exists and --context.');
  return expectations[name](stringFlag(flags, name) ?? '', flags);
}
