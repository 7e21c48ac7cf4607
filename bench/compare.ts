import { chmodSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { cpus } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { isSelected, parseFlags, UsageError, type Flags } from './compare/flags.ts';
import { floor } from './compare/floor/floor.ts';
import { NotInstalledError, type Contender } from './harness/contender.ts';
import { Entrant } from './compare/entrant.ts';
import { rewrite } from './harness/fill.ts';
import { WrongResponsesError } from './harness/load.ts';
import { manualTables, readmeTable } from './compare/manual.ts';
import { ratesTable, ratiosTable } from './compare/markdown.ts';
import type { Sample } from './harness/measure.ts';
import { operationsOf, type Workload } from './harness/operations.ts';
import { plot } from './compare/plot.ts';
import { product } from './harness/product.ts';
import { readProfile } from './harness/profile.ts';
import { summarize, table, type Summary } from './harness/table.ts';
import { etcd } from './peers/etcd.ts';
import { mercurius, mercuriusStandbys } from './peers/mercurius.ts';
import { postgraphile } from './peers/postgraphile.ts';
import { inThePast } from './datasets/history.ts';
import { apiKeys } from './datasets/setup.ts';
import { scale } from './compare/scale.ts';
import { withData } from './compare/with-data.ts';

// Compares Quorate with its peers. `compare/flags.ts` has the usage.

const flags = readFlags();
const { options, others } = flags;
/** Git ignores this folder. */
const results = new URL('./results/', import.meta.url).pathname;
mkdirSync(results, { recursive: true });
const contenders: readonly Contender[] = [
  ...[
    product({ apiKeys, env: inThePast }),
    product({ apiKeys, name: 'uncompiled', env: { ...inThePast, QUORATE_FAST_LANE: 'off' } }),
    product({
      name: 'through-yoga',
      env: { ...inThePast, QUORATE_HTTP_SHORTCUT: 'off' },
      onlyQuick: true,
    }),
    product({
      name: 'through-yoga-uncompiled',
      env: { ...inThePast, QUORATE_HTTP_SHORTCUT: 'off', QUORATE_FAST_LANE: 'off' },
      onlyQuick: true,
    }),
    ...(flags.before === undefined ? [] : [await productIn(flags.before)]),
  ].map(withData),
  floor,
  postgraphile,
  mercurius,
  mercuriusStandbys,
  etcd,
];

const log = (line: string): void => void process.stderr.write(`${line}\n`);
const samples: Sample[] = [];
/** Rounds with wrong responses. They are reported but not counted. */
const spoiled: { contender: string; round: string }[] = [];
/** Value size of preloaded keys. */
const filledBytes = 100;
const workDirectory = mkdtempSync(join(flags.dataDirectory, 'quorate-bench-'));
chmodSync(workDirectory, 0o755); // under root, Postgres runs as another user
const entrants: Entrant[] = [];
process.setMaxListeners(50); // each server adds an exit listener
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const)
  process.once(signal, () => process.exit(130));
try {
  const machine = { cpus: cpus().length, cpu: cpus()[0]?.model, node: process.version };
  log(JSON.stringify({ ...options, others, ...machine }));
  const { quick, only, dataDirectory } = flags;
  if (flags.scale) await scale({ ...options, quick, only, dataDirectory });
  // A failure does not discard the rounds before it.
  else await compareAll().finally(report);
} finally {
  for (const { running } of entrants) await running.stop();
  if (flags.profile) showProfiles();
  rmSync(workDirectory, { recursive: true, force: true });
}
log(`finished in ${Math.round(process.uptime())} s`);

/** Exits after a usage error. */
function readFlags(): Flags {
  try {
    return parseFlags(process.argv.slice(2));
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    console.error(`${error.message} Run "npm run bench -- compare --help" for the usage.`);
    process.exit(2);
  }
}

/** Loads another checkout's own harness, which knows that version's settings. */
async function productIn(checkout: string): Promise<Contender> {
  const harness = pathToFileURL(join(checkout, 'bench/harness/product.ts')).href;
  const other = (await import(harness)) as { product: typeof product };
  return other.product({ name: 'before', apiKeys, env: inThePast });
}

function takesPart({ name, onlyQuick }: Contender, workload: Workload): boolean {
  return isSelected(flags, name, workload) && (workload.quick === true || !onlyQuick);
}

async function compareAll(): Promise<void> {
  for (const contender of contenders) await start(contender);
  log(`set up in ${Math.round(process.uptime())} s`);
  let valueBytes: number = filledBytes;
  const groups = Map.groupBy(flags.workloads, ({ name, baseline }) => baseline?.workload ?? name);
  for (const group of groups.values()) {
    const [workload] = group;
    if (workload.valueBytes !== valueBytes) await rewriteAll((valueBytes = workload.valueBytes));
    await compare(group);
  }
}

