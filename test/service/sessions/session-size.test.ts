import { describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { emptyCell, type Sibling } from '../../../src/replication/causality/cell.ts';
import {
  afterUnlistedWrite,
  type RequestScope,
} from '../../../src/data/service/request/request-scope.ts';
import type { Keyspace } from '../../../src/data/metadata/keyspaces/keyspace.ts';
import { createSigner } from '../../../src/data/service/signing/signer.ts';
import {
  certainlyFits,
  fitsInToken,
  minWriteReserve,
  noReserve,
  reserveFor,
  floorsToEvict,
} from '../../../src/data/service/sessions/session-size.ts';
import {
  verifySession,
  signSessionForEntry,
  signSession,
  tokenLimits,
} from '../../../src/data/service/sessions/session-token.ts';
import {
  evictFloors,
  emptySession,
  markPartial,
  recordDots,
  withStamp,
  type Session,
} from '../../../src/data/service/sessions/session.ts';
import { Bench, me, rejectionOf } from '../../support/bench.ts';

const signingKey = 'the key of this bench';
const signer = createSigner([signingKey]);
const sent = (session: Session): number => signSession(signer, me.tenant, session).length;
const opened = (token: string): Session => verifySession(signer, me.tenant, token);

/** Generators for keys of up to 1,024 bytes, most of which grow when encoded as JSON or UTF-8. */
const kinds = {
  control: (index: number) => `${index}`.padEnd(1_024, '\u0001'),
  quotes: (index: number) => `${index}`.padEnd(1_024, '"'),
  multiByte: (index: number) => `${index}${'€'.repeat(340)}`,
  surrogates: (index: number) => `${index}${'😀'.repeat(254)}`,
  plain: (index: number) => `${index}`.padEnd(1_024, 'x'),
  short: (index: number) => `k${index}`,
};
type Kind = keyof typeof kinds;
const kindNames = Object.keys(kinds) as Kind[];

const actors = ['a', 'b', 'c'].map((name) => name.repeat(36));
const sessions = fc
  .tuple(
    fc.boolean(),
    fc.array(
      fc.record({
        key: fc.tuple(fc.constantFrom(...kindNames), fc.nat(400)),
        dots: fc.uniqueArray(fc.constantFrom(...actors), { minLength: 1 }),
      }),
      { maxLength: 300 },
    ),
  )
  .map(([isPartial, seen]) =>
    seen.reduce<Session>(
      (session, { key: [kind, index], dots }) =>
        recordDots(
          session,
          { storageName: 'carts@2', key: kinds[kind](index) },
          { read: new Map(dots.map((actor) => [actor, Number.MAX_SAFE_INTEGER])) },
        ),
      { ...emptySession, isPartial },
    ),
  );

describe('session size', () => {
  test('fitsInToken agrees with the length of the signed token', () => {
    fc.assert(
      fc.property(sessions, (session) => {
        const fits = sent(session) <= tokenLimits.bytes && session.floors.size <= tokenLimits.keys;
        expect(fitsInToken(session)).toBe(fits);
        if (certainlyFits(session, noReserve)) expect(fits).toBe(true);
      }),
    );
  });

  test('evicting the oldest floors frees the reserved space', () => {
    const keyspace = { storageName: 'carts@2' } as Keyspace;
    const wanted = fc.tuple(fc.constantFrom(...kindNames), fc.integer({ min: 1, max: 32 }));
    fc.assert(
      fc.property(sessions, wanted, (session, [kind, count]) => {
        const keys = Array.from({ length: count }, (_, index) => kinds[kind](1_000 + index));
        const reserve = reserveFor(keyspace, keys);
        if (!reserve) return;
        const evicted = floorsToEvict(session, reserve);
        const left = evicted.length > 0 ? evictFloors(session, evicted) : session;
        const after = keys.reduce(
          (one, key) =>
            recordDots(
              one,
              { storageName: 'carts@2', key },
              { written: new Map([[actors[0]!, Number.MAX_SAFE_INTEGER]]) },
            ),
          left,
        );
        expect(sent(after)).toBeLessThanOrEqual(tokenLimits.bytes);
        expect(after.floors.size).toBeLessThanOrEqual(tokenLimits.keys);
        expect([...left.floors.keys()]).toEqual([...session.floors.keys()].slice(evicted.length));
      }),
    );
  });
});

// `floorsToEvict` must count the markers that a partial token adds.
test('a full token has room for an unlisted write that makes it partial', () => {
  let full = emptySession;
  for (let index = 0; fitsInToken(full); index += 1) {
    const read = new Map([[actors[0]!, Number.MAX_SAFE_INTEGER]]);
    full = recordDots(full, { storageName: 'carts@2', key: `k${index}` }, { read });
  }
  const [last] = [...full.floors.keys()].slice(-1);
  const session = { ...full, floors: new Map([...full.floors].filter(([name]) => name !== last)) };
  expect(fitsInToken(session)).toBe(true);
  const evicted = floorsToEvict(session, minWriteReserve);
  const left = evicted.length > 0 ? evictFloors(session, evicted) : session;
  const after = withStamp(markPartial(left, []), Number.MAX_SAFE_INTEGER);
  expect(sent(after)).toBeLessThanOrEqual(tokenLimits.bytes);
});

/** Sets up three replicas, one slow and one rejecting calls, so that no write reaches all of them. */
async function oneAway(kind: Kind) {
  const bench = new Bench();
  const keyspace = await bench.keyspace('carts');
  const name = kinds[kind];
  bench.replicas[1]!.only('swap', { afterMs: 40 });
  bench.replicas[2]!.all('refuse');
  let session: string | undefined;
  const seen = new Set<string>();
  const take = (token: string, keys: readonly string[]): void => {
    session = token;
    for (const key of keys) seen.add(key);
    expect(token.length).toBeLessThanOrEqual(tokenLimits.bytes);
    const { floors, isPartial } = opened(token);
    expect(floors.size).toBeLessThanOrEqual(tokenLimits.keys);
    for (const key of seen) {
      if (floors.has(`${keyspace.storageName}\0${key}`)) continue;
      const holders = bench.holders(keyspace, key);
      const held = holders.filter((replica) => bench.held(replica, keyspace, key));
      // Invariant: an unlisted key is on a quorum, and the token is partial.
      expect({ isPartial, isOnQuorum: held.length >= 2 }).toEqual({
        isPartial: true,
        isOnQuorum: true,
      });
    }
  };
  const options = () => ({ level: 'SESSION' as const, session });
  return { bench, name, take, asked: options };
}

// `reserveFor` must measure keys as JSON, or "control" tokens would reach 14 KB. Without `isUnlistedOnQuorum`, unlisted
// keys would be on one replica.
describe.each(kindNames)('a session with keys of up to 1,024 bytes: %s', (kind) => {
  test('stays within 8 KB after writes, with unlisted keys on a quorum', async () => {
    const { bench, name, take, asked: options } = await oneAway(kind);
    for (let index = 0; index < 12; index += 1) {
      const args = { keyspace: 'carts', key: name(index), value: '1' };
      take((await bench.run(bench.store.put(me, args, options()))).session, [name(index)]);
    }
    const keys = Array.from({ length: 32 }, (_, index) => name(100 + index));
    const items = keys.map((key) => ({ key, value: '2' }));
    const many = await bench.run(bench.store.putMany(me, { keyspace: 'carts', items }, options()));
    take(many.session, keys);
    const gone = { keyspace: 'carts', key: name(0) };
    take((await bench.run(bench.store.delete(me, gone, options()))).session, [name(0)]);
  });

  test('stays within 8 KB after reads and a failed compare-and-set', async () => {
    const { bench, name, take, asked: options } = await oneAway(kind);
    const keys = Array.from({ length: 8 }, (_, index) => name(index));
    for (const key of keys)
      await bench.run(
        bench.store.put(me, { keyspace: 'carts', key, value: '1' }, { level: 'QUORUM' }),
      );
    for (const key of keys)
      take((await bench.run(bench.store.get(me, { keyspace: 'carts', key }, options()))).session, [
        key,
      ]);
    const many = await bench.run(bench.store.getMany(me, { keyspace: 'carts', keys }, options()));
    take(many.session, keys);
    const args = {
      keyspace: 'carts',
      key: keys[0]!,
      value: '2',
      expect: { absent: true } as const,
    };
    const error = await bench.run(bench.store.compareAndSet(me, args, options()));
    expect(error.applied).toBe(false);
    take(error.session, []);
  });
});

// Otherwise one replica and a hint would count as a quorum.
test('hints do not count for a sloppy session write whose key is too long to list', async () => {
  const bench = new Bench(5, { enabled: true });
  const keyspace = await bench.keyspace('carts', { replicationFactor: 3 });
  const key = kinds.control(1);
  const holders = bench.holders(keyspace, key);
  for (const replica of holders.slice(1)) replica.all('down');
  const args = { keyspace: 'carts', key, value: '1', sloppy: true };
  const failed = await rejectionOf(bench.run(bench.store.put(me, args, { level: 'SESSION' })));
  expect(failed.code).toBe('WRITE_UNCERTAIN');
  const listed = { ...args, key: 'short' };
  await bench.run(bench.store.put(me, listed, { level: 'SESSION' }));
});

// Covers `need >= quorum` in `planSessionTracking`.
test('hints do not count for an unlisted write at QUORUM or ALL, even without a session', async () => {
  const key = '\u0001'.repeat(700);
  const args = { keyspace: 'carts', key, value: '1', sloppy: true };
  const write = async (level: 'ONE' | 'QUORUM' | 'ALL', up: number) => {
    const bench = new Bench(5, { enabled: true });
    const keyspace = await bench.keyspace('carts', { replicationFactor: 3 });
    for (const replica of bench.holders(keyspace, key).slice(up)) replica.all('down');
    return bench.run(bench.store.put(me, args, { level }));
  };
  for (const level of ['QUORUM', 'ALL'] as const)
    expect([level, (await rejectionOf(write(level, 1))).code]).toEqual([level, 'WRITE_UNCERTAIN']);
  // A write at ONE makes no promise to later requests, so its token is empty.
  expect(opened((await write('ONE', 0)).session)).toEqual(emptySession);
});

// If `reserveFor` counted six bytes per character of the keyspace name, only seven keys would fit.
test('a batch of short keys is listed even if the keyspace has the longest name', async () => {
  const bench = new Bench();
  const keyspace = 'n'.repeat(63);
  await bench.keyspace(keyspace);
  for (const replica of bench.replicas.slice(1)) replica.all('down');
  const items = Array.from({ length: 15 }, (_, index) => ({ key: `k${index}`, value: '1' }));
  const { results, session } = await bench.run(
    bench.store.putMany(me, { keyspace, items }, { level: 'SESSION' }),
  );
  expect(results.filter((one) => 'error' in one)).toEqual([]);
  expect(opened(session)).toMatchObject({ isPartial: false, floors: { size: 15 } });
});

/** Returns a version that depends on `count` other keys. */
function dependent(index: number, count: number): Sibling {
  const dependencies = Array.from({ length: count }, (_, other) => ({
    storageName: 'carts',
    key: `a key of ${index}, ${other}`,
    dots: [[actors[0]!, 1_000_000 + other]] as const,
  }));
  return {
    dot: { actor: actors[index % 3]!, counter: 7 + index },
    writeId: `w${index}`,
    writtenAtUs: 1,
    value: '1',
    dependencies,
  };
}

// Session tokens need a higher length limit than the default of 16,384 characters.
test('an event token with the dependencies of three versions is accepted', async () => {
  const bench = new Bench();
  const keyspace = await bench.keyspace('carts');
  const event = (versions: number): string => {
    const siblings = Array.from({ length: versions }, (_, index) => dependent(index, 60));
    return signSessionForEntry(signer, me.tenant, {
      keyspace,
      key: 'k',
      cell: { ...emptyCell, siblings },
      live: siblings,
    });
  };
  const token = event(3);
  expect(token.length).toBeGreaterThan(16_384);
  expect(opened(token).floors.size).toBe(181);
  const options = { level: 'READ_YOUR_WRITES', session: token } as const;
  const other = await bench.run(bench.store.get(me, { keyspace: 'carts', key: 'l' }, options));
  expect(other.session.length).toBeLessThanOrEqual(tokenLimits.bytes);
  const long = event(12);
  expect(() => opened(long)).toThrow(`is too long: ${long.length} characters (limit 65536)`);
});

// Otherwise the session would be copied and measured for every item of a `putMany`.
test('an unlisted write leaves the floors unchanged unless a sibling has dependencies', async () => {
  const bench = new Bench();
  const keyspace = await bench.keyspace('carts');
  const session = opened(
    signSession(
      signer,
      me.tenant,
      recordDots(emptySession, { storageName: 'carts', key: 'k' }, {}),
    ),
  );
  const scope = { keyspace, session, resolved: {}, isUnlistedOnQuorum: true } as RequestScope;
  const [own, plain, other] = [dependent(0, 3), dependent(1, 0), dependent(2, 2)];
  const after = (...versions: Sibling[]): Session =>
    afterUnlistedWrite(scope, { writeId: own.writeId, versions });
  expect(after(own, plain)).toEqual({ ...session, isPartial: true });
  expect(after(own, plain).floors).toBe(session.floors);
  expect([...after(own, plain, other).floors.values()].map(({ key }) => key)).toEqual([
    'k',
    'a key of 2, 0',
    'a key of 2, 1',
  ]);
});
