import { describe, expect, jest, test } from '@jest/globals';
import { finish } from '../../../src/base/runtime/time-slices.ts';
import { SeenKeys } from '../../../src/data/feed/dedup/seen-keys.ts';
import { AttemptLinker } from '../../../src/replication/causality/attempt-linker.ts';
import { decodeCell, encodeCell } from '../../../src/replication/causality/cell-codec.ts';
import {
  emptyCell,
  join,
  seenNothing,
  seenOf,
  visibleVersions,
} from '../../../src/replication/causality/cell.ts';
import { compose } from '../../../src/replication/coordinator/write/compose.ts';
import { mergedVersions } from '../../../src/replication/merging/merged-cell.ts';
import { edit } from '../../merging/world.ts';
import { interceptReads, isolate, watch, withIndex } from '../live/support.ts';
import { caller, follow, simulated } from '../simulated.ts';

test.each(['SIBLINGS', 'MERGE'])(
  'with %s, a deletion of the retry removes the first attempt',
  (conflicts) =>
    simulated(async (world) => {
      const [gateway, writer] = world.gateways;
      const at = { keyspace: 'k', key: 'x' };
      await world.createKeyspace('t', 'k', { conflicts });
      await writer.store.get(caller, at, {});
      const { lines } = await follow(gateway, { keyspace: 'k', consistency: 'ONE' });
      const put = { ...at, value: '1', idempotencyKey: 'put' };
      // The first swap isolates its writer, and its replica fails once the subscriber has read it.
      let stranded;
      for (const server of world.servers)
        server.onLogged((refs) => {
          if (stranded || !refs.some(({ key }) => key === at.key)) return;
          stranded = server;
          for (const { id } of world.servers) world.network.cut(writer.name, id);
        });
      await expect(writer.store.put(caller, put, {})).rejects.toMatchObject({
        code: 'WRITE_UNCERTAIN',
      });
      await world.sleep(1_000);
      expect(lines).toEqual(['x=1']);
      stranded.crash();
      await gateway.store.put(caller, put, {});
      await gateway.store.delete(caller, at, {});
      await world.sleep(1_000);
      expect(lines.at(-1)).toBe('x=');
    }),
);

test.each([
  ['SIBLINGS', 3, 0],
  ['SIBLINGS', 5, 0],
  ['SIBLINGS', 5, 1],
  ['MERGE', 3, 1],
  ['MERGE', 5, 0],
])(
  'with %s and %i replicas, a subscriber that missed a deleted retry is stalled until minter %i returns',
  (conflicts, replicas, returning) =>
    withIndex(
      async ({ world, here, there }) => {
        const at = { keyspace: 'k', key: 'x' };
        const plain = await watch(here, { index: null, equal: null });
        const query = await watch(here, {});
        const status = () => [
          { hasValue: plain.entries.get('x').entry.live.length > 0, isStalled: plain.isStalled },
          { hasValue: query.log.at(-1) === '+x', isStalled: query.isStalled },
        ];
        const ids = world.servers.map(({ id }) => id);
        const minters = [];
        // Each attempt stays on its minter. The subscribers' gateway cannot read the second one.
        for (const server of world.servers)
          server.onLogged((refs) => {
            if (minters.length === 2 || !refs.some(({ key }) => key === at.key)) return;
            isolate(world, there, ...ids.filter((id) => id !== server.id));
            if (minters.push(server) === 2) isolate(world, here, server.id);
          });
        const reconnect = async () => {
          for (const id of ids) world.network.reconnect(there.name, id);
          await world.sleep(8_000);
        };
        const put = { ...at, value: '{"owner":"ada"}', idempotencyKey: 'put' };
        const attempt = () => there.store.put(caller, put, {}).catch(({ code }) => code);
        await world.sleep(2_500);
        const first = attempt();
        while (query.log.length === 0) await world.sleep(10);
        minters[0].crash();
        expect(await first).toBe('WRITE_UNCERTAIN');
        await reconnect();
        expect(await attempt()).toBe('WRITE_UNCERTAIN');
        await world.sleep(8_000);
        await there.store.delete(caller, at, { level: 'ONE' });
        await reconnect();
        await there.store.get(caller, at, { replicas: replicas - 1 });
        await world.sleep(8_000);
        expect(status()).toEqual(Array(2).fill({ hasValue: true, isStalled: true }));
        const resumed = await watch(there, { index: null, equal: null, after: plain.cursor });
        await world.sleep(1);
        expect(resumed.reasons).toEqual([expect.stringContaining('repair')]);
        await resumed.close();
        if (returning === 0) {
          // The stall ends, but the gateway fails before its repair.
          const get = jest.spyOn(here.store, 'get').mockRejectedValue(new Error('failed'));
          minters[0].recover();
          await world.sleep(8_000);
          expect(status()[0]).toEqual({ hasValue: true, isStalled: false });
          const early = await watch(there, { index: null, equal: null, after: plain.cursor });
          await world.sleep(1);
          expect(early.reasons).toEqual([expect.stringContaining('repair')]);
          await early.close();
          get.mockRestore();
        } else world.network.heal();
        await world.sleep(8_000);
        expect(status()).toEqual(Array(2).fill({ hasValue: false, isStalled: false }));
      },
      {
        replicas,
        withoutHints: true,
        retireEveryMs: 0,
        keyspace: { conflicts, replicationFactor: replicas },
      },
    ),
);

