import { expect, test } from '@jest/globals';
import { seededRandom } from '../../../../src/base/runtime/random.ts';
import { at, consensusOnly, equals, put, valueOf } from '../../../service/transactions/support.ts';
import { Bench, me } from '../../../support/bench.ts';
import { openSite, valuesIn } from './site.ts';

const accounts = ['a', 'b', 'c', 'd', 'e', 'f'];
const seeds = Array.from({ length: Number(process.env.REPLAY_SEEDS ?? 3) }, (_, seed) => seed + 1);

/**
 * Takes a base and marks while clients transfer money, calls are slow or break, and one replica comes and goes. Each
 * transfer also writes a receipt, so the receipts of an exact state explain its balances.
 */
async function runTransfers(seed) {
  const random = seededRandom(seed);
  const below = (limit) => Math.floor(random.next() * limit);
  const site = openSite(new Bench(5));
  const { bench } = site;
  const { clock, store } = bench;
  await bench.keyspace('accounts', consensusOnly);
  await bench.run(store.transact(me, { checks: [], writes: accounts.map((a) => put(a, 100)) }, {}));
  const victim = bench.replicas[seed % 5];
  for (const replica of bench.replicas)
    replica.fate = () => {
      if (replica === victim && clock.monotonicMs() % 900 > 700) return 'down';
      return replica === victim && below(40) === 0 ? 'cut' : { afterMs: 1 + below(12) };
    };
  const transfers = [];
  let isDone = false;
  const transfer = async () => {
    const from = below(accounts.length);
    const keys = [accounts[from], accounts[(from + 1 + below(5)) % accounts.length]];
    const { entries } = await store.getMany(me, { keyspace: 'accounts', keys }, {});
    const [had, other] = entries.map(valueOf);
    const entry = { id: `receipt/${transfers.length}`, startMs: clock.monotonicMs() };
    transfers.push(entry);
    const checks = [
      equals(keys[0], had),
      equals(keys[1], other),
      { ...at(entry.id), expect: { absent: true } },
    ];
    const writes = [put(keys[0], had - 1), put(keys[1], other + 1), put(entry.id, keys)];
    const { applied } = await store.transact(me, { checks, writes }, {});
    Object.assign(entry, { applied, endMs: clock.monotonicMs() });
  };
  const client = async () => {
    while (!isDone) await transfer().catch(() => clock.sleep(20));
  };
  const [marks, lengths] = [[], []];
  const operator = async () => {
    await clock.sleep(200);
    const base = await site.backUp();
    while (marks.length < 8) {
      // The control's positions are those of one clock time, on clocks that differ.
      const replicas = {};
      for (const { id, incarnation, inner } of bench.replicas) {
        await clock.sleep(below(80));
        replicas[id] = { incarnation, seen: String(inner.changes.length) };
      }
      const startMs = clock.monotonicMs();
      const mark = await site.mark();
      marks.push({ mark, startMs, endMs: clock.monotonicMs() });
      lengths.push(replicas);
    }
    return base;
  };
  const operating = operator().finally(() => (isDone = true));
  const [base] = await bench.run(Promise.all([operating, client(), client(), client()]));
  for (const replica of bench.replicas) replica.all(replica === victim ? 'down' : undefined);
  const stateAt = async (mark) =>
    valuesIn(await bench.run(site.backUpAt(base, mark.atMs, [mark]))).accounts;
  return { marks, lengths, transfers, stateAt, victim };
}

/** Returns the accounts whose balances the receipts do not explain. */
function unexplained(state) {
  const receipts = Object.values(state).filter(Array.isArray);
  const count = (account, side) => receipts.filter((keys) => keys[side] === account).length;
  return accounts.filter((name) => state[name] !== 100 - count(name, 0) + count(name, 1));
}

test.each(seeds)(
  'the state at every mark is exact, with a replica down (seed %i)',
  async (seed) => {
    const { marks, transfers, stateAt } = await runTransfers(seed);
    expect(transfers.filter(({ applied }) => applied).length).toBeGreaterThan(5);
    for (const { mark, startMs, endMs } of marks) {
      const state = await stateAt(mark);
      const isWrong = ({ id, applied, ...times }) =>
        id in state ? applied === false || times.startMs > endMs : applied && times.endMs < startMs;
      expect([unexplained(state), transfers.filter(isWrong)]).toEqual([[], []]);
    }
  },
);

test('control: positions that are taken by the clock split a transfer', async () => {
  let torn = [];
  for (let seed = 1; seed <= 10 && torn.length === 0; seed += 1) {
    const { marks, lengths, stateAt } = await runTransfers(seed);
    for (const [index, { mark }] of marks.entries())
      torn = torn.concat(unexplained(await stateAt({ ...mark, replicas: lengths[index] })));
  }
  expect(torn).not.toEqual([]);
});
