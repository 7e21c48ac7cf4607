import { describe, expect, test } from '@jest/globals';
import { parseSelector, matchesKey } from '../../src/data/feed/selector.ts';

const place = { tenant: 't', storageName: 'k' };

describe('parseSelector', () => {
  test('selects one key, a prefix, a range or the whole keyspace', () => {
    const one = parseSelector(place, { keyspace: 'k', key: 'a' });
    expect([matchesKey(one, 'a'), matchesKey(one, 'ab')]).toEqual([true, false]);
    const prefix = parseSelector(place, { keyspace: 'k', prefix: 'a%' });
    expect([matchesKey(prefix, 'a%'), matchesKey(prefix, 'a%b'), matchesKey(prefix, 'ab')]).toEqual(
      [true, true, false],
    );
    const range = parseSelector(place, { keyspace: 'k', from: 'b', to: 'd' });
    expect(['a', 'b', 'czz', 'd'].map((key) => matchesKey(range, key))).toEqual([
      false,
      true,
      true,
      false,
    ]);
    expect(matchesKey(parseSelector(place, { keyspace: 'k' }), '\u{10ffff}')).toBe(true);
  });

  test('compares keys in byte order', () => {
    const range = parseSelector(place, { keyspace: 'k', from: '\uff00', to: '\u{1f600}' });
    expect(matchesKey(range, '\u{1f5ff}')).toBe(true); // Greater than U+FF00 in UTF-8, but smaller in UTF-16.
  });

  test('skips surrogates and the last code point in the upper bound of a prefix', () => {
    expect(parseSelector(place, { keyspace: 'k', prefix: 'a' }).to).toBe('b');
    expect(parseSelector(place, { keyspace: 'k', prefix: 'a\ud7ff' }).to).toBe('a\ue000');
    expect(parseSelector(place, { keyspace: 'k', prefix: 'a\u{10ffff}' }).to).toBe('b');
    expect(parseSelector(place, { keyspace: 'k', prefix: '' }).to).toBeUndefined();
  });

  test.each([
    [{ key: 'a', prefix: 'a' }, 'key'],
    [{ prefix: 'a', from: 'a' }, 'key'],
    [{ key: '' }, 'key'],
    [{ keyPrefix: 'a' }, 'keyPrefix'],
    [{ index: 'i', keyPrefix: '\ud800' }, 'keyPrefix'],
    [{ key: 'a\0' }, 'key'],
    [{ prefix: '\ud800' }, 'prefix'],
    [{ from: 'é'.repeat(513) }, 'from'],
    [{ from: 'b', to: 'a' }, 'to'],
    [{ from: 'b', to: 'b' }, 'to'],
  ])('rejects %j and names the argument', (args, field) => {
    expect(() => parseSelector(place, { keyspace: 'k', ...args })).toThrow(
      expect.objectContaining({
        code: 'BAD_USER_INPUT',
        details: expect.objectContaining({ field }),
      }),
    );
  });
});
