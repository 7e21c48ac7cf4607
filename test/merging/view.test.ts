import { expect, test } from '@jest/globals';
import { finish } from '../../src/base/runtime/time-slices.ts';
import { textOf, viewOf } from '../../src/replication/merging/view.ts';

const dot = (counter) => ({ actor: 'A', counter });
const part =
  (kind, more = {}) =>
  (counter, text, at = '') => ({ kind, at, text, dot: dot(counter), ...more });
const [leaf, element, total] = [part('leaf'), part('element'), part('total', { from: 1 })];
const order = part('order', { of: 'A:1', rank: 9 });

test.each(
  [
    ['the later leaf wins', [leaf(1, '"a"'), leaf(2, '"b"')], '"b"', [1]],
    ['equal leaves do not conflict', [leaf(1, '"a"'), leaf(2, '"a"')], '"a"', []],
    ['the later kind wins', [leaf(1, '5'), leaf(2, '[1]')], '[1]', [1]],
    [
      'only the latest claim of another kind is lost',
      [leaf(1, '5'), leaf(2, '6'), leaf(3, 'null')],
      'null',
      [2],
    ],
    ['an increment claims a number', [leaf(1, '5'), leaf(2, '"x"'), total(3, '1')], '6', [2]],
    [
      'an increment applies to the later number',
      [total(1, '1'), leaf(2, '5'), leaf(3, '7')],
      '8',
      [2],
    ],
    ['an element claims a list', [leaf(1, '[1]'), leaf(2, '5'), element(3, '2')], '[1,2]', [2]],
    [
      'a member claims an object',
      [leaf(1, '{}'), leaf(2, '5'), leaf(3, '1', '/a')],
      '{"a":1}',
      [2],
    ],
    ['a later leaf hides the members', [leaf(1, '{}'), leaf(2, '1', '/a'), leaf(3, '5')], '5', [2]],
    [
      'the later order wins',
      [leaf(1, '[1,2,3]'), order(2, '[2,1,3]'), order(3, '[3,2,1]')],
      '[3,2,1]',
      [2],
    ],
    ['an order claims nothing', [leaf(1, '[1,2]'), leaf(2, '5'), order(3, '[2,1]')], '5', [1]],
    [
      'the preferred write beats later ones',
      [leaf(1, '"a"'), leaf(2, '"b"'), leaf(3, '5')],
      '"a"',
      [3, 2],
      1,
    ],
  ].map(([title, parts, text, lost, preferred]) => ({ title, parts, text, lost, preferred })),
)('at one path, $title', ({ parts, text, lost, preferred }) => {
  for (const arranged of [parts, parts.toReversed()]) {
    const view = finish(viewOf(arranged, preferred && dot(preferred)));
    expect([finish(textOf(view.root)), view.lost]).toEqual([text, lost.map(dot)]);
  }
});
