import { describe, expect, test } from '@jest/globals';
import { ballotTimeUs } from '../../src/replication/causality/ballot.ts';
import { ballotOf, registerOf } from '../../src/replication/causality/cell.ts';
import { Bench, me, rejectionOf } from '../support/bench.ts';

const at = { keyspace: 'accounts', key: 'k' };

/** Creates two gateways, and a key that the first has written. */
async function written(settings: object = { replication: 'LEADER' }) {
  const bench = new Bench(3, { enabled: false }, Infinity, { share: 1, gateway: 'first' });
  const [first, second] = [bench.gateway, bench.addGateway()];
  for (const { topology } of bench.gateways) await bench.run(topology!.manager.initialize());
  const keyspace = await bench.keyspace(at.keyspace, settings);
  const put = (value: string, { store } = first, more = {}) =>
    bench.run(store.put(me, { ...at, value, ...more }, {}));
  const get = (asked = {}, { store } = first) => bench.run(store.get(me, at, asked));
  const { receipt } = await put('0');
  await get({}, second);
  await bench.clock.advance(10);
  const leader = bench.replica(receipt.leader ?? 'replica-1');
  const followers = bench.replicas.filter((one) => one !== leader);
  /** Returns the replica calls for the key since the previous check. */
  const calls = () =>
    bench.replicas
      .flatMap(({ seen }) => seen.splice(0))
      .filter(({ key }) => key === at.key)
      .map(({ call }) => call)
      .sort();
  calls();
  return {
    bench,
    keyspace,
    first,
    second,
    put,
    get,
    leader,
    followers,
    calls,
    desk: first.topology!.administration!.leaders,
  };
}

const valueOf = ({ entry }) => entry.live.map(({ value }) => value).join();
const onSwaps = (fate) => (call, key) => (call === 'swap' && key === at.key ? fate : undefined);

