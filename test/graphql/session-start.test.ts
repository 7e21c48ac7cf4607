import { expect, test } from '@jest/globals';
import { parsePreferences } from '../../src/api/graphql/preferences.ts';
import { admin, user, withModels } from './models/support.ts';

const sdl = 'type Note @model @allow(to: [READ, CREATE, UPDATE, DELETE]) { id: ID!  text: String }';
const batch = (prefix, selection) => {
  const items = Array.from({ length: 40 }, (_, at) => `{ key: "${prefix}${at}", value: {} }`);
  return `putMany(keyspace: "Note", consistency: ONE, items: [${items}]) { ${selection} }`;
};
const results = 'results { receipt { required } }';
const sending = (header, extensions) =>
  parsePreferences((name) => (name === 'quorate-session' ? header : undefined), extensions);
const later = 'put(keyspace: "Note", key: "later", value: {}, overwrite: true) { ...Token }';

test.each([
  ['selects the token', (key) => `mutation { ${batch(key, `${results} session`)} }`, {}, 2],
  [
    'selects the token of a later field',
    (key) =>
      `mutation { ${batch(key, results)} ${later} } fragment Token on PutPayload { session }`,
    {},
    2,
  ],
  [
    'comes before another field',
    (key) => `mutation { ${batch(key, results)} ${later.replace('...Token', 'writeId')} }`,
    {},
    2,
  ],
  ['sends an empty header', (key) => `mutation { ${batch(key, results)} }`, sending(''), 2],
  [
    'sends an empty extension',
    (key) => `mutation { ${batch(key, results)} }`,
    sending(undefined, { session: '' }),
    2,
  ],
  ['uses no session', (key) => `mutation { ${batch(key, results)} }`, sending(), 1],
])('a large batch at ONE that %s', (_, document, preferences, required) =>
  withModels(sdl, async ({ world, run }) => {
    const [{ name: gateway }] = world.gateways;
    for (const as of [admin, user('ada')]) {
      world.network.cut(gateway, 'r0');
      const { data, errors, sessions } = await run(document(as.role), { as, preferences });
      expect(errors).toBeUndefined();
      expect(data.putMany.results[0].receipt.required).toBe(required);
      world.network.heal();
      expect(sessions).toHaveLength(required === 1 ? 0 : 1);
      if (required === 1) continue;
      const keys = JSON.stringify(Array.from({ length: 20 }, (_, at) => `${as.role}${at}`));
      const read = await run(
        `{ getMany(keyspace: "Note", keys: ${keys}, consistency: SESSION) { entries { current { value } } } }`,
        { as, preferences: { session: sessions.join() } },
      );
      expect(read.data.getMany.entries.filter(({ current }) => !current)).toEqual([]);
    }
  }),
);
