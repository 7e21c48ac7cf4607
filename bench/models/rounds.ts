import type { Running } from '../harness/contender.ts';
import { measure, type MeasureOptions, type Sample } from '../harness/measure.ts';
import type { Operation } from '../harness/operations.ts';
import { median } from '../harness/table.ts';
import { valueBytes, type Options } from '../harness/options.ts';

/** One row of a comparison. */
export interface Case extends Pick<MeasureOptions, 'run'> {
  readonly name: string;
  readonly operation: Operation;
  readonly running: Running;
  readonly keys: number;
  /** The name of the case that this one is compared with. */
  readonly baseline?: string | undefined;
}

const connections = 64;

/** Warms up the cases, measures them in turn and prints a table. Rejects on any wrong response. */
export async function compare(all: readonly Case[], options: Options): Promise<void> {
  const cases = all.filter(({ name }) => options.match.test(name));
  if (cases.length === 0) return;
  for (const item of cases) await runRound(item, 0, { ...options, seconds: options.warmUpSeconds });
  const samples: Sample[] = [];
  for (let round = 1; round <= options.rounds; round += 1) {
    // Alternate the direction, so that a trend in the machine's speed favors no case.
    for (const item of round % 2 === 0 ? cases.toReversed() : cases)
      samples.push(await runRound(item, round, options));
  }
  const byName = Map.groupBy(samples, ({ contender }) => contender);
  console.table(Object.fromEntries(cases.map((item) => [item.name, rowOf(item, byName)])));
}

async function runRound(item: Case, round: number, options: Options): Promise<Sample> {
  const { name, operation, running, keys, run } = item;
  const { seconds, directory } = options;
  const workload = {
    name: operation,
    mix: { [operation]: 1 },
    draw: 'uniform',
    valueBytes,
  } as const;
  try {
    const sample = await measure(
      running,
      { contender: name, workload, round },
      { connections, seconds, seed: 1, keys, directory, run },
    );
    const mark = round === 0 ? 'warm' : `${round}/${options.rounds}`;
    console.error(
      `${mark}  ${name}  ${Math.round(sample.perSecond)}/s  ${Math.round(sample.serverUs)} µs`,
    );
    return sample;
  } catch (error) {
    throw new Error(`cannot measure "${name}"`, { cause: error });
  }
}

function rowOf({ name, baseline }: Case, byName: ReadonlyMap<string, readonly Sample[]>): object {
  const own = byName.get(name) ?? [];
  const base = baseline === undefined ? undefined : byName.get(baseline);
  const figures = {
    'req/s': Math.round(median(own.map(({ perSecond }) => perSecond))),
    'gateway µs': Math.round(cpuPerRequest(own, 'serverUs')),
    'total µs': Math.round(cpuPerRequest(own, 'ownUs')),
  };
  if (!base) return figures;
  // Comparing rates within each round cancels slow changes in the machine's speed.
  const rates = own.map(({ perSecond }, round) => perSecond / (base[round]?.perSecond ?? NaN));
  const rounded = (ratio: number): number => Number(ratio.toFixed(2));
  return {
    ...figures,
    'rate ×': rounded(median(rates)),
    'min–max': `${Math.min(...rates).toFixed(2)}–${Math.max(...rates).toFixed(2)}`,
    'gateway ×': rounded(cpuPerRequest(own, 'serverUs') / cpuPerRequest(base, 'serverUs')),
    'total ×': rounded(cpuPerRequest(own, 'ownUs') / cpuPerRequest(base, 'ownUs')),
    baseline,
  };
}

/** Averages over all requests. A median of rounds would omit periodic work, such as bookmarks and keep-alive pings. */
function cpuPerRequest(samples: readonly Sample[], figure: 'serverUs' | 'ownUs'): number {
  const spent = samples.reduce((sum, sample) => sum + sample[figure] * sample.perSecond, 0);
  return spent / samples.reduce((sum, { perSecond }) => sum + perSecond, 0);
}
