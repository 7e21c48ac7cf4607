import { expect, test } from '@jest/globals';
import { RequestError } from '../../console/src/api/client.ts';
import { previewSchema, pushSchema } from '../../console/src/models/push-schema.ts';
import { offsetOf, printType } from '../../console/src/models/schema-text.ts';
import { starterSchema } from '../../console/src/models/starter-schema.ts';
import { withGateways } from '../graphql/models/push/support.ts';

const model = (name) => `type ${name} @model { id: ID! title: String }\n`;

/** Sends the console's operations to a simulated gateway. */
const sendTo = (gateway) => (document, variables) =>
  gateway.run(String(document), variables).then(
    (result) => ({ [/\{\s*(\w+)/.exec(String(document))[1]]: result }),
    ({ code, message, details }) => Promise.reject(new RequestError(code, message, details)),
  );

test('the starter schema can be pushed, and a repeated push counts as pushed', () =>
  withGateways(async ({ here }) => {
    const [send, draft] = [sendTo(here), { version: 0, sdl: starterSchema }];
    const { changes } = await previewSchema(send, draft);
    const pushed = { kind: 'pushed', schema: { version: 1, sdl: starterSchema } };
    expect(await pushSchema(send, draft, changes)).toMatchObject(pushed);
    expect(await pushSchema(send, draft, changes)).toMatchObject(pushed);
  }));

test.each([
  ['safe', model('Old') + model('Note')],
  ['breaking', model('Note')],
])('a %s plan is not pushed if another breaking change has appeared since', (_kind, sdl) =>
  withGateways(async ({ here }) => {
    await here.push(model('Old'));
    const [send, draft] = [sendTo(here), { version: 1, sdl }];
    const { changes } = await previewSchema(send, draft);
    await here.run('mutation { createKeyspace(input: { name: "Note", conflicts: MERGE }) { id } }');
    const revised = await pushSchema(send, draft, changes);
    expect(revised).toMatchObject({ kind: 'plan', isRevised: true });
    expect((await here.keyspace('Note')).model).toBeUndefined();
    expect((await pushSchema(send, draft, revised.changes)).kind).toBe('pushed');
  }),
);

test('a preview names each change, and has only the levels that change', () =>
  withGateways(async ({ here }) => {
    const guarded = (name, when) =>
      `type ${name} @model @allow(to: [UPDATE], when: "${when}") { id: ID! @generated open: Boolean! }`;
    const sdlOf = (when) => guarded('Task', when) + guarded('Note', 'true');
    const preview = async (version, when) => {
      const { changes, writes } = await previewSchema(sendTo(here), { version, sdl: sdlOf(when) });
      const levels = writes.writes.map(({ model, operation }) => `${model} ${operation}`);
      return [changes.map(({ description }) => description), levels];
    };
    expect((await preview(0, 'false'))[1]).toEqual(
      expect.arrayContaining(['Task UPDATE', 'Note UPDATE']),
    );
    await here.push(sdlOf('has(auth.sub)'));
    expect(await preview(1, 'has(auth.email)')).toEqual([
      ['Change who may UPDATE Task from `has(auth.sub)` to `has(auth.email)`.'],
      [],
    ]);
    expect((await preview(1, 'value.open'))[1]).toEqual(['Task UPDATE']);
  }));

test('an interrupted push is not reported as a conflict', async () => {
  const error = new RequestError('CONFLICT', 'The push was interrupted.', { outcome: 'UNKNOWN' });
  const send = async (document) => {
    if (String(document).includes('mutation')) throw error;
    return { pushedSchema: { version: 2, sdl: model('Other') } };
  };
  await expect(pushSchema(send, { version: 1, sdl: model('Note') }, [])).rejects.toBe(error);
});

test('a position becomes an offset that stays within its line', () => {
  const offset = (line, column) => offsetOf('ab\ncde\n', { line, column });
  expect([offset(1, 1), offset(2, 2), offset(1, 9), offset(9, 1)]).toEqual([0, 4, 2, 7]);
});

test('a type is printed as SDL', () => {
  const list = { kind: 'list', item: { kind: 'scalar', name: 'ID' }, isItemRequired: true };
  expect([printType(list, true), printType(list.item, false)]).toEqual(['[ID!]!', 'ID']);
});
