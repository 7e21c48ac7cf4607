import { describe, expect, test } from '@jest/globals';
import { fieldErrors, keyInput } from '../../../../console/src/grid/edit/field-errors.ts';
import { recordMutation } from '../../../../console/src/grid/edit/record-mutation.ts';
import { createQuorateContext } from '../../../../src/api/graphql/extensions/create-context.ts';
import { createRequestContext } from '../../../../src/api/graphql/request-context.ts';
import { partitionPrefix } from '../../../../src/data/models/partition.ts';
import { admin, user, withModels } from '../support.ts';

const writer = { ...admin, role: 'WRITER' };
const [ada, bob] = ['ada', 'bob'].map(user);
const [ofAda, ofBob] = ['ada', 'bob'].map(partitionPrefix);

const consensusOnly = 'minimumWriteLevel: LINEARIZABLE';
const models = ['', 'conflicts: SIBLINGS', consensusOnly].flatMap((settings) =>
  ['@immutable', '@createdBy'].flatMap((owner) =>
    ['@generated', ''].map((id) => ({ settings, owner, id })),
  ),
);

/** The rules let anyone write, so only the model stops a write. A user reads only their own records. */
const sdlOf = ({ settings, owner, id }) => `
  type Post @model(partitionBy: "owner" ${settings})
    @allow(to: [READ], when: "value.owner == auth.sub")
    @allow(to: [CREATE, UPDATE], when: "true") {
    id: ID! ${id}  owner: ID! ${owner}  title: String
  }`;

const item = 'key: $key, value: $value, overwrite: true';
const generic = (text) => (context, as, key, value) =>
  errorOf(context, `mutation ($key: String!, $value: JSON!) { ${text} }`, as, { key, value });

async function errorOf({ run }, query, as, variables) {
  const { data, errors } = await run(query, { as, variables });
  return errors?.[0].message ?? data.putMany?.results[0].error?.message;
}

const typed = (directive) => (context, as, id, value) => {
  const query = `mutation ($input: CreatePostInput!) ${directive} { createPost(input: $input) { id } }`;
  return errorOf(context, query, as, { input: { id, ...value } });
};

const extension =
  (write) =>
  ({ services }, principal, key, value) => {
    const request = createRequestContext(services, {
      principal,
      transport: 'http',
      preferences: {},
    });
    const { store } = createQuorateContext(request, new AbortController().signal);
    return write(store, { keyspace: 'Post', key, value }).then(
      () => undefined,
      ({ message }) => message,
    );
  };

/** Each path stores a whole record, and returns the message of its error. */
const paths = {
  create: typed(''),
  put: generic(`put(keyspace: "Post", ${item}) { __typename }`),
  putMany: generic(
    `putMany(keyspace: "Post", items: [{ ${item} }]) { results { error { message } } }`,
  ),
  'a sloppy put': extension((store, args) =>
    store.put({ ...args, sloppy: true, consistency: 'ONE' }),
  ),
  compareAndSet: extension((store, args) =>
    store.compareAndSet({ ...args, expect: { absent: true } }),
  ),
};
const { 'a sloppy put': _sloppy, ...consensusPaths } = {
  ...paths,
  '@transaction': typed('@transaction'),
  transact: generic(`transact(writes: [{ put: { keyspace: "Post", ${item} } }],
    checks: [{ keyspace: "Post", key: "none", expect: { absent: true } }]) { applied }`),
};

/** Returns the IDs of all records, after checking that each has its prefix. */
async function checkedIds({ run }) {
  const { nodes } = (await run('{ posts(consistency: ALL) { nodes { id owner } } }')).data.posts;
  expect(nodes.filter(({ id, owner }) => !id.startsWith(partitionPrefix(owner)))).toEqual([]);
  return nodes.map(({ id }) => id);
}

