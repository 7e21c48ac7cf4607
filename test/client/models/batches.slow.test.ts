import { gql } from '@apollo/client';
import { describe, expect, test } from '@jest/globals';
import { sdl, until, useGateways } from './support.ts';

const open = '@allow(to: [READ, CREATE, UPDATE, DELETE], when: "true")';
const world = useGateways(`${sdl}
  type Row @model ${open} { id: ID! @generated  text: String  size: Int }
  type Error @model ${open} @renamed(from: "Fault") { id: ID!  text: String @check(minLength: 1) @renamed(from: "words") }
  type Mark @model(partitionBy: "userId") ${open} {
    id: ID! @generated(from: ["userId", "topic"])  userId: ID! @createdBy  topic: ID! @immutable @renamed(from: "subject")  size: Int
  }`);

describe.each(['/graphql', '/app/graphql'])('a user at %s', (path) => {
  test('has a denied record of a queued batch rolled back and listed', async () => {
    const { boardId } = await world.board('a');
    const tab = await world.open('ada', { path });
    const view = tab.column({ boardId });
    await view.shows('a');
    tab.device.disconnect();
    const inputs = [boardId, 'other'].map((id) => ({ boardId: id, title: 'b', rank: 99 }));
    const add = gql(
      'mutation ($inputs: [CreateTaskInput!]!) { createTasks(inputs: $inputs) { errorCount } }',
    );
    const result = tab.mutate(add, { inputs });
    await view.shows('ab');
    tab.device.isDown = false;
    expect((await result).data.createTasks.errorCount).toBe(1);
    expect(tab.outbox().denied).toMatchObject([{ keyspace: 'Task', unsaved: inputs[1] }]);
    await tab.mutate(
      gql(`mutation { deleteTasks(where: { boardId: { eq: "${boardId}" } }) { count } }`),
    );
    await view.shows('');
    expect(view.history()).toEqual(['a', 'ab', '']);
  });

  test('predicts IDs with partitions, earlier names and a model named like a field of the result', async () => {
    const tab = await world.open('ada', { path });
    const view = tab.watch(gql('{ marks { nodes { id size topic userId } } }'));
    await view.matches({});
    const ids = [];
    const { data, error } = await tab.mutate(
      gql(`mutation {
        upsertMark(input: { subject: 1 }) { id }
        createFaults(inputs: { words: "a" }) { results { id } }
        createErrors(inputs: [{ text: "a" }, { text: "" }]) { results { id error { text } } }
      }`),
      {},
      { context: { onRecordId: (id) => ids.push(id) }, errorPolicy: 'all' },
    );
    const written = [data.upsertMark, ...data.createFaults.results, ...data.createErrors.results];
    expect(written.map(({ id }) => id)).toEqual(ids);
    expect(error.errors).toMatchObject([{ extensions: { index: 1, field: 'text' } }]);
    await view.matches({ marks: { nodes: [{ topic: '1' }] } });
    const save = gql('mutation ($input: UpsertMarkInput!) { upsertMark(input: $input) { id } }');
    await tab.mutate(save, { input: { ...view.data().marks.nodes[0], size: path.length } });
    await view.matches({ marks: { nodes: [{ id: ids[0], size: path.length }] } });
  });
});

test('batches of 1,000 records are counted once, also if the records are large', async () => {
  const tab = await world.open('ada');
  const view = tab.watch(gql('{ rows(first: 2) { totalCount nodes { size } } }'));
  await view.matches({});
  const ids = [];
  const context = { onRecordId: (id) => ids.push(id) };
  const inputs = Array.from({ length: 1_000 }, (_, size) => ({ size }));
  await tab.mutate(
    gql('mutation ($inputs: [CreateRowInput!]!) { createRows(inputs: $inputs) { count } }'),
    { inputs },
    { context },
  );
  const update = gql(
    'mutation ($ids: [ID!], $input: UpdateRowInput!) { updateRows(ids: $ids, input: $input) { count } }',
  );
  for (let at = 0; at < 100; at += 20)
    await world.admin(update.loc.source.body, {
      ids: ids.slice(at, at + 20),
      input: { text: 'x'.repeat(400_000) },
    });
  expect((await tab.mutate(update, { ids, input: { size: -1 } })).data.updateRows.count).toBe(
    1_000,
  );
  await view.matches({ rows: { nodes: [{ size: -1 }, { size: -1 }] } });
  await tab.mutate(gql('mutation ($ids: [ID!]) { deleteRows(ids: $ids) { count } }'), { ids });
  await until(() => expect(view.history(({ rows }) => rows.totalCount)).toEqual([0, 1_000, 0]));
}, 120_000);
