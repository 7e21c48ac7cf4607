import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import {
  elementSpans,
  memberAt,
  memberSpans,
  nestingDepth,
  rootSource,
} from '../../src/base/json/source.ts';

/** Arbitrary JSON text with arbitrary indentation. */
const spaced = fc
  .tuple(fc.jsonValue(), fc.integer({ min: 0, max: 4 }))
  .map(([value, indent]) => JSON.stringify(value, null, indent));

test('finds the source text of each object member', () => {
  fc.assert(
    fc.property(fc.array(fc.tuple(fc.string(), spaced)), (pairs) => {
      const text = ` {${pairs.map(([name, value]) => `${JSON.stringify(name)} : ${value}\n`).join(',')}}`;
      const { span } = rootSource(text);
      const found = [...memberSpans(text, span)].map(([name, at]) => [
        name,
        text.slice(at.start, at.end),
      ]);
      expect(found).toEqual([...new Map(pairs)]);
    }),
  );
});

test('finds the source text of each array element', () => {
  fc.assert(
    fc.property(fc.array(spaced), (values) => {
      const text = `[ ${values.join(' ,\t')}]`;
      const found = elementSpans(text, rootSource(text).span).map(({ start, end }) =>
        text.slice(start, end),
      );
      expect(found).toEqual(values);
    }),
  );
});

test('finds a nested member by path', () => {
  const text = '{"query":"{\\"a\\"}", "variables" : {"v": {"b":1.0, "a": [1e400,-0]} } }';
  const found = memberAt(rootSource(text), ['variables', 'v']);
  expect(found && text.slice(found.span.start, found.span.end)).toBe('{"b":1.0, "a": [1e400,-0]}');
  expect(memberAt(rootSource(text), ['variables', 'w'])).toBeUndefined();
  expect(memberAt(rootSource(text), ['query', 'length'])).toBeUndefined();
});

test('the last duplicate key wins, and names like __proto__ are ordinary', () => {
  const text = '{"a":1,"__proto__":2,"toString":3,"\\u0061":4}';
  const found = memberSpans(text, rootSource(text).span);
  expect([...found.keys()]).toEqual(['a', '__proto__', 'toString']);
  expect(text.slice(found.get('a')?.start, found.get('a')?.end)).toBe('4');
});

test('measures nesting without recursion and ignores brackets in strings', () => {
  const depthOf = (text: string): number => nestingDepth(text, rootSource(text).span);
  expect(['1', '"[[["', '[]', '[{"a":[]}]', '[[],[[]]]'].map(depthOf)).toEqual([0, 0, 1, 3, 3]);
  const deep = 400_000;
  expect(depthOf('['.repeat(deep) + ']'.repeat(deep))).toBe(deep);
});
