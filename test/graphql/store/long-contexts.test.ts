import { expect, test } from '@jest/globals';
import { withStore, writer } from './support.ts';

test('the context of a large document is computed before the call returns, and is valid', () =>
  withStore(async ({ start, world }) => {
    await world.createKeyspace('t', 'wide', { conflicts: 'MERGE' });
    const [{ assembled }] = world.gateways;
    const { store } = start(writer);
    const sign = assembled.signer.sign.bind(assembled.signer);
    let signed = 0;
    assembled.signer.sign = (purpose, ...rest) => {
      if (purpose === 'context') signed += 1;
      return sign(purpose, ...rest);
    };
    const put = (key, value, context?) => store.put({ keyspace: 'wide', key, value, context });
    await put('small', { text: 'x' });
    expect(signed).toBe(0);
    const { entry } = await put('large', { text: 'x'.repeat(150_000) });
    expect(signed).toBe(1);
    const { context } = entry;
    expect(signed).toBe(1);
    expect((await put('large', { n: 1 }, context)).entry.value).toEqual({ n: 1 });
  }));
