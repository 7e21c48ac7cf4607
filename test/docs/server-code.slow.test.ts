import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { stripTypeScriptTypes } from 'node:module';
import { json } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { createQuorate, GraphQLError } from '../../src/app/server/server.ts';
import { makeDataDirectory } from '../support/data-directory.ts';
import { eventually } from '../support/store.ts';
import { generousTimeouts as timeouts } from '../support/timeouts.ts';

/** Runs the two examples of the guide that call outside services, which its page test has to skip. */
const guide = readFileSync(new URL('../../docs/guides/server-code.md', import.meta.url), 'utf8');
const blockWith = (text) =>
  [...guide.matchAll(/^```\w+\n([^]*?)^```$/gm)].find(([, code]) => code.includes(text))[1];

/** Evaluates a module of the guide. `imports` takes the place of its import statements. */
function evaluate(code, imports = {}) {
  const body = stripTypeScriptTypes(code)
    .replaceAll(/^import .*$/gm, '')
    .replaceAll(/^export const /gm, 'exports.');
  const exports = {};
  new Function('exports', ...Object.keys(imports), body)(exports, ...Object.values(imports));
  return exports;
}

/** Signs nothing, but shows what would be signed. */
const awsSdk = {
  S3Client: Object,
  PutObjectCommand: Object,
  getSignedUrl: async (_s3, { Bucket, Key }, { expiresIn }) =>
    `https://${Bucket}.example.com/${Key}?expires=${expiresIn}`,
};

const mails = [];
/** Fails its first request. */
const mailService = createServer(async (request, response) => {
  mails.push({ key: request.headers['idempotency-key'], body: await json(request) });
  response.writeHead(mails.length === 1 ? 503 : 202).end();
});

const directory = makeDataDirectory('quorate-guide-');
let quorate;

beforeAll(async () => {
  await once(mailService.listen(0, '127.0.0.1'), 'listening');
  const mailOrigin = `http://127.0.0.1:${mailService.address().port}`;
  quorate = await createQuorate({
    embedded: { replicas: 1, directory },
    timeouts,
    logLevel: 'silent',
    schema: `${blockWith('type Board')}
      type Invitation @model { id: ID! email: String! sentAt: DateTime }`,
    ...evaluate(blockWith('async Invitation').replace('https://mail.example.com', mailOrigin)),
    ...evaluate(blockWith('startUpload'), { ...awsSdk, GraphQLError }),
  });
}, 180_000);
afterAll(async () => {
  await quorate?.close();
  mailService.close();
  rmSync(directory, { recursive: true, force: true });
});

async function ask(query, token = undefined) {
  const response = await quorate.yoga.fetch('http://localhost/graphql', {
    method: 'POST',
    headers: {
      'content-type': 'application/json',
      ...(token && { authorization: `Bearer ${token}` }),
    },
    body: JSON.stringify({ query }),
  });
  const { data, errors } = JSON.parse(await response.text());
  return errors?.[0].extensions.code ?? Object.values(data)[0];
}

test('an invitation is mailed again after a failure, with the same key', async () => {
  const { Invitation } = quorate.store.models;
  await Invitation.create({ id: 'i1', email: 'ada@example.com' });
  await eventually(async () => expect((await Invitation.get('i1')).sentAt).not.toBeNull(), 60_000);
  const mail = { key: mails[0].key, body: { to: 'ada@example.com', template: 'invitation' } };
  expect(mail.key).toMatch(/^\S+$/);
  expect(mails.slice(0, 2)).toEqual([mail, mail]);
});

test('a user gets an upload URL only for a task that exists', async () => {
  await quorate.store.models.Task.create({ id: 't1', boardId: 'launch', title: 'Write' });
  const { token } = await ask('mutation { createUserToken(claims: { sub: "ada" }) { token } }');
  const upload = (id) => ask(`mutation { startUpload(taskId: "${id}") { key url } }`, token);
  const { key, url } = await upload('t1');
  expect(key).toMatch(/^\w+\/[0-9a-f-]{36}$/);
  expect(key).not.toContain('undefined');
  expect(url).toBe(`https://attachments.example.com/${key}?expires=300`);
  expect(await upload('t2')).toBe('NOT_FOUND');
});
