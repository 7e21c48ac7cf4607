import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { UsageError } from '../../../src/app/cli/args.ts';
import { providerSchema } from '../../../src/app/cli/admin/identity-providers.ts';
import { commandHelp, commands } from '../../../src/app/cli/help.ts';
import { runAt } from '../../support/command.ts';
import { send, startMemoryEdge, type MemoryEdge } from '../../support/edge.ts';

let edge: MemoryEdge;
beforeAll(async () => {
  edge = await startMemoryEdge();
});
afterAll(() => edge.close());

/** Returns the command's exit code and output. */
async function run(line: string, env: Record<string, string> = {}): Promise<[number, string]> {
  const { code, out } = await runAt(edge, ['tenant', ...line.split(' ')], { env });
  return [code, out];
}

test('creates, lists, updates and drops a tenant', async () => {
  expect(await run('create shop --quota {"keys":10}')).toEqual([
    0,
    expect.stringContaining('shop'),
  ]);
  expect((await run('list'))[1]).toMatch(
    /^TENANT +CREATED +API KEYS +QUOTA\n.*shop .* 0 +keys=10/s,
  );
  expect(await run('update shop --quota {"sockets":3}')).toEqual([
    0,
    'Updated tenant "shop". Quota: sockets=3\n',
  ]);
  await expect(run('create shop')).rejects.toThrow(/already exists\. \(BAD_USER_INPUT\)/);
  expect((await run('drop shop'))[0]).toBe(0);
  expect(await run('drop shop')).toEqual([1, 'Tenant "shop" not found.\n']);
  expect(await run('key list shop')).toEqual([1, 'Tenant "shop" not found.\n']);
});

test('prints every limit that a quota can have', async () => {
  const { data } = await send(edge, '{ __type(name: "QuotaInput") { inputFields { name } } }');
  await run('create limited');
  expect(data.__type.inputFields.length).toBeGreaterThan(10);
  for (const { name } of data.__type.inputFields) {
    const value = name === 'allowedLevels' ? ['ONE', 'QUORUM'] : 50;
    const [, output] = await run(`update limited --quota ${JSON.stringify({ [name]: value })}`);
    expect(output).toBe(`Updated tenant "limited". Quota: ${name}=${String(value)}\n`);
  }
});

test('a providers file takes every field of IdentityProviderInput', async () => {
  const query = '{ __type(name: "IdentityProviderInput") { inputFields { name } } }';
  const { data } = await send(edge, query);
  const names = data.__type.inputFields.map(({ name }) => name);
  expect(Object.keys(providerSchema.shape).toSorted()).toEqual(names.toSorted());
});

test('stores and shows the claims that a provider requires or refuses', async () => {
  const claims = { requiredClaims: { 'a.b': [1, true] }, refusedClaims: { sts: 'pending' } };
  const input = JSON.stringify([{ issuer: 'clerk', secret: 's'.repeat(40), ...claims }]);
  await runAt(edge, ['tenant', 'create', 'strict', '--identity-providers', '-'], { input });
  expect((await run('show strict'))[1]).toContain(
    'requires {"a.b":[1,true]}, refuses {"sts":"pending"}',
  );
  const { tenant } = JSON.parse((await run('show strict --json'))[1]);
  expect(tenant.identityProviders).toMatchObject([claims]);
});

test('the command that `create` suggests works as printed', async () => {
  const [, output] = await run('create advised');
  const [, suggested = ''] = /^ +quorate tenant (.*)$/m.exec(output) ?? [];
  expect(await run(suggested)).toEqual([0, expect.stringMatching(/^qk_/m)]);
});

test('creates a working API key, lists it without its secret and revokes it', async () => {
  await run('create keys');
  const [, created] = await run('key create keys --role operator --expires 2100-01-01');
  const secret = /^(qk_[0-9a-f]{12})_[0-9a-f]{64}$/m.exec(created);
  const [apiKey = '', prefix = ''] = secret ?? [];
  const [code, listed] = await run('key list keys', { QUORATE_API_KEY: apiKey });
  expect([code, listed]).toEqual([0, expect.stringContaining(`${prefix}  OPERATOR  all`)]);
  expect(listed).not.toContain(apiKey);
  const [, json] = await run(`key revoke ${prefix} --json`);
  expect(JSON.parse(json)).toEqual({ revokeApiKey: true });
  await expect(run(`list --api-key ${apiKey}`)).rejects.toThrow(/revoked\. \(UNAUTHENTICATED\)/);
  expect((await run('key revoke qk_000000000000'))[0]).toBe(1);
});

test('creates a key with a name, and lists the name and expiry as text and JSON', async () => {
  await run('create named');
  await run('key create named --role reader --name checkout --expires 2100-01-01');
  await run('key create named --role reader');
  const [, listed] = await run('key list named');
  expect(listed).toMatch(/EXPIRES +NAME\n.* 2100-01-01T00:00:00\S* +checkout\n.* never +-\n/);
  const { tenant } = JSON.parse((await run('show named --json'))[1]);
  expect(tenant.apiKeys).toMatchObject([
    { name: 'checkout', expired: false },
    { name: null, expiresAt: null },
  ]);
});

test.each([
  'nothing',
  'create',
  'create a b',
  'list a',
  'key',
  'key create',
  'key create a',
  'key create a --role READER --expires soon',
  'key create a --role READER --expires 2100-01-01T00:00:00',
  'key create a --role READER --expires 2100-02-30',
  'create a --quota {',
  'list --url ftp://x',
  '__proto__ a',
])('"tenant %s" is a usage error', async (line) => {
  await expect(run(line)).rejects.toThrow(UsageError);
});

test('reports a URL that is unreachable or is not a gateway', async () => {
  await expect(run('list --url http://127.0.0.1:1')).rejects.toThrow(
    /Cannot reach .*127.0.0.1:1: /,
  );
  await expect(run(`list --url ${edge.origin}/nowhere`)).rejects.toThrow(
    /Cannot reach a Quorate gateway/,
  );
});

test('the help lists every subcommand', () => {
  const help = commandHelp('tenant');
  for (const usage of Object.keys(commands.tenant.subcommands))
    expect(help).toContain(`\n  ${usage}  `);
});