/** Prints the CPU profiles that the gateways wrote on exit. */
function showProfiles(): void {
  for (const name of readdirSync(results).filter((item) => item.endsWith('.cpuprofile')))
    console.log(`\n${name}\n${readProfile(join(results, name))}`);
}

async function start(contender: Contender): Promise<void> {
  const operations = flags.workloads
    .filter((workload) => takesPart(contender, workload))
    .flatMap(operationsOf);
  if (operations.length === 0) return;
  const directory = join(workDirectory, contender.name.replaceAll(/\W+/g, '-'));
  mkdirSync(directory);
  log(`starting ${contender.name}: ${contender.description}`);
  try {
    const profile = flags.profile ? results : undefined;
    const running = await contender.start({ directory, keys: options.keys, profile, operations });
    entrants.push(new Entrant(contender, running, directory));
  } catch (error) {
    if (!(error instanceof NotInstalledError)) throw error;
    log(`SKIPPED ${contender.name}: ${error.message}`);
  }
}

async function rewriteAll(valueBytes: number): Promise<void> {
  for (const { contender, running, directory } of entrants) {
    if (contender.onlyQuick) continue;
    log(`writing values of ${valueBytes} bytes at ${contender.name}`);
    await rewrite(running, { valueBytes, keys: options.keys, directory });
  }
}

/** Runs an uncounted warm-up round, then the counted ones. A workload takes turns with its baseline. */
async function compare(group: readonly Workload[]): Promise<void> {
  const { rounds, seconds } = group.some(({ quick }) => quick) ? options : others;
  const turns = group.flatMap((workload) =>
    entrants
      .filter((entrant) => takesPart(entrant.contender, workload) && entrant.canRun(workload))
      .map((entrant) => ({ entrant, workload })),
  );
  for (let round = 0; round <= rounds; round += 1) {
    const length = round === 0 ? (flags.warmUpSeconds ?? 2 * seconds) : seconds;
    // Alternate the direction, so that a trend in the machine's speed favors no contender.
    for (const { entrant, workload } of round > 0 && round % 2 === 0 ? turns.toReversed() : turns) {
      const contender = entrant.contender.name;
      const title = `${workload.name}  ${round === 0 ? 'warm' : `${round}/${rounds}`}  ${contender}`;
      const sample = await entrant.run(workload, round, { ...options, seconds: length });
      if (sample instanceof WrongResponsesError) {
        spoiled.push({ contender, round: `${title}  ${sample.message}` });
        log(`INVALID ${title}  ${sample.message}`);
        continue;
      }
      log(`${title}  ${describe(sample)}`);
      if (round > 0) samples.push(sample);
    }
  }
}

function describe({ perSecond, ownUs, hitShare, cacheMb = 0 }: Sample): string {
  const cost = `${Math.round(perSecond)}/s  ${Math.round(ownUs)} µs`;
  if (hitShare === undefined) return cost;
  return `${cost}  ${Math.round(100 * hitShare)}% hits  ${cacheMb.toFixed(1)} MB cached`;
}

function report(): void {
  const summaries = summarize(samples);
  const title = `Requests per second, ${options.connections} connections, medians of ${options.rounds} rounds of ${options.seconds} s, seed ${options.seed}`;
  writeFileSync(join(results, 'bench.svg'), plot(summaries, title));
  // A peer's wrong response is only reported. Quorate's fails the run.
  if (spoiled.some(({ contender }) => contender.startsWith('quorate'))) process.exitCode = 1;
  if (flags.json) {
    console.log(JSON.stringify({ options, summaries, samples, spoiled }, null, 2));
    return;
  }
  if (flags.manual) printManual(title);
  else printDetails(summaries, title);
  for (const { round } of spoiled) console.log(`INVALID, not counted: ${round}`);
  log('plot: bench/results/bench.svg');
}

function printManual(title: string): void {
  const machine = `${cpus().length} cores (${cpus()[0]?.model}) and Node ${process.version}`;
  console.log('<!-- docs/reference/performance.md -->\n');
  console.log(`${title}, on ${machine}.\n\n${manualTables(samples)}\n`);
  console.log(`<!-- README.md -->\n\n${readmeTable(samples)}`);
}

function printDetails(summaries: readonly Summary[], title: string): void {
  for (const { contender } of entrants) console.log(`${contender.name}: ${contender.description}`);
  console.log(`seed ${options.seed}\n`);
  console.log(table(summaries, 'quorate'));
  console.log(`\n${title}. CPU microseconds per request are in parentheses.\n`);
  console.log(ratesTable(samples));
  console.log("\nQuorate's rate divided by the other contender's in the same round:\n");
  console.log(`${ratiosTable(samples, flags.workloads)}\n`);
}
