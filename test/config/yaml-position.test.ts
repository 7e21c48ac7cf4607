import { expect, test } from '@jest/globals';
import { createLocator } from '../../src/base/config/yaml-position.ts';
import { parseYaml } from '../../src/base/config/yaml.ts';

/** Returns the position of "@" in a text. */
function positionOfMark(text) {
  const lines = text.slice(0, text.indexOf('@')).split(/\r\n?|\n/);
  return { line: lines.length, column: lines.at(-1).length + 1 };
}

test.each([
  ['plain', '- when: a == b && @c'],
  ['plain, on two lines', '- when: a ==\n    b && @c # note'],
  ['single quotes', "- when: 'a == ''x'' && @c'"],
  ['double quotes', String.raw`- when: "a == \"\u00e9\\\" &&\n\t@c"`],
  ['an escaped line break', '- when: "a &&\\\n    @c"'],
  ['a literal block', '- when: | # note\n    a &&\n      b && @c\n    || d\n'],
  ['a folded block with CRLF', '- when: >-\r\n    a &&\r\n    @c\r\n'],
  ['lone CRs', '- keys: k\r  when: a @c\r'],
  ['JSON', '[\n\t{ "when": "\'😀\' == @c" }\n]'],
  ['the first character', "- when: '@c'"],
])('finds a character of a string in the source: %s', (_, text) => {
  const [{ when }] = parseYaml(text).value;
  expect(createLocator(text)([0, 'when'], positionOfMark(when))).toEqual(positionOfMark(text));
});

test('the end of a string is the position after its last character', () => {
  const locate = createLocator('when: "a =="\nnext: 1');
  expect(locate(['when'], { line: 1, column: 5 })).toEqual({ line: 1, column: 12 });
});

test('a member is at its key, and a missing one at its parent', () => {
  const locate = createLocator('# Rules\n- keys: a\n- keys: b\n  allow: [READ, X]');
  expect(locate([1, 'allow'])).toEqual({ line: 4, column: 3 });
  expect(locate([1, 'allow', 1])).toEqual({ line: 4, column: 17 });
  expect(locate([1, 'when'])).toEqual({ line: 3, column: 3 });
});

test.each(['! value.private', '!value.private', "!exists('a', key)"])(
  'refuses the unquoted condition %s, whose "!" YAML would drop',
  (when) => {
    expect(parseYaml(`- keys: a\n  when: ${when}`).problems[0]).toBe(
      '2:3: a condition that starts with "!" must be in quotes',
    );
    expect(parseYaml(`when: "${when}"`)).toEqual({ value: { when }, problems: [] });
  },
);