describe('a write through a leader', () => {
  test('skips the prepare on any gateway, however long the key has been idle', async () => {
    const { bench, put, second, calls } = await written();
    await put('1');
    expect(calls()).toEqual(['swap', 'swap', 'swap']);
    await bench.clock.advance(20_000);
    await put('2', second);
    expect(calls()).toEqual(['read', 'read', 'swap', 'swap', 'swap']);
    expect(valueOf(await put('3'))).toBe('3');
    expect(calls()).not.toContain('prepare');
  });

  test('reaches no follower before the leader has it', async () => {
    const { bench, keyspace, leader, followers } = await written();
    leader.fate = onSwaps({ afterMs: 100 });
    const writing = bench.store.put(me, { ...at, value: '1' }, {});
    await bench.clock.advance(90);
    for (const one of followers) expect(bench.values(one, keyspace, at.key)).toEqual(['0']);
    expect((await bench.run(writing)).receipt).toMatchObject({
      level: 'LINEARIZABLE',
      leader: leader.id,
      term: 1,
    });
  });

  test.each(['down', 'frozen', 'lost-reply', 'cut', 'refuse'])(
    'is applied once, within a second, if its leader is %s',
    async (fate) => {
      const { bench, leader, get } = await written();
      leader.fate = () => fate;
      const args = { ...at, expect: { value: '0' }, value: '1' };
      const { applied, receipt } = await bench.run(bench.store.compareAndSet(me, args, {}));
      expect(applied).toBe(true);
      expect(receipt.elapsedMs).toBeLessThan(1_000);
      expect(valueOf(await get({ level: 'LINEARIZABLE' }))).toBe('1');
    },
  );

  test('that only the leader stored is completed by the next gateway without a prepare', async () => {
    const { bench, put, second, followers, calls } = await written();
    for (const one of followers) one.fate = onSwaps('frozen');
    const lost = await rejectionOf(
      bench.run(bench.store.put(me, { ...at, value: '1' }, { timeoutMs: 50 })),
    );
    expect(lost.code).toBe('WRITE_UNCERTAIN');
    for (const one of followers) one.fate = () => undefined;
    await put('2', second);
    expect(calls()).not.toContain('prepare');
    const asked = { ...at, writeId: lost.details['writeId'] };
    expect(await bench.run(second.store.resolveWrite(me, asked, {}))).toBe('SUPERSEDED');
  });

  test('under a much older ballot resolves correctly while its only log is unavailable', async () => {
    const { bench, put, second, leader, followers, desk: editor } = await written();
    await bench.clock.advance(20_000);
    for (const one of followers) one.fate = onSwaps('frozen');
    const lost = await rejectionOf(
      bench.run(bench.store.put(me, { ...at, value: '1' }, { timeoutMs: 50 })),
    );
    // Reads fail, so the next round prepares. It builds on the write, which no follower ever stores.
    for (const one of followers)
      one.fate = (call, key) =>
        key !== at.key ? undefined : call === 'read' ? 'refuse' : { afterMs: 1 };
    await bench.run(editor.move(leader.id, undefined));
    await put('2', second);
    for (const one of followers) one.fate = () => undefined;
    leader.fate = () => 'down';
    const asked = { ...at, writeId: lost.details['writeId'] };
    expect(await bench.run(second.store.resolveWrite(me, asked, {}))).toBe('SUPERSEDED');
  });

  test('never reuses a ballot under which only the leader recorded a failed CAS', async () => {
    const { bench, keyspace, put, get, leader, followers } = await written();
    for (const one of followers) one.fate = onSwaps('frozen');
    const refused = { ...at, expect: { value: '7' }, value: '8', idempotencyKey: 'once' };
    await rejectionOf(bench.run(bench.store.compareAndSet(me, refused, { timeoutMs: 50 })));
    const spent = ballotOf(bench.held(leader, keyspace, at.key));
    for (const one of followers) one.fate = () => undefined;
    leader.fate = (call, key) =>
      key !== at.key ? undefined : call === 'read' ? { afterMs: 400 } : 'cut';
    const { entry } = await put('1');
    expect(ballotOf(entry.cell)).toBeGreaterThan(spent);
    expect(valueOf(await get({ level: 'LINEARIZABLE' }))).toBe('1');
  });

  test("dates its idempotency record by its own time rather than the previous write's", async () => {
    const { bench, put, get } = await written();
    const later = bench.addGateway(undefined, 3_600_000);
    await bench.run(later.topology!.manager.initialize());
    await put('1', later, { idempotencyKey: 'once' });
    await put('2', later);
    await put('1', later, { idempotencyKey: 'once' });
    expect(valueOf(await get())).toBe('2');
  });
});

describe('clients incrementing one key through two gateways', () => {
  test('all make progress, with few attempts per increment', async () => {
    const { bench, get, calls } = await written();
    for (const one of bench.replicas) one.fate = () => ({ afterMs: 1 });
    let refusals = 0;
    const count = async (_, index: number) => {
      for (let [value, done] = [0, 0]; done < 3;) {
        const args = { ...at, expect: { value: `${value}` }, value: `${value + 1}` };
        const response = await bench.gateways[index % 2].store.compareAndSet(me, args, {});
        if (response.applied) done += 1;
        else refusals += 1;
        value = Number(valueOf(response));
      }
    };
    await bench.run(Promise.all(Array.from({ length: 40 }, count)));
    expect(valueOf(await get())).toBe('120');
    expect(refusals).toBeLessThan(120 * 6);
    expect(calls()).not.toContain('prepare');
  });
});

