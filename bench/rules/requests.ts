import type { Running } from '../harness/contender.ts';
import {
  createKeyspace,
  createMembers,
  pageSize,
  preload,
  rules,
  signIn,
  startGateway,
  templates,
  writerSecrets,
  type KeyspaceInput,
} from './application.ts';
import type { Options } from '../comparison/options.ts';
import { compare, type Case } from '../comparison/rounds.ts';

/**
 * A lookup is cached for a second. With this many users at a few thousand requests per second, about one request in
 * ten finds it expired.
 */
const users = 200;
const keys = users * pageSize;

const plain = { name: 'plain' };
const keyspaces: readonly KeyspaceInput[] = [
  plain,
  { name: 'by-key', rules: rules.key },
  { name: 'by-lookup', rules: rules.lookup },
  // Write rules that read `value` need consensus.
  { name: 'by-value', rules: rules.value, conflicts: 'SIBLINGS' },
];

/** Compares the requests of a USER with those of a WRITER on one gateway. */
export async function compareRequests(options: Options): Promise<void> {
  await using running = new AsyncDisposableStack();
  const gateway = running.adopt(await startGateway(options), (item) => item.stop());
  await createMembers(gateway, users);
  for (const input of keyspaces) await createLoaded(gateway, input);
  const tokens = await signIn(gateway, users);
  const asUser = (keyspace: string): Running => ({
    ...asWriter(gateway, keyspace),
    secrets: tokens,
  });
  const byKey = { WRITER: asWriter(gateway, 'plain'), 'USER, key rule': asUser('by-key') };
  const byValue = { 'USER, value rule': asUser('by-value') };
  const common = {
    ...byKey,
    'USER, lookup': asUser('by-lookup'),
    'WRITER, keyspace with rules': asWriter(gateway, 'by-key'),
  };
  const cases = [
    ...casesOf('get', { ...common, ...byValue }),
    ...casesOf('put', common),
    ...casesOf('putLinearizable', { WRITER: asWriter(gateway, 'by-value'), ...byValue }),
    ...casesOf('range', byKey),
  ];
  await compare(cases, options);
}

/**
 * Compares a WRITER on this checkout and on another. Both gateways get the same requests, because one that has served
 * more is better optimized.
 */
export async function compareCheckouts(options: Options): Promise<void> {
  if (options.before === undefined) throw new Error('--only checkouts needs --before DIRECTORY.');
  await using running = new AsyncDisposableStack();
  const start = async (checkout?: string): Promise<Running> => {
    const gateway = running.adopt(await startGateway(options, { checkout }), (item) => item.stop());
    await createLoaded(gateway, plain);
    return asWriter(gateway, plain.name);
  };
  const callers = {
    'WRITER, other checkout': await start(options.before),
    'WRITER, this checkout': await start(),
  };
  await compare([...casesOf('get', callers), ...casesOf('put', callers)], options);
}

async function createLoaded(gateway: Running, input: KeyspaceInput): Promise<void> {
  await createKeyspace(gateway, input);
  await preload(gateway, input.name, { count: keys, users });
}

function asWriter(gateway: Running, keyspace: string): Running {
  return { ...gateway, operations: templates(keyspace), secrets: writerSecrets(users) };
}

/** The first caller is the baseline of the others. */
function casesOf(
  operation: Case['operation'],
  callers: Readonly<Record<string, Running>>,
): readonly Case[] {
  const [first = ''] = Object.keys(callers);
  return Object.entries(callers).map(([caller, running]) => {
    const baseline = caller === first ? undefined : `${operation}, ${first}`;
    return { name: `${operation}, ${caller}`, operation, running, keys, baseline };
  });
}
