import { expect, test } from '@jest/globals';
import { createModelSchema } from '../../../src/api/graphql/models/model-schema.ts';
import { baseSchema, clientOf, compile, servicesOf } from '../../graphql/models/support.ts';
import { geographyOf } from '../../simulation/workloads/regions/geography.ts';
import { withCascades } from './support.ts';

const derived = '@generated(from: "name")';
const posts = (model, id) => `
  type Post @model${model} { id: ID! ${id} name: ID! @immutable }
  type Like @model${model} @index(name: "byPost", fields: ["postId"]) {
    id: ID! @generated(from: "postId")
    postId: ID! @immutable
    post: Post @belongsTo(field: "postId", onDelete: CASCADE)
  }`;

function writerAt({ world }, index, sdl) {
  const { services } = servicesOf(world.gateways[index], {});
  const { run } = clientOf(createModelSchema(baseSchema, compile(sdl)), services);
  return async (field) => {
    const { data, errors } = await run(`mutation { result: ${field} { id } }`);
    expect(errors).toBeUndefined();
    return data.result.id;
  };
}

test.each([
  ['', ''],
  ['', derived],
  ['(conflicts: SIBLINGS)', ''],
  ['(conflicts: SIBLINGS)', derived],
])(
  'a parent that is upserted after its deletion inherits no child: @model%s %s',
  (model, generated) => {
    const sdl = posts(model, generated);
    return withCascades(sdl, async (site) => {
      const write = writerAt(site, 0, sdl);
      const save = () => write(`upsertPost(${generated ? '' : 'id: "p",'} input: { name: "a" })`);
      const id = await save();
      await write(`upsertLike(input: { postId: "${id}" })`);
      await save();
      expect(await site.keys('Like')).toHaveLength(1);
      await write(`deletePost(id: "${id}")`);
      await save();
      expect([await site.keys('Post'), await site.keys('Like')]).toEqual([[id], []]);
    });
  },
);

test('a child whose upsert outlives a cascade is deleted again', () => {
  const sdl = posts(
    '(regions: [{ region: "eu", copies: 3 }, { region: "us", copies: 2 }])',
    '@generated',
  );
  const body = async (site) => {
    const [eu, us] = [0, 1].map((index) => writerAt(site, index, sdl));
    const id = await eu('createPost(input: { name: "a" })');
    const like = () => us(`upsertLike(input: { postId: "${id}" }, consistency: LOCAL_QUORUM)`);
    await like();
    await site.settle();
    const heal = site.world.network.cutRegion('us', 'both');
    await eu(`deletePost(id: "${id}")`);
    await site.settle(30_000);
    expect(await site.keys('Like', 'QUORUM')).toEqual([]);
    await like();
    heal();
    await site.settle(60_000);
    expect(await site.keys('Like')).toEqual([]);
  };
  return withCascades(sdl, body, geographyOf({ eu: 3, us: 2 }));
});
