import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { createSigner } from '../../../src/data/service/signing/signer.ts';
import {
  afterObserving,
  emptySession,
  joinSessions,
  recordDots,
  type Session,
} from '../../../src/data/service/sessions/session.ts';
import {
  verifySession,
  signSession,
  tokenLimits,
} from '../../../src/data/service/sessions/session-token.ts';

const signer = createSigner(['a signing key for tests, long enough']);
const seal = (session: Session): string => signSession(signer, 'acme', session);
const open = (text: string | undefined): Session => verifySession(signer, 'acme', text);
const saw = (key: string, dots: Record<string, number>, from = emptySession): Session =>
  recordDots(from, { storageName: 'demo@1', key }, { read: new Map(Object.entries(dots)) });

// `afterObserving` must add dependencies first and pass the existing floor to `isOnAllReplicas`. Otherwise dot 5 is
// lost.
test('a dependency is kept even if the same response has an older, fully replicated version of its key', () => {
  const at = (key: string) => ({ storageName: 'demo@1', key });
  const dependencies = [{ ...at('k'), dots: [['a', 5]] as [string, number][] }];
  const version = { writeId: 'w', writtenAtUs: 1, value: '0' };
  const dependent = { ...version, dot: { actor: 'a', counter: 9 }, dependencies };
  const older = { ...version, dot: { actor: 'a', counter: 3 } };
  const shown = [
    { at: at('l'), versions: [dependent], isOnAllReplicas: () => false },
    {
      at: at('k'),
      versions: [older],
      isOnAllReplicas: (seen: ReadonlyMap<string, number>) => (seen.get('a') ?? 0) <= 3,
    },
  ];
  for (const order of [shown, shown.toReversed()]) {
    const { floors } = afterObserving(emptySession, order);
    expect(floors.get('demo@1\0k')?.read).toEqual(new Map([['a', 5]]));
  }
  expect(afterObserving(emptySession, shown.slice(1)).floors.size).toBe(0);
});

/** Normalizes a session, so that the order of its floors does not matter. */
function normalize({ floors, isPartial }: Session) {
  const list = [...floors.values()].map(({ storageName, key, written, read }) => ({
    at: `${storageName}/${key}`,
    written: Object.fromEntries([...written].toSorted()),
    read: Object.fromEntries([...read].toSorted()),
  }));
  return { isPartial, list: list.toSorted((a, b) => (a.at < b.at ? -1 : 1)) };
}

// Counters start at 1.
const dots = fc.dictionary(fc.constantFrom('a', 'b', 'c'), fc.integer({ min: 1, max: 9 }), {
  noNullPrototype: true,
});
const sessions = fc
  .tuple(
    fc.boolean(),
    fc.array(fc.record({ key: fc.constantFrom('k', 'l', 'm'), read: dots, written: dots })),
  )
  .map(([isPartial, seen]) =>
    seen.reduce<Session>(
      (session, { key, read, written }) =>
        recordDots(
          session,
          { storageName: 'demo@1', key },
          {
            read: new Map(Object.entries(read)),
            written: new Map(Object.entries(written)),
          },
        ),
      { ...emptySession, isPartial },
    ),
  );

describe('joinSessions', () => {
  test('is associative, commutative and idempotent', () => {
    fc.assert(
      fc.property(sessions, sessions, sessions, (a, b, c) => {
        expect(normalize(joinSessions(a, b))).toEqual(normalize(joinSessions(b, a)));
        expect(normalize(joinSessions(a, joinSessions(b, c)))).toEqual(
          normalize(joinSessions(joinSessions(a, b), c)),
        );
        expect(normalize(joinSessions(a, a))).toEqual(normalize(a));
      }),
    );
  });

  test('is partial if either session is', () => {
    expect(joinSessions(emptySession, { ...emptySession, isPartial: true }).isPartial).toBe(true);
  });
});

describe('several tokens', () => {
  test('are joined into one session', () => {
    const base = saw('k', { a: 1 });
    const one = saw('l', { a: 5 }, base);
    const other = saw('k', { a: 3, b: 2 }, base);
    expect(normalize(open(`${seal(one)}, ${seal(other)}`))).toEqual(
      normalize(saw('l', { a: 5 }, saw('k', { a: 3, b: 2 }))),
    );
  });

  test('are rejected if one of them is invalid for this tenant', () => {
    const foreign = signSession(signer, 'other', saw('k', { a: 1 }));
    for (const text of [`${seal(emptySession)},${foreign}`, `${seal(emptySession)},`, ',']) {
      expect(() => open(text)).toThrow('Argument "session" is not a valid session token');
    }
  });

  test('are rejected if there are too many', () => {
    const list = (count: number): string => Array<string>(count).fill(seal(emptySession)).join(',');
    expect(open(list(tokenLimits.perRequest))).toEqual(emptySession);
    expect(() => open(list(tokenLimits.perRequest + 1))).toThrow(
      'Argument "session" has too many tokens: 33 (limit 32)',
    );
  });
});