describe.each(models)('a model with $settings $owner $id', (model) => {
  const inputOf = (as) => (as === ada && model.owner === '@createdBy' ? {} : { owner: 'ada' });

  test('every path refuses an ID without its prefix, and names the right one', () =>
    withModels(sdlOf(model), async (context) => {
      const all = Object.entries(model.settings === consensusOnly ? consensusPaths : paths);
      const stored = [];
      for (const as of model.id ? [writer] : [writer, ada])
        for (const [name, path] of all) {
          if (name === 'transact' && as === ada) continue;
          const write = async (key) => [name, await path(context, as, key, inputOf(as))];
          const id = `${as.role} ${name}`;
          for (const wrong of [id, ofBob + id])
            expect(await write(wrong)).toEqual([name, expect.stringContaining(`"${ofAda}"`)]);
          expect(await write(ofAda + id)).toEqual([name, undefined]);
          stored.push(ofAda + id);
        }
      expect(await checkedIds(context)).toEqual(stored.sort());
    }));

  test('a retry creates one record, which nothing can move or reveal', () =>
    withModels(sdlOf(model), async (context) => {
      const create = async ({ run }, as, key) => {
        const query = `mutation ($input: CreatePostInput!, $key: String) {
          createPost(input: $input, idempotencyKey: $key) { id } }`;
        return (await run(query, { as, variables: { input: inputOf(as), key } })).data.createPost
          .id;
      };
      const id = await create(context, ada, 'k');
      expect(await create(context.there, ada, 'k')).toBe(id);
      const others = [await create(context, ada), await create(context, writer, 'k')];

      const edit = (key, changes) =>
        context.run(
          `mutation { update(keyspace: "Post", key: "${key}", changes: [${changes}]) { __typename } }`,
        );
      const setOwner = '{ set: { path: "/owner", value: "bob" } }';
      for (const key of [id, 'absent'])
        for (const changes of [setOwner, '{ set: { path: "", value: { owner: "bob" } } }'])
          expect((await edit(key, changes)).code).toBe('BAD_USER_INPUT');
      expect(await paths.put(context, writer, id, { owner: 'bob' })).toContain('cannot move');
      // The refusal depends only on the request, so it is the same for a hidden record and an absent one.
      const probe = (key) => paths.put(context, bob, key, { owner: 'bob' });
      expect(await probe(id)).toBe(await probe(`${ofAda}absent`));
      expect(await probe(id)).not.toMatch(new RegExp(`${ofAda}|"ada"`));
      const misplaced = 'put(keyspace: "Post", key: "x", value: { owner: "bob" }) { __typename }';
      if (!model.id)
        expect((await context.run(`mutation { ${misplaced} }`, { as: bob })).errors).toMatchObject([
          { extensions: { prefix: ofBob } },
        ]);
      if (model.id)
        expect(await paths.create(context, bob, `${ofBob}x`, { owner: 'bob' })).toContain(
          '@generated',
        );
      if (model.owner === '@createdBy')
        expect(await paths.put(context, writer, id, { title: 'x' })).toBeUndefined();
      expect(await checkedIds(context)).toEqual([id, ...others].sort());
    }));
});

test('a value that repeats the field belongs to the partition in which an index lists it', () =>
  withModels(
    `type Post @model(partitionBy: "owner", conflicts: SIBLINGS) @index(name: "byOwner", fields: ["owner"]) {
      id: ID!  owner: ID! @immutable }`,
    async ({ put, run }) => {
      const value = '{"owner":"bob","\\u006fwner":"\\u0061da"}';
      await expect(put('Post', `${ofBob}1`, value)).rejects.toThrow(ofAda);
      await put('Post', `${ofAda}1`, value);
      const { data } = await run('{ postsByOwner(owner: "ada") { nodes { owner } } }');
      expect(data.postsByOwner.nodes).toEqual([{ owner: 'ada' }]);
    },
  ));

test('the console adds and edits a record, and shows the right prefix at the ID', () =>
  withModels(sdlOf({ settings: '', owner: '@immutable', id: '' }), async (context) => {
    const [model] = context.compiled.models;
    const save = (key, changes, base?) => {
      const { document, variables } = recordMutation(model, false, {
        key,
        base,
        changes: new Map([changes]),
      });
      const inputJson = JSON.parse(variables.inputJson);
      return context.run(String(document), { variables: { ...variables, inputJson } });
    };
    const { id } = (await save('', ['/owner', '"ada"'])).data.record;
    const { data } = await context.run(
      `{ get(keyspace: "Post", key: "${id}") { entry { current { context } } } }`,
    );
    const base = { ...data.get.entry.current, exists: true, siblings: [] };
    expect((await save(id, ['/title', '"a"'], base)).errors).toBeUndefined();
    const [{ message, extensions }] = (await save('1', ['/owner', '"ada"'])).errors;
    const shown = fieldErrors({ code: extensions.code, message, details: extensions }, { model });
    expect(shown.get(keyInput)).toContain(ofAda);
    expect(await checkedIds(context)).toEqual([id]);
  }));