describe('a key that a nearer gateway writes continuously', () => {
  test.each([2, 4, 10])(
    'can be written and resolved through a gateway with %i ms of latency',
    async (farMs) => {
      const { bench, put, second } = await written();
      for (const one of bench.replicas) one.fate = () => ({ afterMs: 1 });
      for (const replica of second.cluster.replicas)
        for (const call of ['read', 'swap', 'prepare']) {
          const near = replica[call].bind(replica);
          replica[call] = (...given) => bench.clock.sleep(farMs - 1).then(() => near(...given));
        }
      let isOver = false;
      const writing = (async () => {
        while (!isOver) await bench.store.put(me, { ...at, value: '1' }, {});
      })();
      for (const value of ['2', '3', '4']) {
        const { receipt, writeId } = await put(value, second);
        expect(receipt.elapsedMs).toBeLessThan(600);
        await bench.clock.advance(50);
        expect(await bench.run(second.store.resolveWrite(me, { ...at, writeId }, {}))).toBe(
          'SUPERSEDED',
        );
      }
      isOver = true;
      await bench.run(writing);
    },
  );
});

describe('an election', () => {
  test.each(['down', 'frozen'])(
    'replaces a leader that is %s within a second, and restores it afterward',
    async (fate) => {
      const { bench, keyspace, put, leader, second, calls } = await written();
      leader.fate = () => fate;
      await bench.clock.advance(900);
      const { receipt } = await put('1', second);
      expect(receipt.term).toBe(2);
      expect(receipt.leader).not.toBe(leader.id);
      calls();
      await put('2');
      expect(calls()).not.toContain('prepare');
      leader.fate = () => undefined;
      await bench.clock.advance(12_000);
      expect((await put('3')).receipt).toMatchObject({ leader: leader.id, term: 3 });
      await bench.clock.advance(10);
      expect(bench.values(leader, keyspace, at.key)).toEqual(['3']);
    },
  );

  test('is adopted by an outdated gateway as soon as it finds a key of the new term', async () => {
    const { bench, put, second, leader, followers, desk: editor } = await written();
    await bench.run(editor.move(leader.id, followers[1].id));
    await put('1');
    expect(second.topology!.manager.leaders.elections).toBe(0);
    const { receipt, entry } = await put('2', second);
    expect(receipt).toMatchObject({ leader: followers[1].id, term: 2 });
    expect(registerOf(entry.cell)?.reserves?.term).toBe(2);
  });

  test('by an operator lasts until it is reverted, and always leaves one leader', async () => {
    const { bench, desk: editor } = await written();
    const led = async (view) =>
      (await bench.run(view)).replicas.map(({ partitions }) => partitions);
    const before = await led(editor.view());
    expect(await led(editor.move('replica-1', undefined))).toEqual([0, 8, 8]);
    await bench.clock.advance(12_000);
    expect(await led(editor.move('replica-2', undefined))).toEqual([0, 0, 16]);
    expect((await rejectionOf(bench.run(editor.move('replica-3', undefined)))).message).toContain(
      'every other replica',
    );
    expect((await rejectionOf(editor.move('replica-9', undefined))).message).toContain(
      'Members: replica-1',
    );
    await bench.run(editor.reinstate('replica-1'));
    expect(await led(editor.reinstate('replica-2'))).toEqual(before);
  });
});

describe('a read with maxStalenessMs', () => {
  test('comes from memory while the gateway can bound its staleness, and from a majority otherwise', async () => {
    const { bench, get, leader } = await written();
    expect((await get({ level: 'ONE' })).receipt.stalenessMs).toBeUndefined();
    expect((await get({ maxStalenessMs: 500 })).receipt).toMatchObject({
      level: 'ONE',
      required: 2,
      stalenessMs: 0,
    });
    await bench.clock.advance(300);
    const { receipt } = await get({ maxStalenessMs: 500 });
    expect(receipt).toMatchObject({ answered: 0, stalenessMs: 300, leader: leader.id });
    expect((await get({ maxStalenessMs: 200 })).receipt).toMatchObject({
      required: 2,
      stalenessMs: 0,
    });
  });

  test.each([
    [{ maxStalenessMs: -1 }, '0 to 3600000'],
    [{ maxStalenessMs: 5, level: 'LINEARIZABLE' }, 'Remove "consistency"'],
    [{ maxStalenessMs: 5, replicas: 1 }, 'Remove "replicas"'],
  ])('is rejected with %j', async (asked, why) => {
    const { get } = await written();
    expect((await rejectionOf(get(asked))).message).toContain(why);
  });
});

