import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { bearer } from '../../support/edge-users.ts';
import { generousTimeouts } from '../../support/timeouts.ts';

const pathOf = (relative) => fileURLToPath(new URL(`../../../${relative}`, import.meta.url));
const directory = mkdtempSync(join(tmpdir(), 'quorate-guide-'));
let quorate;

beforeAll(async () => {
  const [, example] = /## Keys and values[^]*?```ts\n([^]*?)```/.exec(
    readFileSync(pathOf('docs/guides/extensions.md'), 'utf8'),
  );
  const source = example
    .replace("'quorate/server'", JSON.stringify(pathOf('src/app/server/server.ts')))
    .replace(
      'embedded: true',
      `embedded: { replicas: 1 }, logLevel: 'silent', timeouts: ${JSON.stringify(generousTimeouts)}`,
    );
  writeFileSync(join(directory, 'example.mjs'), source);
  ({ quorate } = await import(join(directory, 'example.mjs')));
});
afterAll(async () => {
  await quorate?.close();
  rmSync(directory, { recursive: true, force: true });
});

async function send(query, headers = {}) {
  const response = await quorate.yoga.fetch('http://localhost/graphql', {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...headers },
    body: JSON.stringify({ query }),
  });
  const { data, errors } = JSON.parse(await response.text());
  return errors?.[0].extensions.code ?? Object.values(data)[0];
}

async function signIn(sub) {
  const { token } = await send(`mutation { createUserToken(claims: { sub: "${sub}" }) { token } }`);
  return bearer(token);
}

test("the guide's checkout orders a user's own cart once", async () => {
  const [ada, bob] = [await signIn('ada'), await signIn('bob')];
  const checkout = 'mutation { checkout(cart: "ada/1") { items placedAt } }';
  const put = (keyspace) =>
    `mutation { put(keyspace: "${keyspace}", key: "ada/1", value: ["mug"]) { __typename } }`;

  expect(await send(checkout, ada)).toBe('INVALID_CART');
  expect(await send(put('orders'), ada)).toBe('FORBIDDEN');
  expect(await send(put('carts'), ada)).toEqual({ __typename: 'PutPayload' });
  expect(await send(checkout, bob)).toBe('FORBIDDEN');

  const order = await send(checkout, ada);
  expect(order).toEqual({ items: ['mug'], placedAt: expect.stringMatching(/^\d{4}-.*Z$/) });
  expect(await send(checkout, ada)).toEqual(order);
});
