import { isDeepStrictEqual } from 'node:util';
import type { Flags } from '../args.ts';
import { sendAction, type Action, type SendQuery } from '../client/action.ts';
import { ConnectionError, RejectedError } from '../client/graphql-client.ts';
import type { CliContext } from '../context.ts';
import { exitCodes } from '../exit-codes.ts';
import { stopOnInterrupt, type Interrupt } from '../interrupt.ts';
import { printable } from '../output/printable.ts';
import { createProgressLine, formatQuantity } from '../output/progress.ts';
import { checkDefinition } from './fields.ts';
import { formatFailure, formatFields, formatSkippedHint, indexLabel } from './format.ts';
import {
  createReader,
  detailFields,
  summaryFields,
  readCached,
  readFailure,
  readLatest,
  type IndexData,
  type IndexDetails,
} from './index-client.ts';

const pollIntervalMs = 500;
/** The wait tolerates an outage of this length, so that it survives a gateway restart. */
const maxOutageMs = 60_000;

type Definition = Omit<IndexData, 'state'>;
type BuildState = Omit<IndexDetails, 'skipped'>;

interface Build {
  readonly keyspace: string;
  readonly index: IndexData;
  readonly read: SendQuery;
  readonly interrupt: Interrupt;
}

interface BuildDisplay {
  show(progress: number): Promise<void> | void;
  clear(): void;
}

export async function createIndex(
  flags: Flags,
  ctx: CliContext,
  [keyspace = '', name = '', ...fields]: readonly string[],
): Promise<number> {
  const warning = checkDefinition(name, fields);
  if (warning !== undefined) ctx.printErr(`Warning: ${printable(warning)}\n`);
  const read = createReader(flags, ctx);
  const interrupt = stopOnInterrupt();
  try {
    const input = { name, fields, ...(flags['unique'] === true && { unique: true }) };
    const { createIndex: index } = await sendAction(createAction(keyspace, input), flags, ctx);
    const build = { keyspace, index, read, interrupt };
    const mustWait = index.state === 'BUILDING' && flags['no-wait'] !== true;
    const state = mustWait ? await waitForBuild(build, ctx) : index.state;
    await printResult({ ...build, index: { ...index, state } }, flags, ctx);
    if (state === 'FAILED') return exitCodes.noMatch;
    return mustWait && state === 'BUILDING' ? exitCodes.interrupted : exitCodes.ok;
  } finally {
    interrupt.dispose();
  }
}

async function printResult(build: Build, flags: Flags, ctx: CliContext): Promise<void> {
  const { keyspace, index, read } = build;
  const { name, fields, unique, state } = index;
  const failure = state === 'FAILED' ? await readFailure(read, keyspace, name) : undefined;
  if (flags['json'] === true) {
    ctx.print(`${JSON.stringify({ createIndex: { ...index, failure } }, undefined, 2)}\n`);
    return;
  }
  if (state === 'FAILED') {
    ctx.print(`${formatFailure(keyspace, { name, unique, failure })}\n`);
    return;
  }
  const status =
    state === 'READY' ? `It is ready.${await describeSkipped(build)}` : continues(keyspace);
  const label = `${unique ? 'unique ' : ''}index ${indexLabel(keyspace, name)}`;
  ctx.print(`Created ${label} on ${formatFields(fields)}. ${status}\n`);
}

function createAction(keyspace: string, input: Definition): Action<{ createIndex: IndexData }> {
  return {
    query: `mutation ($keyspace: String!, $input: IndexInput!) { createIndex(keyspace: $keyspace, input: $input) { ${summaryFields} } }`,
    variables: { keyspace, input },
    format: () => `Created index ${indexLabel(keyspace, input.name)}.\n`,
    confirm: async (sendQuery) => {
      const existing = findSame(await readLatest(sendQuery, keyspace), input);
      return existing && { createIndex: existing };
    },
  };
}

function findSame<T extends Definition>(
  indexes: readonly T[] | undefined,
  { name, fields, unique = false }: Definition,
): T | undefined {
  return indexes?.find(
    (index) =>
      index.name === name &&
      (index.unique ?? false) === unique &&
      isDeepStrictEqual(index.fields, fields),
  );
}

function continues(keyspace: string): string {
  return `The build continues in the background; "quorate index list ${printable(keyspace)}" shows its progress.`;
}

function createBar(ctx: CliContext): BuildDisplay {
  const { show, clear } = createProgressLine(ctx);
  return { show: (done) => show({ done }), clear };
}

/** Returns BUILDING if Ctrl-C ends the wait. */
export async function waitForBuild(
  build: Build,
  ctx: CliContext,
  display = createBar(ctx),
): Promise<IndexData['state']> {
  const { keyspace, index, interrupt } = build;
  const { clock, printErr } = ctx;
  printErr(`Building index ${indexLabel(keyspace, index.name)}. Press Ctrl-C to stop waiting.\n`);
  let lastResponseMs = clock.monotonicMs();
  const tolerateOutage = (error: unknown): undefined => {
    if (!(error instanceof RejectedError || error instanceof ConnectionError)) throw error;
    const isTransient = error instanceof ConnectionError || error.isRetryable;
    if (isTransient && clock.monotonicMs() - lastResponseMs < maxOutageMs) return undefined;
    const message = `${error.message}\nThe index was created. ${continues(keyspace)}`;
    throw new Error(message, { cause: error });
  };
  try {
    while (!interrupt.isStopped()) {
      const state = await Promise.race([readState(build).catch(tolerateOutage), interrupt.stopped]);
      if (state && state.state !== 'BUILDING') return state.state;
      if (state) {
        lastResponseMs = clock.monotonicMs();
        await display.show(state.progress);
      }
      if (!interrupt.isStopped()) await clock.sleep(pollIntervalMs);
    }
  } finally {
    display.clear();
  }
  printErr('Stopped waiting. The build was not canceled.\n');
  return 'BUILDING';
}

async function readState({ keyspace, index, read }: Build): Promise<BuildState> {
  const cached = await readCached<BuildState>(read, keyspace, `${summaryFields} progress`).catch(
    (error: unknown) => {
      // The gateway rejects `progress` for an index that was dropped during the request.
      if (error instanceof RejectedError && error.code === 'BAD_USER_INPUT') return undefined;
      throw error;
    },
  );
  const state = findSame(cached, index);
  if (state) return state;
  const latest = findSame(await readLatest(read, keyspace), index);
  if (latest) return { ...latest, progress: 0 };
  throw new Error(`Index ${indexLabel(keyspace, index.name)} was dropped before it was ready.`);
}

/** The count is only a hint, so a failure to read it does not fail the command. */
async function describeSkipped({ keyspace, index, read }: Build): Promise<string> {
  const indexes = await readCached<IndexDetails>(read, keyspace, detailFields).catch(() => []);
  const count = findSame(indexes, index)?.skipped.reduce((sum, { keys }) => sum + keys, 0) ?? 0;
  if (count === 0) return '';
  return `\nIt leaves out data of ${formatQuantity(count, 'key')}. ${formatSkippedHint(keyspace, index.name)}`;
}