describe.each([{ index: null, equal: null }, {}])('%j resumes with a first attempt', (args) => {
  test.each([
    ['without it', undefined, []],
    ['with a gap if its replica is down', 0, ['gap']],
    ["with a gap if the retry's replica is down", 1, ['gap']],
  ])('and continues %s', (_name, down, gaps) => {
    let silent;
    const log = interceptReads(async (read, { replica }) => {
      const page = await read();
      return replica === silent ? new Promise(() => undefined) : page;
    });
    return withIndex(
      async ({ world, here, there }) => {
        const { ref } = world.place(await here.store.keyspace(caller, 'k'), 'x');
        const { clock } = there.assembled.deps;
        const ids = world.servers.map(({ id }) => id);
        const store = (at, next) =>
          there.assembled.cluster
            .replica(ids[at])
            .swap(ref, { expected: 0n, next }, { deadlineMs: clock.monotonicMs() + 1_000 });
        const duesOf = ({ entries }) =>
          entries.get('x')?.entry.live.map(({ value }) => JSON.parse(value).due);
        const open = await watch(here, args);
        await world.sleep(2_000);
        // No read of this gateway spreads the first attempt.
        jest.spyOn(here.store, 'get').mockReturnValue(new Promise(() => undefined));
        nowUs = Math.floor(clock.nowMs()) * 1000;
        const attempt = (actor) => swapped(emptyCell, actor, { ...keyed, value: taskDue(1) });
        await store(0, attempt('a'));
        await world.sleep(20_000);
        nowUs = Math.floor(clock.nowMs()) * 1000;
        const retry = attempt('b');
        const replaced = swapped(retry, 'b', { value: taskDue(2), seen: seenOf(retry) });
        silent = ids[1];
        await store(1, replaced);
        await store(2, replaced);
        await world.sleep(900);
        expect(duesOf(open).sort()).toEqual([1, 2]);
        await here.feed.close();
        silent = undefined;
        world.servers[down]?.crash();
        const resumed = await watch(there, { ...args, after: open.cursor });
        await world.sleep(12_000);
        expect(resumed.log.filter((line) => line === 'gap')).toEqual(gaps);
        if (gaps.length === 0) expect(duesOf(resumed)).toEqual([2]);
      },
      { withoutHints: true, retireEveryMs: 0, defects: { log } },
    );
  });
});

const taskDue = (due) => JSON.stringify({ owner: 'ada', due });

let nowUs = 1_000;

function swapped(cell, incarnation, ...changes) {
  const group = changes.map((change, n) => ({
    change: {
      writeId: `w${nowUs} ${n}`,
      value: null,
      seen: seenNothing,
      maxSiblings: 9,
      ...change,
    },
  }));
  const clocks = { clock: { nowMs: () => 0 }, hybridClock: { tick: () => (nowUs += 10) } };
  return finish(compose({ cell }, group, { incarnation, ...clocks })).cell;
}

/** Returns the log row of one swap. */
const swap = (...args) => decodeCell({ ...encodeCell(swapped(...args)), outcomes: '' });

function lastValues(rows, { merges = false, linker = new AttemptLinker() } = {}) {
  const seen = new SeenKeys({
    ...{ join, holders: () => [], maxKeys: 9, maxChars: 1e6, oldBeforeUs: 0, nowMs: () => 0 },
    link: (cell) => linker.link(cell, { merges }),
  });
  const { cell } = rows.flatMap((cell) => seen.offer('', 'x', { cell }).emissions ?? []).at(-1);
  return (merges ? mergedVersions(cell, 0) : visibleVersions(cell)).map(({ value }) => value);
}

const keyed = { writeId: 'retryable-k-f', retryable: { id: 'retryable-k', fingerprint: 'f' } };
const put = { ...keyed, value: '1' };
const replace = (cell) => swap(cell, 'b', { value: '2', seen: seenOf(cell) });
const update = (...args) => ({ merging: { edits: [edit(...args)], maxValueBytes: 1e6 } });

describe.each(['012', '021', '102', '120', '201', '210'])('log rows in the order %s', (order) => {
  const ordered = (...rows) => Array.from(order, (at) => rows[at]);

  test('hide a first attempt whose retry was replaced', () => {
    const [first, retry] = ['a', 'b'].map((actor) => swap(emptyCell, actor, put));
    expect(lastValues(ordered(first, retry, replace(retry)))).toEqual(['2']);
  });

  test('undo an edit whose attempts shared their swaps with later writes', () => {
    const set = { ...keyed, ...update('set', '/x', 1) };
    const [first, retry] = ['a', 'b'].map((actor) =>
      swap(emptyCell, actor, set, update('set', `/${actor}`, 1), update('set', '/c', 1)),
    );
    const rows = ordered(first, retry, swap(retry, 'b', update('unset', '/x')));
    expect(JSON.parse(lastValues(rows, { merges: true })[0])).toEqual({ a: 1, b: 1, c: 1 });
  });

  test('show a write that reuses an expired idempotency key', () => {
    const first = swap(emptyCell, 'a', put);
    const replaced = replace(first);
    expect(lastValues(ordered(first, replaced, swap(replaced, 'c', put)))).toEqual(['1', '2']);
  });
});

test('a first attempt that the linker has forgotten is found in the state that was sent', () => {
  const [first, retry] = ['a', 'b'].map((actor) => swap(emptyCell, actor, put));
  const linkers = [new AttemptLinker(), new AttemptLinker()];
  let calls = 0;
  const linker = { link: (...args) => linkers[Math.min(calls++, 1)].link(...args) };
  expect(lastValues([first, retry, replace(retry)], { linker })).toEqual(['2']);
});
