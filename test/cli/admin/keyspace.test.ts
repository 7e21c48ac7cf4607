import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { UsageError } from '../../../src/app/cli/args.ts';
import { commands } from '../../../src/app/cli/help.ts';
import { keyspaceSchema } from '../../../src/base/config/keyspaces.ts';
import { runAt } from '../../support/command.ts';
import { send, startMemoryEdge, type MemoryEdge } from '../../support/edge.ts';

let edge: MemoryEdge;
beforeAll(async () => {
  edge = await startMemoryEdge();
});
afterAll(() => edge.close());

async function run(line: string): Promise<[number, string]> {
  const { code, out } = await runAt(edge, ['keyspace', ...line.split(' ')]);
  return [code, out];
}

test('creates a keyspace with settings, writes to it, lists it and drops it', async () => {
  const [code, output] = await run(
    'create carts --conflicts last-write-wins --default-read-level one --max-value-bytes 1000',
  );
  expect([code, output]).toEqual([
    0,
    expect.stringContaining('Created keyspace "carts" (LAST_WRITE_WINS'),
  ]);
  const { errors } = await send(
    edge,
    'mutation { put(keyspace: "carts", key: "k", value: 1) { writeId } }',
  );
  expect(errors).toBeUndefined();
  expect((await run('list'))[1]).toMatch(
    /^KEYSPACE .*\n(.*\n)*carts +LAST_WRITE_WINS .* ONE +QUORUM +LEADERLESS\n/,
  );
  expect((await run('drop carts'))[0]).toBe(0);
  expect(await run('drop carts')).toEqual([1, 'Keyspace "carts" not found.\n']);
});

test('has an option for every createKeyspace setting', () => {
  const settings = Object.keys(keyspaceSchema.unwrap().shape);
  const options = settings
    .filter((name) => !['tenant', 'name', 'indexes'].includes(name))
    .map((name) => name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`));
  expect(Object.keys(commands.keyspace.options)).toEqual(expect.arrayContaining(options));
});

test.each([
  'nothing',
  'create',
  'create a b',
  'list a',
  'create a --conflicts mine',
  'create a --replication-factor three',
  'create a --max-siblings 0',
  '__proto__ a',
])('"keyspace %s" is a usage error', async (line) => {
  await expect(async () => run(line)).rejects.toThrow(UsageError);
});
