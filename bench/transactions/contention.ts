import { chmodSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import type { Options } from '../harness/options.ts';
import { NotInstalledError, type Running } from '../harness/contender.ts';
import { product } from '../harness/product.ts';
import { median } from '../harness/table.ts';
import { etcd } from '../peers/etcd.ts';
import { mercurius, mercuriusStandbys } from '../peers/mercurius.ts';
import { quorateBank, type Bank } from '../datasets/banks.ts';
import { contend, type Contention } from '../datasets/bank-clients.ts';
import { bounded, holding, optimistic, type Strategy } from './strategies.ts';

const contenders = [product(), etcd, mercurius, mercuriusStandbys];

interface Started {
  readonly name: string;
  readonly running: Running;
  readonly bank: Bank;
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
    const directory = mkdtempSync(join(options.directory, 'contender-'));
    chmodSync(directory, 0o755); // under root, Postgres runs as another user
    try {
      const running = await contender.start({ directory, profile: options.profile, keys: 0 });
      stack.defer(() => running.stop());
      started.push({ name, running, bank: running.bank ?? quorateBank(running.origin) });
    } catch (error) {
      if (!(error instanceof NotInstalledError)) throw error;
      console.error(`SKIPPED ${name}: ${error.message}`);
    }
  }
  return started;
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
