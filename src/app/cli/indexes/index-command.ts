import { isDeepStrictEqual } from 'node:util';
import { UsageError, type Flags } from '../args.ts';
import { runAction, type Action, type SendQuery } from '../client/action.ts';
import { standardStreams, type CliContext } from '../context.ts';
import { createIndex } from './create.ts';
import { formatIndexes, indexLabel } from './format.ts';
import {
  createReader,
  detailFields,
  readCached,
  readFailure,
  readLatest,
  requireLatest,
  type IndexData,
  type IndexDetails,
} from './index-client.ts';
import { listSkipped } from './skipped.ts';
import { verifyIndexes } from './verify.ts';

const subcommands = {
  list: listIndexes,
  create: createIndex,
  drop: dropIndex,
  skipped: listSkipped,
  verify: verifyIndexes,
};

/** The options that belong to one subcommand. */
const optionOwners = {
  unique: 'create',
  'no-wait': 'create',
  reason: 'skipped',
  limit: 'skipped',
  repair: 'verify',
};

export function indexCommand(
  flags: Flags,
  ctx: CliContext,
  [verb, ...operands]: readonly string[],
): Promise<number> {
  for (const [option, owner] of Object.entries(optionOwners))
    if (flags[option] !== undefined && verb !== owner)
      throw new UsageError(`--${option} applies only to "index ${owner}".`);
  const { streams = standardStreams() } = ctx;
  return subcommands[verb as keyof typeof subcommands](flags, { ...ctx, streams }, operands);
}

async function listIndexes(
  flags: Flags,
  ctx: CliContext,
  [keyspace = '']: readonly string[],
): Promise<number> {
  const read = createReader(flags, ctx);
  const withFailure = async (index: IndexDetails): Promise<IndexDetails> =>
    index.state === 'FAILED'
      ? { ...index, failure: await readFailure(read, keyspace, index.name) }
      : index;
  const indexes = await Promise.all((await readDetails(read, keyspace, ctx)).map(withFailure));
  const json = `${JSON.stringify({ indexes }, undefined, 2)}\n`;
  ctx.print(flags['json'] === true ? json : formatIndexes(keyspace, indexes));
  return 0;
}

/** Together, these cover the 4 seconds for which a gateway may cache a keyspace. */
const cacheWait = { attempts: 10, delayMs: 500 };

/** Waits for the gateway's cache to catch up, so that the list shows a change that another gateway has just made. */
async function readDetails(
  read: SendQuery,
  keyspace: string,
  { clock }: CliContext,
): Promise<readonly IndexDetails[]> {
  const summarize = (indexes: readonly IndexData[]) =>
    indexes.map(({ name, fields, state }) => ({ name, fields, state }));
  for (let attempt = 1; ; attempt++) {
    const latest = await requireLatest(read, keyspace);
    const details = await readCached<IndexDetails>(read, keyspace, detailFields);
    const isCurrent = isDeepStrictEqual(summarize(details), summarize(latest));
    if (isCurrent || attempt === cacheWait.attempts) return details;
    await clock.sleep(cacheWait.delayMs);
  }
}

function dropIndex(
  flags: Flags,
  ctx: CliContext,
  [keyspace = '', name = '']: readonly string[],
): Promise<number> {
  const label = indexLabel(keyspace, name);
  const action: Action<{ dropIndex: boolean }> = {
    query:
      'mutation ($keyspace: String!, $name: String!) { dropIndex(keyspace: $keyspace, name: $name) }',
    variables: { keyspace, name },
    format: ({ dropIndex: isDropped }) =>
      isDropped
        ? `Dropped index ${label}. Its storage is being freed in the background.\n`
        : `Index ${label} not found.\n`,
    isNoop: ({ dropIndex: isDropped }) => !isDropped,
    confirm: async (sendQuery) => {
      const indexes = await readLatest(sendQuery, keyspace);
      return indexes?.some((index) => index.name === name) ? undefined : { dropIndex: true };
    },
  };
  return runAction(action, flags, ctx);
}
