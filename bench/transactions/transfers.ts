import type { Options } from '../comparison/options.ts';
import { compare, type Case } from '../comparison/rounds.ts';
import { NotInstalledError, type Running } from '../harness/contender.ts';
import { product } from '../harness/product.ts';
import { median } from '../harness/table.ts';
import { etcd } from '../peers/etcd.ts';
import { mercurius, mercuriusStandbys } from '../peers/mercurius.ts';
import { quorateBank, type Bank } from './banks.ts';
import { contend, openPutting, openTransferring, type Contention } from './clients.ts';
import { startContender } from './start-contender.ts';
import { bounded, holding, optimistic, type Strategy } from './strategies.ts';

const contenders = [product(), etcd, mercurius, mercuriusStandbys];

interface Started {
  readonly name: string;
  readonly running: Running;
  readonly bank: Bank;
}

/**
 * Measures transfers without contention beside single LEADER puts. The clients run in this process, because `wrk`
 * cannot base a request on an earlier response.
 */
export async function compareTransfers(options: Options): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const started = await startAll(options, stack);
  console.log('\nWithout contention: two checks and two writes per transfer, and no reads');
  await compareRates(started, options);
}

/** Measures 64 clients on 10 accounts. Quorate also runs with holds, and with bounds in place of reads. */
export async function compareContention(options: Options): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const cases = (await startAll(options, stack)).flatMap(({ name, running: { origin }, bank }) => {
    const own: [string, Bank, Strategy][] = [[`${name}, reads`, bank, optimistic(bank)]];
    if (name !== 'quorate') return own;
    own.push([`${name}, reads and holds`, bank, holding(origin, bank)]);
    own.push([`${name}, bounds`, quorateBank(origin, 'counters'), bounded(origin)]);
    return own;
  });
  const seconds = 2 * options.rounds * options.seconds;
  const rows: Record<string, object> = {};
  for (const [name, bank, strategy] of cases) {
    await contend(bank, strategy, options.warmUpSeconds);
    rows[name] = rowOf(await contend(bank, strategy, seconds));
  }
  console.log(`\n64 clients on 10 accounts for ${seconds} s`);
  console.table(rows);
}

async function startAll(options: Options, stack: AsyncDisposableStack): Promise<Started[]> {
  const started: Started[] = [];
  for (const contender of contenders) {
    const { name } = contender;
    if (!options.match.test(name)) continue;
    try {
      const running = await startContender(contender, options, { keys: 0 });
      stack.defer(() => running.stop());
      started.push({ name, running, bank: running.bank ?? quorateBank(running.origin) });
    } catch (error) {
      if (!(error instanceof NotInstalledError)) throw error;
      console.error(`SKIPPED ${name}: ${error.message}`);
    }
  }
  return started;
}

async function compareRates(started: readonly Started[], options: Options): Promise<void> {
  const baseline = 'quorate, LEADER put';
  const cases: Case[] = [];
  const checks: (() => Promise<void>)[] = [];
  for (const { name, running, bank } of started) {
    if (name === 'quorate') {
      const { run, verify } = await openPutting(bank);
      cases.push({ name: baseline, operation: 'putLeader', running, keys: 0, run });
      checks.push(verify);
    }
    const { run, verify } = await openTransferring(bank);
    cases.push({
      name: `${name}, transfer`,
      operation: 'transfer',
      running,
      keys: 0,
      run,
      baseline,
    });
    checks.push(verify);
  }
  // `match` has already selected the contenders.
  await compare(cases, { ...options, match: /^/ });
  for (const check of checks) await check();
}

function rowOf({ commits, attempts, errors, seconds }: Contention): object {
  const total = commits.reduce((sum, count) => sum + count, 0);
  return {
    'commits/s': Math.round(total / seconds),
    'attempts per commit': Number((attempts / total).toFixed(1)),
    errors,
    'min per client': Math.min(...commits),
    median: median(commits),
    max: Math.max(...commits),
  };
}
