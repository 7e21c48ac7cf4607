import { expect, test } from '@jest/globals';
import fc from 'fast-check';
import { highlight } from '../../console/src/models/highlight.ts';

const colored = (sdl) =>
  highlight(sdl)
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

test('any text keeps its characters, lines and columns', () => {
  const unit = fc.constantFrom(
    ...'"""|"|\'|\\|#|//|when:|@|(|)|{|a|1| |\t|\n|\r|\u2028|😀'.split('|'),
  );
  fc.assert(
    fc.property(fc.string({ unit, maxLength: 30, size: 'max' }), (sdl) => {
      const [lines, expected] = [highlight(sdl), sdl.split(/\r\n?|\n/)];
      expect(lines.map((tokens) => tokens.map(({ text }) => text).join(''))).toEqual(expected);
      for (const [index, tokens] of lines.entries())
        for (const { text, column } of tokens)
          expect(expected[index].startsWith(text, column - 1)).toBe(true);
    }),
    { numRuns: 500 },
  );
});
