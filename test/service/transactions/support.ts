import { intentOf } from '../../../src/replication/causality/cell.ts';
import { Bench, me } from '../../support/bench.ts';

export const consensusOnly = { minimumWriteLevel: 'LINEARIZABLE' };

export const at = (key, keyspace = 'accounts') => ({ keyspace, key });
export const put = (key, value, more = {}) => ({
  ...{ ...at(key), kind: 'put', value: JSON.stringify(value) },
  ...more,
});
export const equals = (key, value) => ({ ...at(key), expect: { value: JSON.stringify(value) } });
export const valueOf = ({ live }) => (live[0] ? JSON.parse(live[0].value) : undefined);

/** Two gateways and a keyspace "accounts", in which "ada" and "bob" have 100 each. */
export async function openBank(settings = consensusOnly) {
  const bench = new Bench();
  const other = bench.addGateway();
  const keyspace = await bench.keyspace('accounts', settings);
  const via = ({ store }) => ({
    store,
    transact: (args, options = {}) =>
      bench.run(store.transact(me, { checks: [], writes: [], ...args }, options)),
    get: (key, options = {}) => bench.run(store.get(me, at(key), options)),
    put: (key, value, options = {}) =>
      bench.run(store.put(me, { ...put(key, value), overwrite: true }, options)),
    snapshot: (keys, options = {}) =>
      bench.run(store.snapshot(me, { keys: keys.map((key) => at(key)) }, options)),
  });
  const [first, second] = [via(bench.gateway), via(other)];
  for (const key of ['ada', 'bob']) await first.put(key, 100);
  return {
    ...{ bench, keyspace, first, second },
    balances: async (keys = ['ada', 'bob']) => (await second.snapshot(keys)).entries.map(valueOf),
    intentsOn: (key) =>
      bench.replicas.filter((replica) => {
        const cell = bench.held(replica, keyspace, key);
        return cell && intentOf(cell);
      }).length,
  };
}

/**
 * Makes the first gateway hang at a step of its transactions, as if it had died there: before its commit, or after it.
 * The returned promise resolves when a transaction gets there, with a function that lets it continue.
 */
export function hangAt({ bench }, step) {
  const { records } = bench.gateway.intents;
  const change = records.change.bind(records);
  const [reached, resumed] = [Promise.withResolvers(), Promise.withResolvers()];
  const hang = () => {
    records.change = change;
    reached.resolve(resumed.resolve);
    return resumed.promise;
  };
  records.change = async (...args) => {
    if (step === 'prepared') await hang();
    const record = await change(...args);
    if (step === 'committed') await hang();
    return record;
  };
  return reached.promise;
}

export const transfer = {
  checks: [equals('ada', 100), equals('bob', 100)],
  writes: [put('ada', 70), put('bob', 130)],
};

/** Starts `args` on the first gateway, and leaves it hanging at `step`. */
export async function stall(bank, step, args = transfer) {
  const reached = hangAt(bank, step);
  const request = { checks: [], ...args };
  const response = bank.first.store.transact(me, request, { timeoutMs: 20_000 });
  response.catch(() => undefined);
  const resume = await bank.bench.run(reached);
  // Whatever starts from now on is younger than the transaction.
  await bank.bench.clock.advance(1);
  return () => {
    resume();
    return bank.bench.run(response);
  };
}
