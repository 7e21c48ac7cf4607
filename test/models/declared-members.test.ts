import { expect, test } from '@jest/globals';
import { declaredRecord } from '../../src/data/models/declared-members.ts';

const type = { kind: 'scalar', name: 'JSON' };
const inner = [{ name: 'a', type }];
const fields = [...inner, { name: 'b', type: { kind: 'object', name: 'Inner' } }];
const shape = { name: 'Outer', fields, objects: { Inner: inner }, enums: {} };

test('a record loses exactly its undeclared members, whatever its strings look like', () => {
  const values = [1e21, null, 'x', '\\', '","a":"', '"}', { a: 1 }, [1]];
  for (const name of ['', 'ab', 'c', 'a":1,"b', 'a|b'])
    for (const a of values)
      for (const hidden of values)
        for (const [stored, shown] of [
          [{ a }, { a }],
          [{ a, [name]: hidden }, { a }],
          [{ [name]: hidden, a }, { a }],
          [{ b: { a, b: hidden } }, { b: { a } }],
        ])
          expect(declaredRecord(shape, JSON.stringify(stored))).toBe(JSON.stringify(shown));
});
