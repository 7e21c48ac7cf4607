import { expect, test } from '@jest/globals';
import { registerOf } from '../../../../src/replication/causality/cell.ts';
import { markChosen } from '../../../../src/replication/coordinator/consensus/chosen-marker.ts';
import { admin, user, withModels } from '../support.ts';

const sdl = `
  type Post @model @index(name: "byTopic", fields: ["topic"])
    @allow(to: [READ, UPDATE, DELETE], when: "value.authorId == auth.sub") {
    id: ID! @generated
    topic: String! @immutable
    authorId: ID! @createdBy
    title: String!
  }`;
const post = { topic: 'a', authorId: 'ada', title: 'first' };

/** Adds `mark(key)`, which does what a gateway with regions does soon after a consensus write. */
function withMarks(body) {
  return withModels(sdl, async (context) => {
    const { deps, cluster, directory, store } = context.world.gateways[0].assembled;
    const versionOf = async (key) =>
      registerOf((await store.get(admin, { keyspace: 'Post', key }, { level: 'ALL' })).entry.cell);
    const mark = async (key) => {
      const placed = cluster.placeClientKey(await directory.reload('t', 'Post'), key);
      const startMs = deps.clock.monotonicMs();
      const plan = { need: 2, writeBack: true, startMs, deadlineMs: startMs + 5_000 };
      await markChosen(deps, placed, { chosen: await versionOf(key), plan });
      expect((await versionOf(key)).isChosen).toBe(true);
      await deps.clock.sleep(3_000);
    };
    await body({ ...context, mark });
  });
}

test.each([
  ['postsChanged', admin],
  ['postsChanged', user('ada')],
  ['postsByTopicChanged(topic: "a")', user('ada')],
])('marking a version as chosen starts no event in %s', (field, as) =>
  withMarks(async ({ put, follow, mark }) => {
    const query = `subscription { ${field} { __typename ... on PostChanged { post { id } } } }`;
    const { next } = await follow(query, { as });
    await put('Post', 'marked', post);
    expect((await next()).event.post.id).toBe('marked');
    await mark('marked');
    await put('Post', 'later', post);
    expect((await next()).event.post.id).toBe('later');
  }),
);

test.each([
  ['updatePost', 'updatePost(id: "p", context: $context, input: { title: "new" }) { id }'],
  ['deletePost', 'deletePost(id: "p", context: $context) { id }'],
  [
    'compareAndSet',
    'compareAndSet(keyspace: "Post", key: "p", expect: { context: $context }, value: { topic: "a", title: "new" }) { applied }',
  ],
  ['delete', 'delete(keyspace: "Post", key: "p", context: $context) { writeId }'],
])('a context from before the mark is still current for %s', (name, field) =>
  withMarks(async ({ put, run, mark }) => {
    const as = user('ada');
    const read = async () =>
      (await run('{ post(id: "p") { title _meta { context } } }', { as })).data.post;
    await put('Post', 'p', post);
    const variables = (await read())._meta;
    await mark('p');
    const { errors } = await run(`mutation ($context: CausalContext!) { ${field} }`, {
      as,
      variables,
    });
    expect([errors, (await read())?.title]).toEqual([
      undefined,
      name.startsWith('delete') ? undefined : 'new',
    ]);
  }),
);
