import { describe, expect, test } from '@jest/globals';
import { openSchemas } from '../../../src/app/assembly/schemas.ts';
import { connect, failure, withGateways } from './push/support.ts';
import { admin, compile, user, withModels } from './support.ts';

const handle = (directive = '@caseInsensitive') =>
  `type Handle @model { id: ID! name: String! @unique ${directive} }`;
const outcomeOf = (write) =>
  write.then(
    () => 'OK',
    ({ code }) => code,
  );

test.each([
  ['name: String @caseInsensitive', { name: 'name', isCaseInsensitive: true }],
  ['name: [String!]! @set @caseInsensitive', { merge: 'set', isCaseInsensitive: true }],
  ['name: String! @createdBy @caseInsensitive', { setTo: 'createdBy', isCaseInsensitive: true }],
])('compiles %s, also in an embedded type', (field, expected) => {
  const sdl = `type A @model { id: ID! ${field} b: B } type B { city: String @caseInsensitive }`;
  expect(compile(sdl).models[0].shape).toMatchObject({
    fields: [expected, {}],
    objects: { B: [{ isCaseInsensitive: true }] },
  });
});

describe('an index', () => {
  const sdl = (head = '') => `
    type Post @model ${head}
      @index(name: "byAuthor", fields: ["author", "title"])
      @index(name: "byTag", fields: ["tags"]) {
      id: ID!
      author: String! @caseInsensitive
      title: String! @caseInsensitive
      tags: [String!] @caseInsensitive
    }`;
  const idsOf = async (run, field, options) => {
    const { data, errors } = await run(`{ list: ${field} { nodes { id } } }`, options);
    return errors ?? data.list.nodes.map(({ id }) => id).join('');
  };

  test('selects and sorts without case, and keeps the spelling', () =>
    withModels(sdl(), async ({ put, run, store }) => {
      await put('Post', 'a', { author: 'Zoë', title: 'Cherry', tags: ['Straße', 'STRASSE'] });
      await put('Post', 'b', { author: 'ZOE\u0308', title: 'banana' });
      await put('Post', 'c', { author: 'zoë', title: 'APPLE' });
      await put('Post', 'd', { author: 'Zoe', title: 'apple' });
      for (const [field, ids] of [
        ['postsByAuthor(author: "zOË")', 'cba'],
        ['postsByAuthor(author: "ZOË", title: { prefix: "BAN" })', 'b'],
        ['postsByAuthor(author: "ZOË", title: { from: "b", to: "D" })', 'ba'],
        ['postsByTag(tags: "strasse")', 'a'],
      ])
        expect([field, await idsOf(run, field)]).toEqual([field, ids]);
      const { data } = await run(`{
        post(id: "b") { author }
        keyspace(name: "Post") { indexes { caseInsensitiveFields } }
      }`);
      expect(data.post.author).toBe('ZOE\u0308');
      expect(data.keyspace.indexes).toEqual([
        { caseInsensitiveFields: ['/author', '/title'] },
        { caseInsensitiveFields: ['/tags/*'] },
      ]);
      const verified = await store.verifyIndex(admin, { keyspace: 'Post', index: 'byAuthor' });
      expect(verified).toMatchObject({ differences: [], uncheckedReplicas: [] });
    }));

  test('brings another spelling to a live query and to a cached page', () =>
    withModels(sdl(), async ({ put, run, follow }) => {
      const list = () => idsOf(run, 'postsByAuthor(author: "ADA")');
      const feed = await follow(
        'subscription { postsByAuthorChanged(author: "ADA") { __typename ... on PostChanged { post { author } } } }',
      );
      for (let reads = 0; reads < 4; reads++) expect(await list()).toBe('');
      await put('Post', 'a', { author: 'Ada', title: 'a' });
      expect(await list()).toBe('a');
      expect((await feed.next()).event.post).toEqual({ author: 'Ada' });
      await feed.close();
    }));

  test.each([
    ['value.author == auth.sub', 'postsByAuthor', 'author', 'a'],
    ['value.author != auth.sub', 'postsByAuthor', 'author', 'b'],
    ['auth.sub in value.tags', 'postsByTag', 'tags', 'a'],
  ])('leaves the rule %s to the stored spelling', (when, field, argument, visible) =>
    withModels(sdl(`@allow(to: [READ], when: "${when}")`), async ({ put, run }) => {
      await put('Post', 'a', { author: 'ada', title: 'a', tags: ['ada'] });
      await put('Post', 'b', { author: 'Ada', title: 'b', tags: ['Ada'] });
      for (const spelling of ['ada', 'Ada', 'ADA'])
        expect(await idsOf(run, `${field}(${argument}: "${spelling}")`, { as: user('ada') })).toBe(
          visible,
        );
    }),
  );
});

