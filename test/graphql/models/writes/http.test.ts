import { afterAll, expect, test } from '@jest/globals';
import { keyspaceFor } from '../../../../src/data/models/model-keyspace.ts';
import { pushedSchema, startModels } from '../../../gateway/models/support.ts';
import { openOverMemory } from '../../../support/over-memory.ts';

const sdl =
  'type Account @model(minimumWriteLevel: LINEARIZABLE) { id: ID! balance: Int! @counter extra: JSON }';
const assembled = openOverMemory({ requestMs: 20_000 });

afterAll(() => assembled.close());

test('each request over HTTP runs its own transaction, also once its document is cached', async () => {
  const { store } = assembled;
  const [model] = pushedSchema(sdl).compiled.models;
  await store.createKeyspace({ tenant: 'a' }, 'Account', keyspaceFor(model).settings);
  const { ask, schemas } = await startModels({}, { store });
  schemas.push('a', sdl);
  await ask(
    'a',
    'mutation @transaction { x: createAccount(input: { id: "x" }) { id } y: createAccount(input: { id: "y" }) { id } }',
  );
  const transfer = (id) =>
    ask(
      'a',
      `mutation ($id: ID!, $input: UpdateAccountInput!) @transaction {
        from: updateAccount(id: "x", input: { balance: { increment: -1 } }) { account { balance } }
        ...credit
      }
      fragment credit on Mutation { to: updateAccount(id: $id, input: $input) { account { balance extra } } }`,
      { id, input: { balance: { increment: 1 }, extra: { a: [1] } } },
    );
  for (const balance of [1, 2, 3]) {
    expect((await transfer('y')).data).toEqual({
      from: { account: { balance: -balance } },
      to: { account: { balance, extra: { a: [1] } } },
    });
    const { errors } = await transfer('none');
    expect(errors).toMatchObject([{ extensions: { code: 'NOT_FOUND', failedField: 'to' } }]);
  }
});
