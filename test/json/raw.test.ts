import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { RawJson, stringifyResult } from '../../src/base/json/raw.ts';

test('emits each raw text verbatim at its position', () => {
  fc.assert(
    fc.property(
      fc.array(fc.jsonValue().map((value) => JSON.stringify(value, null, 1))),
      (texts) => {
        const printed = stringifyResult({
          list: texts.map((text) => ({ key: text, value: new RawJson(text) })),
        });
        const expected = texts
          .map((text) => `{"key":${JSON.stringify(text)},"value":${text}}`)
          .join(',');
        expect(printed).toBe(`{"list":[${expected}]}`);
      },
    ),
  );
});

test('JSON.stringify keeps the exact numbers of a raw value, and of a copy of it', () => {
  const value = new RawJson('[12345678901234567890, 1.10]');
  expect(JSON.stringify([value, { ...value }])).toBe(
    '[[12345678901234567890,1.10],[12345678901234567890,1.10]]',
  );
});

test('replacement patterns such as $& are not interpreted', () => {
  expect(stringifyResult([new RawJson(`"$& $1 $'"`)])).toBe(`["$& $1 $'"]`);
});
