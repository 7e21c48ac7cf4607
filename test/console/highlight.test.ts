import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { highlight } from '../../console/src/models/highlight.ts';
import { outlineOf } from '../../console/src/models/outline.ts';

const linesOf = (sdl) => highlight(sdl).flatMap(({ lines }) => lines);
const colored = (sdl) =>
  linesOf(sdl)
    .flat()
    .filter(({ kind }) => kind !== 'plain')
    .map(({ kind, text }) => `${kind}(${text})`)
    .join(' ');
const rule = (tokens) => `directive(@allow) ${tokens}`;

test.each([
  ['type A { type: [b!] } # "c', 'keyword(type) type(A) type(b) comment(# "c)'],
  ['enum A { B } type C', 'keyword(enum) type(A) keyword(type) type(C)'],
  [
    '@a(b: [C, -1.5, { d: true }]) type',
    'directive(@a) constant(C) constant(-1.5) constant(true) keyword(type)',
  ],
  ['@a(b: "#\\" @c") "d\ntype', 'directive(@a) string("#\\" @c") string("d) keyword(type)'],
  ['"""a\n\\""" b""" type', 'string("""a) string(\\""" b""") keyword(type)'],
  [
    `@allow(when: "auth.sub in get('B', 1).c")`,
    rule(`string(") variable(auth) keyword(in) function(get) string('B') constant(1) string(")`),
  ],
  [
    '@allow(when: "a == \\"b\\"")',
    rule('string(") variable(a) keyword(==) string(\\"b\\") string(")'),
  ],
  [
    '@allow(when: # a\n"""\n!b // c\n|| "d"\n""")',
    rule(
      'comment(# a) string(""") keyword(!) variable(b) comment(// c) keyword(||) string("d") string(""")',
    ),
  ],
  ['@allow(when: "a &&', rule('string(") variable(a) keyword(&&)')],
])('%j is highlighted', (sdl, expected) => expect(colored(sdl)).toBe(expected));

const unit = fc.constantFrom(
  ...'"""|"|\'|\\|#|//|when:|@|(|)|{|a|1| |\t|\n|\r|\u2028|😀'.split('|'),
);

test('any text keeps its characters, lines and columns', () => {
  fc.assert(
    fc.property(fc.string({ unit, maxLength: 30, size: 'max' }), (sdl) => {
      const [lines, expected] = [linesOf(sdl), sdl.split(/\r\n?|\n/)];
      expect(lines.map((tokens) => tokens.map(({ text }) => text).join(''))).toEqual(expected);
      for (const [index, tokens] of lines.entries())
        for (const { text, column } of tokens)
          expect(expected[index].startsWith(text, column - 1)).toBe(true);
    }),
    { numRuns: 500 },
  );
});

test('highlighting after any edits gives the same result as starting over', () => {
  const text = (maxLength) =>
    fc.string({ unit: fc.oneof(unit, fc.constantFrom('\n', 'a\n', '}')), maxLength, size: 'max' });
  const edit = fc.tuple(fc.nat(60), fc.nat(4), text(3));
  fc.assert(
    fc.property(text(40), fc.array(edit), (first, edits) => {
      let [sdl, blocks] = [first, highlight(first)];
      for (const [at, removed, added] of edits) {
        sdl = sdl.slice(0, at) + added + sdl.slice(at + removed);
        blocks = highlight(sdl, blocks);
        expect(blocks).toEqual(highlight(sdl));
        expect(new Set(blocks).size).toBe(blocks.length);
      }
    }),
    { numRuns: 500 },
  );
});

test('an edit keeps the blocks of the other lines', () => {
  const sdl = 'type A {\n  a: Int!\n}\n'.repeat(50);
  const before = highlight(sdl);
  const after = highlight(`${sdl.slice(0, 432)}b\n${sdl.slice(432)}`, before);
  expect(after.filter((block) => !before.includes(block))).toHaveLength(2);
});

test.each([
  ['type A @model { type: Int } type B { b: Int } enum C { D } type E\n  @index @model {}', 'A E'],
  ['# type A @model\n"type B @model" """\ntype C @model\n""" type D @model', 'D'],
  ['type A @model( { a: "b\ntype\ntype B @model @model { type C @model', 'A B C'],
  ['"""half\ntype A @model {}\n"""b"""\ntype B @model', 'A B'],
])('the outline of %j is %s', (sdl, names) => {
  const found = outlineOf(sdl).map(({ name, offset }) => sdl.slice(offset, offset + name.length));
  expect(found.join(' ')).toBe(names);
});