describe('a unique field', () => {
  test('goes to one of the spellings that race for it, whose owner can respell it', () =>
    withGateways(async ({ here, there }) => {
      await here.push(handle());
      const names = ['Straße', 'STRASSE', 'strasse', 'STRAẞE'];
      const outcomes = await Promise.all(
        names.map((name, at) => outcomeOf([here, there][at % 2].put('Handle', `h${at}`, { name }))),
      );
      expect(outcomes.toSorted()).toEqual(['OK', ...Array(3).fill('UNIQUE_VIOLATION')]);
      const owner = `h${outcomes.indexOf('OK')}`;
      await there.put('Handle', owner, { name: 'sTrasse' });
      expect(await here.value('Handle', owner)).toEqual({ name: 'sTrasse' });
      const { message } = await failure(here.put('Handle', 'late', { name: 'Strasse' }));
      expect(message).toContain('must be unique, ignoring case');
      await here.put('Handle', owner, { name: 'Weg' });
      await there.put('Handle', 'late', { name: 'Strasse' });
    }));

  test('can gain the directive once its records differ by more than case, and lose it again', () =>
    withGateways(async ({ here, there }) => {
      await here.push(handle(''));
      await here.put('Handle', 'a', { name: 'Ada' });
      await here.put('Handle', 'b', { name: 'ADA' });
      expect((await failure(here.push(handle()))).details.problems).toMatchObject([
        { ids: ['a', 'b'], message: expect.stringContaining('With @caseInsensitive') },
      ]);
      await here.put('Handle', 'b', { name: 'Bob' });
      expect((await here.push(handle())).changes).toContainEqual({
        description: 'Create unique index byName of Handle, ignoring case.',
        breaking: false,
      });
      expect(await outcomeOf(there.put('Handle', 'c', { name: 'ada' }))).toBe('UNIQUE_VIOLATION');
      expect((await here.push(handle())).applied).toBe(false);
      await here.push(handle(''));
      expect(await outcomeOf(there.put('Handle', 'c', { name: 'Ada' }))).toBe('UNIQUE_VIOLATION');
      expect(await outcomeOf(there.put('Handle', 'c', { name: 'ada' }))).toBe('OK');
    }));

  test('can ignore accents too, once its records differ by more than those', () =>
    withGateways(async ({ here, there }) => {
      const sdl = handle('@caseInsensitive(ignoreAccents: true)');
      await here.push(handle());
      for (const [key, name] of Object.entries({ a: 'Émile', b: 'emile', c: 'Zoe' }))
        await here.put('Handle', key, { name });
      expect((await failure(here.push(sdl))).details.problems).toMatchObject([
        { ids: ['a', 'b'], message: expect.stringContaining('With ignoreAccents') },
      ]);
      await here.put('Handle', 'b', { name: 'Eva' });
      await here.push(sdl);
      const { message } = await failure(there.put('Handle', 'd', { name: 'ZOË' }));
      expect(message).toContain('ignoring case and accents');
      expect(
        await here.run(
          '{ find(keyspace: "Handle", index: "byName", prefix: "È") { nodes { key } } }',
        ),
      ).toEqual({ nodes: [{ key: 'a' }, { key: 'b' }] });
    }));

  test('stays unique by its spelling during the build, and after a write has made the build fail', () =>
    withGateways(async ({ world, here, there }) => {
      await here.push(handle(''));
      await here.put('Handle', 'a', { name: 'Ada' });
      for (const { assembled } of [here, there]) assembled.indexBuilder.stop();
      expect((await failure(here.push(handle()))).code).toBe('INDEX_BUILDING');
      const duplicate = () => outcomeOf(here.put('Handle', 'c', { name: 'Ada' }));
      expect(await duplicate()).toBe('UNIQUE_VIOLATION');
      await here.put('Handle', 'b', { name: 'ADA' });
      await world.replaceGateway(1);
      const next = connect(world.gateways[1].assembled);
      next.schemas.startFinishing();
      await world.sleep(30_000);
      const { indexes } = await here.keyspace('Handle');
      expect(indexes).toMatchObject([{ name: 'byName', isReady: true }]);
      expect((await next.schemas.reload('t')).version).toBe(1);
      expect(await duplicate()).toBe('UNIQUE_VIOLATION');

      await here.put('Handle', 'b', { name: 'Bob' });
      await next.push(handle());
      await world.sleep(30_000);
      expect((await here.keyspace('Handle')).indexes).toMatchObject([
        { name: 'byName', isReady: true },
      ]);
      expect(await outcomeOf(here.put('Handle', 'c', { name: 'ADA' }))).toBe('UNIQUE_VIOLATION');
      expect(await openSchemas(next.assembled).unfinished.list()).toEqual([]);
    }));
});

test('a push with the directive is refused while an older gateway is connected', () =>
  withGateways(async ({ here }) => {
    for (const { identityStore } of here.assembled.cluster.members)
      Object.assign(identityStore, {
        connectedLevels: async () => [9],
        excludeLegacyGateways: async () => undefined,
      });
    await here.push(handle(''));
    expect((await failure(here.push(handle()))).message).toMatch(
      /@caseInsensitive.*earlier version/,
    );
  }));
