import { gql } from '@apollo/client';
import { describe, expect, test } from '@jest/globals';
import { sdl, until, useGateways } from './support.ts';

const open = '@allow(to: [READ, CREATE, UPDATE, DELETE], when: "true")';
const schemaWith = ({ size = 'Int', kinds = 'OLD OTHER' } = {}) => `${sdl}
  type Card @model ${open} {
    id: ID!  name: String  boardId: ID!
    email: String @allow(to: [READ], when: "auth.sub in get('Board', value.boardId).members")
  }
  type Item @model ${open} { id: ID! @generated  size: ${size}  kind: Kind }
  type Mark @model ${open} { id: ID! @generated(from: ["kind"])  kind: Kind! @immutable  size: ${size} }
  enum Kind { ${kinds} }`;
const world = useGateways(schemaWith());

describe.each(['card(id: $id)', 'cards(where: { id: { eq: $id } })'])(
  'a private field in %s',
  (field) => {
    const fields = '{ id name email }';
    const query = gql(
      `query Card($id: ID!) { shown: ${field} ${field.startsWith('cards') ? `{ nodes ${fields} }` : fields} }`,
    );
    const cardOf = ({ shown }) => shown.nodes?.[0] ?? shown;

    async function openCard() {
      const board = await world.board();
      const id = board.boardId;
      await world.admin(
        `mutation { createCard(input: { id: "${id}", boardId: "${id}", email: "secret" }) { id } }`,
      );
      const tab = await world.open('ada');
      const view = tab.watch(query, { id });
      const shows = (email) => until(() => expect(cardOf(view.data()).email).toBe(email));
      await shows('secret');
      return { board, id, tab, view, shows };
    }

    test('follows its rule despite a late response, and survives the saving of a copy', async () => {
      const { board, id, tab, view, shows } = await openCard();
      const late = tab.device.hold('Card');
      const read = tab.client.query({ query, variables: { id }, fetchPolicy: 'no-cache' });
      await late.arrived;
      await board.change({ members: ['bob'] });
      await shows(null);
      late.release();
      await read;
      expect(JSON.stringify(tab.client.extract())).not.toContain('secret');
      const save = gql(
        'mutation ($id: ID!, $input: UpdateCardInput!) { updateCard(id: $id, input: $input) { id } }',
      );
      await tab.mutate(save, { id, input: { ...cardOf(view.data()), name: 'New' } });
      await expect(tab.mutate(save, { id, input: { email: null } })).rejects.toMatchObject({
        errors: [{ extensions: { code: 'FORBIDDEN' } }],
      });
      await board.change({ members: ['ada'] });
      await shows('secret');
      expect(view.history((data) => cardOf(data).email)).toEqual(['secret', null, 'secret']);
    });

    test('does not outlast its user, or its rule in a restored cache', async () => {
      const { board, id, tab, shows } = await openCard();
      const cache = JSON.stringify(tab.client.extract());
      expect(cache).toContain('secret');
      tab.token = await tab.tokenOf('eve');
      await shows(null);
      expect(JSON.stringify([tab.client.extract(), ...tab.device.items])).not.toContain('secret');
      await board.change({ members: ['bob'] });
      const next = await world.open('ada');
      next.client.restore(JSON.parse(cache));
      const view = next.watch(query, { id });
      await until(() => expect(cardOf(view.data()).email).toBeNull());
    });
  },
);

test('open pages and queued writes survive a changed type and a renamed enum value', async () => {
  const query = gql(`{
    items(where: { kind: { eq: OLD }, size: { gt: 1 } }, orderBy: { size: ASC }) { totalCount nodes { size kind } }
    marks { totalCount nodes { size kind } }
  }`);
  const textOf = (data) =>
    [data.items, data.marks]
      .map(
        ({ totalCount, nodes }) =>
          `${totalCount}: ${nodes.map(({ size, kind }) => kind + JSON.stringify(size)).join()}`,
      )
      .join(' ');
  const shows = (view, text) => until(() => expect(textOf(view.data())).toBe(text));
  const add = gql(
    'mutation ($inputs: [CreateItemInput!]!) { createItems(inputs: $inputs) { count } }',
  );
  const mark = gql('mutation ($input: UpsertMarkInput!) { upsertMark(input: $input) { id } }');
  const [ada, bob] = [await world.open('ada'), await world.open('bob')];
  const views = [ada.watch(query), bob.watch(query)];
  await ada.mutate(add, { inputs: { size: 9, kind: 'OLD' } });
  for (const view of views) await shows(view, '1: OLD9 0: ');

  // The first batch is applied before the push, and repeated after it.
  ada.device.intercept = ({ query: text }) => {
    if (!text.includes('createItems')) return;
    ada.device.disconnect();
    throw new TypeError('fetch failed');
  };
  const queued = [
    ...[10, 2].map((size) => ada.mutate(add, { inputs: { size, kind: 'OLD' } })),
    ada.mutate(mark, { input: { kind: 'OLD', size: 1 } }),
  ];
  await shows(views[1], '2: OLD9,OLD10 0: ');
  await world.push(schemaWith({ size: 'BigInt', kinds: 'NEW @renamed(from: "OLD") OTHER' }));
  await shows(views[1], '2: NEW"9",NEW"10" 0: ');
  Object.assign(ada.device, { isDown: false, intercept: () => undefined });
  await Promise.all(queued);
  const items = '3: NEW"2",NEW"9",NEW"10"';
  for (const view of views) await shows(view, `${items} 1: NEW"1"`);

  bob.device.disconnect();
  for (const [size, kind] of ['NEW', 'OLD'].entries()) {
    void bob.mutate(mark, { input: { kind, size } }).catch(() => undefined);
    await shows(views[1], `${items} 1: NEW"${size}"`);
  }
}, 120_000);
