import { join } from 'node:path';
import { gql } from '@apollo/client';
import { addTypenameToDocument, print } from '@apollo/client/utilities';
import { afterAll, expect, test } from '@jest/globals';
import { SignJWT } from 'jose';
import { connect } from '../../../packages/client/src/connect.ts';
import { livenessOf } from '../../../packages/client/src/sync/live-status.ts';
import { temporaryFiles } from '../../cli/rules/files.ts';
import { runAt } from '../../support/command.ts';
import { startRealEdge } from '../../support/real-edge.ts';
import { mustSend } from '../../support/user-requests.ts';
import { until } from './support.ts';

const sdl = `type Task @model @allow(to: [READ, UPDATE], when: "value.owner == auth.sub") {
  id: ID!  owner: ID!  title: String!
}`;
const query = addTypenameToDocument(
  gql(`{
    tasks(orderBy: [{ title: ASC }], first: 3) { totalCount nodes { id title } }
    changed: task(id: "a") { title }  deleted: task(id: "B") { title }  added: task(id: "A") { title }
  }`),
);
const push = (text) => `pushSchema(sdl: ${JSON.stringify(text)}, force: true) { version }`;
const create = (id) =>
  `${id}: createTask(input: { id: "${id}", owner: "ada", title: "${id}" }) { id }`;
const rename = (title) => `updateTask(id: "a", input: { title: "${title}" }) { id }`;

const [issuer, secret] = ['https://login.example.test', 's'.repeat(40)];
const provider = `{ issuer: "${issuer}", secret: "${secret}" }`;
const providerToken = await new SignJWT({ iss: issuer, sub: 'ada' })
  .setProtectedHeader({ alg: 'HS256' })
  .setExpirationTime('1h')
  .sign(Buffer.from(secret));

const { directory, save } = temporaryFiles();
const cleanups = [];
afterAll(async () => {
  for (const cleanup of cleanups.reverse()) await cleanup();
});

async function startSite(name: string) {
  const signingKeys = [`the signing key of the test cluster called ${name}`];
  const edge = await startRealEdge({ signingKeys }, { shared: true });
  cleanups.push(() => edge.close());
  const replicas = edge.cluster.replicas.map(({ id, url }) => ({ id, url }));
  const settings = { replicas, signingKeys, auth: { anonymousTenant: 'demo' } };
  const config = save(`${name}.json`, JSON.stringify(settings));
  const mutate = (fields, key?) => mustSend(edge.url, `mutation { ${fields} }`, {}, key);
  return {
    ...{ edge, mutate },
    async run(...args) {
      const { code, err } = await runAt(edge, [...args, '--tenant', 'shop', '--config', config]);
      if (code !== 0) throw new Error(err);
    },
    /** Returns the key of its administrator. */
    async createTenant() {
      const { createApiKey } =
        await mutate(`createTenant(input: { name: "shop", identityProviders: [${provider}] }) { name }
        createApiKey(tenant: "shop", role: ADMIN) { secret }`);
      return createApiKey.secret;
    },
    async signIn(key) {
      if (name === 'provider') return providerToken;
      const { createUserToken } = await mutate(
        'createUserToken(claims: { sub: "ada" }) { token }',
        key,
      );
      return createUserToken.token;
    },
  };
}

/** Opens a user's page, which then sees writes and a schema that the backup lacks. */
async function openPage(name: string) {
  const site = await startSite(name);
  const [key, gateway] = [await site.createTenant(), await site.edge.another()];
  const file = join(directory, `${name}.backup`);
  for (const fields of [push(sdl), [...'aBcD'].map(create)]) await site.mutate(fields, key);
  await site.run('backup', file);
  const user = { token: await site.signIn(key) };
  const client = connect(gateway.url, { credential: () => user.token });
  cleanups.push(() => client.stop());
  let shown;
  client.watchQuery({ query }).subscribe((result) => (shown = result));
  const state = () => livenessOf(client).current().state;
  const shows = (titles: string) =>
    until(async () => {
      const fresh = await mustSend(gateway.url, print(query), {}, user.token);
      expect([state(), shown.error ?? shown.data]).toEqual(['live', fresh]);
      expect(fresh.tasks.nodes.map(({ title }) => title).join('')).toBe(titles);
    });
  const write = (title) => client.mutate({ mutation: gql(`mutation { ${rename(title)} }`) });
  await shows('BDa');
  await site.mutate(push(sdl.replace('String!', '$& @caseInsensitive')), key);
  await site.mutate(`${create('A')} deleteTask(id: "B") { id }`, key);
  await write('b');
  await shows('Abc');
  const isInterrupted = () => until(() => expect(state()).toBe('interrupted'));
  return { site, key, gateway, file, user, shows, write, isInterrupted };
}

// A gateway's token names the tenant's generation, so the client takes a new one for another user's.
test.each(['gateway', 'provider'])(
  "a page with a %s's token follows a restore into a recreated tenant",
  async (source) => {
    const { site, file, user, ...page } = await openPage(source);
    await site.mutate('dropTenant(name: "shop")');
    await page.isInterrupted();
    const key = await site.createTenant();
    // The page can reach the tenant while that has no models.
    user.token = await site.signIn(key);
    await site.run('restore', file, '--into-recreated');
    await page.shows('BDa');
    await page.write('E');
    await site.mutate(create('C'), key);
    await page.shows('BCD');
  },
  120_000,
);

test('an open page follows a restore to a new cluster, whose schema has the same version', async () => {
  const { key, gateway, file, user, ...page } = await openPage('lost');
  const site = await startSite('new');
  await site.run('restore', file);
  await site.mutate(push(sdl.replace('owner:', 'note: String $&')), key);
  await gateway.close();
  await page.isInterrupted();
  user.token = await site.signIn(key);
  await site.edge.another({
    listen: { host: '127.0.0.1', port: Number(new URL(gateway.url).port) },
  });
  await page.shows('BDa');
  await page.write('E');
  await site.mutate(create('C'), key);
  await page.shows('BCD');
}, 120_000);
