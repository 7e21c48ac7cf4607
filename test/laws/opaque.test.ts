import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { seenOf } from '../../src/replication/causality/cell.ts';
import { toEntry } from '../../src/data/service/entry.ts';
import { keyspaceDefaults, type Keyspace } from '../../src/data/metadata/keyspaces/keyspace.ts';
import {
  verifyContext,
  verifyCursor,
  signContext,
  signCursor,
} from '../../src/data/service/signing/signed-values.ts';
import { createSigner, type TokenKind } from '../../src/data/service/signing/signer.ts';
import { StoreError } from '../../src/base/errors.ts';
import { histories } from '../causality/histories.ts';
import { anyCharacter } from '../support/any-character.ts';

const signer = createSigner(['a key of the house, long enough']);
const kinds: readonly TokenKind[] = ['context', 'cursor', 'bookmark', 'session', 'writeId'];
const kind = fc.constantFrom(...kinds);
const payload = fc.string({ unit: anyCharacter, maxLength: 40 });
const place = fc.array(fc.string({ unit: anyCharacter, maxLength: 6 }), {
  minLength: 1,
  maxLength: 3,
});

function refusal(act: () => unknown): string {
  try {
    act();
  } catch (error) {
    if (error instanceof StoreError && error.code === 'BAD_USER_INPUT') return 'refused';
    throw error;
  }
  return 'opened';
}

describe('a signed string', () => {
  test('verifies and returns its payload', () => {
    fc.assert(
      fc.property(kind, place, payload, (kind, place, payload) => {
        const token = signer.sign(kind, place, payload);
        expect(signer.verify(kind, place, token, 'after')).toBe(payload);
        expect(token).toMatch(/^[A-Za-z0-9_.-]+$/);
      }),
    );
  });

  test('is rejected if any bit is changed', () => {
    fc.assert(
      fc.property(kind, place, payload, fc.nat(), fc.nat(7), (kind, place, payload, at, bit) => {
        const token = Buffer.from(signer.sign(kind, place, payload), 'latin1');
        const where = at % token.length;
        token[where] = token[where]! ^ (1 << bit);
        const changed = token.toString('latin1');
        expect(refusal(() => signer.verify(kind, place, changed, 'after'))).toBe('refused');
      }),
      { numRuns: 500 },
    );
  });

  test('is rejected if it is truncated or extended', () => {
    fc.assert(
      fc.property(kind, place, payload, fc.nat(), (kind, place, payload, at) => {
        const token = signer.sign(kind, place, payload);
        const cut = token.slice(0, at % token.length);
        for (const changed of [
          cut,
          `${token}A`,
          `A${token}`,
          `${token}=`,
          `${token}.`,
          ` ${token}`,
        ]) {
          expect(refusal(() => signer.verify(kind, place, changed, 'after'))).toBe('refused');
        }
      }),
    );
  });

  test('is rejected for another kind, scope or signing key', () => {
    fc.assert(
      fc.property(kind, kind, place, place, payload, (kind, other, place, elsewhere, payload) => {
        const token = signer.sign(kind, place, payload);
        if (other !== kind) {
          expect(refusal(() => signer.verify(other, place, token, 'after'))).toBe('refused');
        }
        if (JSON.stringify(elsewhere) !== JSON.stringify(place)) {
          expect(refusal(() => signer.verify(kind, elsewhere, token, 'after'))).toBe('refused');
        }
        const foreign = createSigner(['another key']).sign(kind, place, payload);
        expect(refusal(() => signer.verify(kind, place, foreign, 'after'))).toBe('refused');
      }),
    );
  });

  test('distinguishes scopes whose names concatenate to the same string', () => {
    const token = signer.sign('context', ['ab', 'c'], 'x');
    for (const place of [['a', 'bc'], ['abc'], ['ab', 'c', ''], ['ab', '1:c'], ['ab']]) {
      expect(refusal(() => signer.verify('context', place, token, 'context'))).toBe('refused');
    }
  });

  test('stays valid after key rotation while its signing key is still accepted', () => {
    const token = createSigner(['old']).sign('cursor', ['t'], 'x');
    expect(createSigner(['new', 'old']).verify('cursor', ['t'], token, 'after')).toBe('x');
    expect(refusal(() => createSigner(['new']).verify('cursor', ['t'], token, 'after'))).toBe(
      'refused',
    );
  });

  test.each(['', '.', '..', 'a', 'a.b', '=.=', '\0.\0', 'é.é', 'A'.repeat(100_000)])(
    'is rejected with the expected error if it is %j',
    (token) => {
      expect(refusal(() => signer.verify('cursor', ['t'], token, 'after'))).toBe('refused');
    },
  );
});

describe('a causal context (trap 15: forged, or of another tenant or key)', () => {
  const keyspace: Keyspace = {
    ...keyspaceDefaults,
    tenant: 'acme',
    name: 'carts',
    storageName: 'carts',
  };

  test('tells the next write exactly what its reader saw', () => {
    fc.assert(
      fc.property(histories, ({ states }) => {
        for (const { cell } of states) {
          const entry = toEntry(keyspace, '42', { cell, nowMs: 0 });
          const opened = verifyContext(signer, { keyspace, key: '42' }, signContext(signer, entry));
          expect(opened).toEqual(seenOf(cell));
        }
      }),
      { numRuns: 50 },
    );
  });

  test('carries the write IDs of consensus versions, whose dots can change', () => {
    const version = { dot: { actor: 'pi', counter: 7 }, writeId: 'w', writtenAtUs: 1, value: '1' };
    const cell = { siblings: [version], context: new Map([['pi', 7]]) };
    const token = signContext(signer, toEntry(keyspace, '42', { cell, nowMs: 0 }));
    expect(verifyContext(signer, { keyspace, key: '42' }, token).writeIds).toEqual(['w']);
  });

  test('is rejected for another key, keyspace or tenant, and for a recreated keyspace', () => {
    const token = signContext(
      signer,
      toEntry(keyspace, '42', { cell: { siblings: [], context: new Map() }, nowMs: 0 }),
    );
    const others = [
      { keyspace, key: '43' },
      { keyspace: { ...keyspace, tenant: 'other' }, key: '42' },
      { keyspace: { ...keyspace, storageName: 'carts@2' }, key: '42' },
    ];
    for (const at of others)
      expect(refusal(() => verifyContext(signer, at, token))).toBe('refused');
    expect(refusal(() => verifyContext(signer, { keyspace, key: '42' }, token))).toBe('opened');
  });

  test('with huge counters is rejected if another key signed it', () => {
    const version = { dot: { actor: 'a', counter: 1 }, writeId: 'w', writtenAtUs: 1, value: '1' };
    const huge = new Map([['a', Number.MAX_SAFE_INTEGER]]);
    const entry = toEntry(keyspace, '42', {
      cell: { siblings: [version], context: huge },
      nowMs: 0,
    });
    const forger = createSigner(['a key that the forger has made up']);
    const forged = signContext(forger, entry);
    expect(refusal(() => verifyContext(signer, { keyspace, key: '42' }, forged))).toBe('refused');
    expect(refusal(() => verifyContext(forger, { keyspace, key: '42' }, forged))).toBe('opened');
  });

  test('is not interchangeable with a cursor', () => {
    const cursor = signCursor(signer, keyspace, '42');
    expect(refusal(() => verifyContext(signer, { keyspace, key: '42' }, cursor))).toBe('refused');
    expect(verifyCursor(signer, keyspace, { token: cursor, field: 'after' })).toBe('42');
  });
});
