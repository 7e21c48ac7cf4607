import type { Load } from '../harness/load.ts';
import { median } from '../harness/table.ts';
import { seededRandom } from '../../src/base/runtime/random.ts';
import { BusyError, type Bank, type Posting } from './banks.ts';
import type { Strategy } from '../transactions/strategies.ts';

const clientCount = 64;
const accountsPerClient = 16;
const sharedAccounts = 10;
const openingBalance = 1_000_000;

/** Sends one client's next request. */
type Step = () => Promise<void>;

/** Clients with accounts of their own. */
export interface Clients {
  run(seconds: number): Promise<Load>;
  /** Rejects unless the stored balances are the ones that the clients wrote last. */
  verify(): Promise<void>;
}

interface Account {
  readonly key: string;
  balance: number;
}
type Pair = readonly [Account, Account];

const postingsOf = (from: Account, to: Account): Posting[] => [
  { key: from.key, expected: from.balance, balance: from.balance - 1 },
  { key: to.key, expected: to.balance, balance: to.balance + 1 },
];

async function openAccounts(bank: Bank, prefix: string, count: number): Promise<Account[]> {
  const keys = Array.from({ length: count }, (_, number) => `${prefix}/${number}`);
  for (const key of keys) await bank.put(key, openingBalance);
  return keys.map((key) => ({ key, balance: openingBalance }));
}

function pairAt(accounts: readonly Account[], first: number, second: number): Pair {
  const [from, to] = [accounts[first % accounts.length], accounts[second % accounts.length]];
  if (!from || !to) throw new Error('A client needs at least two accounts.');
  return [from, to];
}

/** Starts clients that transfer between their own accounts. They know the balances, so they read nothing. */
export async function openTransferring(bank: Bank): Promise<Clients> {
  const owned = await Promise.all(
    Array.from({ length: clientCount }, (_, client) =>
      openAccounts(bank, `transfer/${client}`, accountsPerClient),
    ),
  );
  const steps = owned.map((accounts): Step => {
    let turn = 0;
    return () => transfer(bank, pairAt(accounts, turn++, turn++));
  });
  return {
    run: (seconds) => runSteps(steps, seconds),
    async verify() {
      for (const accounts of owned) {
        const stored = String(await bank.read(accounts.map(({ key }) => key)));
        const written = String(accounts.map(({ balance }) => balance));
        if (stored !== written) throw new Error(`Expected the balances ${written}; got ${stored}.`);
      }
    },
  };
}

async function transfer(bank: Bank, [from, to]: Pair): Promise<void> {
  if (!(await bank.transfer(postingsOf(from, to))))
    throw new Error(`A check of "${from.key}" or "${to.key}" failed, but nobody else writes them.`);
  from.balance -= 1;
  to.balance += 1;
}

/** Repeats every step until the time is up, and waits for the requests in flight. */
async function runSteps(steps: readonly Step[], seconds: number): Promise<Load> {
  const latenciesMs: number[] = [];
  const startMs = performance.now();
  await Promise.all(
    steps.map(async (step) => {
      while (performance.now() - startMs < seconds * 1_000) {
        const sentMs = performance.now();
        await step();
        latenciesMs.push(performance.now() - sentMs);
      }
    }),
  );
  const requests = latenciesMs.length;
  const perSecond = (requests * 1_000) / (performance.now() - startMs);
  const p99Ms = latenciesMs.toSorted((a, b) => a - b)[Math.floor(requests * 0.99)] ?? 0;
  return { requests, perSecond, p50Ms: median(latenciesMs), p99Ms };
}

/** The result of clients that compete for the same accounts. */
export interface Contention {
  /** Each client's number of acknowledged transfers. */
  readonly commits: readonly number[];
  readonly attempts: number;
  /** Attempts that ended with a `BusyError`. */
  readonly errors: number;
  readonly seconds: number;
}

/** Runs clients that share a few accounts. A client stays with its pair until it commits. Rejects if the total changes. */
export async function contend(
  bank: Bank,
  strategy: Strategy,
  seconds: number,
): Promise<Contention> {
  const accounts = await openAccounts(bank, 'shared', sharedAccounts);
  const random = seededRandom(1);
  const drawPair = (): Pair => {
    const first = Math.floor(random.next() * sharedAccounts);
    return pairAt(accounts, first, first + 1 + Math.floor(random.next() * (sharedAccounts - 1)));
  };
  const clients = Array.from({ length: clientCount }, () => ({
    pair: drawPair(),
    commits: 0,
    attempt: strategy(),
  }));
  let errors = 0;
  const steps = clients.map((client): Step => async () => {
    try {
      if (!(await client.attempt(client.pair[0].key, client.pair[1].key))) return;
      client.commits += 1;
      client.pair = drawPair();
    } catch (error) {
      if (!(error instanceof BusyError)) throw error;
      errors += 1;
    }
  });
  const { requests, perSecond } = await runSteps(steps, seconds);
  const balances = await bank.read(accounts.map(({ key }) => key));
  const [total, expected] = [balances.reduce((a, b) => a + b), sharedAccounts * openingBalance];
  if (total !== expected) throw new Error(`Expected a total of ${expected}; got ${total}.`);
  const commits = clients.map((client) => client.commits);
  return { commits, attempts: requests, errors, seconds: requests / perSecond };
}
