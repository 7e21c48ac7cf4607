import { expect, test } from '@jest/globals';
import { withModels } from '../support.ts';

const sdl = 'type Item @model { id: ID!  kind: String  size: Float }';

test.each([1.5e308, -Number.MAX_VALUE])(
  'values of %d have an average, and only their sum is an error',
  (size) =>
    withModels(sdl, async ({ put, run }) => {
      for (let at = 0; at < 20; at++) await put('Item', `i${at}`, { kind: 'large', size });
      await put('Item', 'small', { kind: 'small', size: 0 });
      const statistics = 'aggregate { sum { size } avg { size } }';
      const query = `{ large: items(prefix: "i") { totalCount ${statistics} }
        items { groups(by: [kind]) { ${statistics} } } }`;
      for (const compiled of [false, true]) {
        const { data, errors } = await run(query, { compiled });
        const aggregate = { sum: { size: null }, avg: { size } };
        expect(data.large).toEqual({ totalCount: 20, aggregate });
        const zero = { sum: { size: 0 }, avg: { size: 0 } };
        expect(data.items.groups).toEqual([{ aggregate }, { aggregate: zero }]);
        const error = { extensions: { code: 'BAD_USER_INPUT', field: 'sum' } };
        expect(errors).toMatchObject([error, error]);
      }
    }),
);