describe('a keyspace', () => {
  test('can switch to leaders while an outdated gateway continues to write', async () => {
    const { bench, put, second, calls } = await written({ minimumWriteLevel: 'LINEARIZABLE' });
    await bench.run(bench.store.updateKeyspace(me, at.keyspace, { replication: 'LEADER' }));
    await put('1');
    expect((await put('2', second)).receipt.leader).toBeUndefined();
    await put('3');
    calls();
    expect(valueOf(await put('4'))).toBe('4');
    expect(calls()).not.toContain('prepare');
  });

  test('respects ordinary writes made between two periods with leaders', async () => {
    const { bench, put, get, leader } = await written();
    const change = (settings) => bench.run(bench.store.updateKeyspace(me, at.keyspace, settings));
    await put('100');
    await change({ replication: 'LEADERLESS', minimumWriteLevel: 'ONE' });
    const context = bench.store.contextOf((await get()).entry);
    leader.fate = onSwaps('refuse');
    await bench.run(bench.store.put(me, { ...at, value: '5', context }, { level: 'QUORUM' }));
    leader.fate = () => undefined;
    await change({ replication: 'LEADER', minimumWriteLevel: 'LINEARIZABLE' });
    const response = await bench.run(
      bench.store.compareAndSet(me, { ...at, expect: { value: '100' }, value: '70' }, {}),
    );
    expect([response.applied, valueOf(response)]).toEqual([false, '5']);
  });

  test.each([0, 1, 2])(
    'honors the staleness bound for writes that replica %i missed before it had leaders',
    async (index) => {
      const { bench, put, get } = await written({});
      const behind = bench.replicas[index];
      behind.fate = onSwaps('refuse');
      await put('1', undefined, { context: bench.store.contextOf((await get()).entry) });
      await bench.run(
        bench.store.updateKeyspace(me, at.keyspace, {
          replication: 'LEADER',
          minimumWriteLevel: 'LINEARIZABLE',
        }),
      );
      await get({ maxStalenessMs: 2_000 });
      for (const one of bench.replicas) if (one !== behind) one.fate = () => ({ afterMs: 300 });
      expect(valueOf(await get({ maxStalenessMs: 2_000 }))).toBe('1');
    },
  );

  test('with leaders rejects writes that could conflict', async () => {
    const { bench } = await written();
    const why = async (work) => (await rejectionOf(bench.run(work))).message;
    expect(await why(bench.store.put(me, { ...at, value: '1' }, { level: 'QUORUM' }))).toContain(
      'requires writes at LINEARIZABLE; got QUORUM.',
    );
    expect(
      await why(bench.store.updateKeyspace(me, at.keyspace, { minimumWriteLevel: 'ONE' })),
    ).toContain('must be LINEARIZABLE');
    expect(
      await why(
        bench.store.createKeyspace(me, 'other', {
          replication: 'LEADER',
          conflicts: 'LAST_WRITE_WINS',
        }),
      ),
    ).toContain('must be SIBLINGS or MERGE');
  });
});

// Ballot times expire idempotency records, so they must stay close to the clock.
test('ballots do not outrun the clock when many keys are written concurrently', async () => {
  const { bench } = await written();
  const items = Array.from({ length: 400 }, (_, index) => ({ key: `key-${index}`, value: '1' }));
  const { results } = await bench.run(
    bench.store.putMany(me, { keyspace: at.keyspace, items }, {}),
  );
  const latestUs = Math.max(
    ...results.map(({ result: response }) => ballotTimeUs(ballotOf(response.entry.cell))),
  );
  expect(latestUs / 1_000 - bench.clock.nowMs()).toBeLessThan(10);
});
