import { expect, jest, test } from '@jest/globals';
import { Reader } from '../../../src/data/service/read/reader.ts';
import { admin } from '../../access/support.ts';
import { ref, withTransactions } from '../../access/transaction-support.ts';

const names = Array.from({ length: 40 }, (_, at) => `k${at}`);

test('a snapshot counts each value once, and stops reading when one is refused', () =>
  withTransactions(async ({ here }) => {
    for (const name of names) await here.put(admin, name, 1_000);
    const send = (add) =>
      here.store.snapshot(admin, { keys: names.map(ref) }, {}, { responseSize: { add } });
    let bytes = 0;
    await send((more) => (bytes += more));
    expect(bytes).toBe(4 * names.length);
    const passes = jest.spyOn(Reader.prototype, 'readMany');
    const refusing = send(() => {
      throw new Error('refused');
    });
    await expect(refusing).rejects.toThrow('refused');
    await expect(passes.mock.results[0].value).rejects.toThrow('refused');
    passes.mockRestore();
  }));
