import type { Sample } from './measure.ts';

/** Summary of all rounds of one workload on one contender. */
export interface Summary {
  readonly contender: string;
  readonly workload: string;
  readonly rounds: number;
  readonly perSecond: number;
  readonly least: number;
  readonly most: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly machineUs: number;
  readonly ownUs: number;
  readonly serverUs: number;
  readonly residentMb: number;
  readonly hitShare: number | undefined;
}

export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = sorted.length >> 1;
  const [low = 0, high = 0] = [sorted[(sorted.length - 1) >> 1], sorted[middle]];
  return (low + high) / 2;
}

/** Returns the medians of the rounds, in order of first appearance. */
export function summarize(samples: readonly Sample[]): readonly Summary[] {
  const groups = Map.groupBy(samples, ({ workload, contender }) => `${workload}\0${contender}`);
  return [...groups.values()].map((group) => {
    const of = (pick: (sample: Sample) => number): number => median(group.map(pick));
    const rates = group.map(({ perSecond }) => perSecond);
    const hitShares = group.flatMap(({ hitShare }) => hitShare ?? []);
    const [{ contender, workload } = { contender: '', workload: '' }] = group;
    return {
      contender,
      workload,
      rounds: group.length,
      perSecond: of((item) => item.perSecond),
      least: Math.min(...rates),
      most: Math.max(...rates),
      p50Ms: of((item) => item.p50Ms),
      p99Ms: of((item) => item.p99Ms),
      machineUs: of((item) => item.machineUs),
      ownUs: of((item) => item.ownUs),
      serverUs: of((item) => item.serverUs),
      residentMb: of((item) => item.residentMb),
      hitShare: hitShares.length > 0 ? median(hitShares) : undefined,
    };
  });
}

const heads = [
  'workload', 'contender', 'req/s', 'min–max', 'p50 ms', 'p99 ms', 'machine µs', 'own µs', 'server µs', 'MB', 'quorate is',
]; // prettier-ignore

/** Formats the results. `×` is the first contender's throughput relative to that row. */
export function table(summaries: readonly Summary[], first: string): string {
  const rows = summaries.map((item) => {
    const own = summaries.find(
      (other) => other.contender === first && other.workload === item.workload,
    );
    const ratio = own && own !== item ? `${(own.perSecond / item.perSecond).toFixed(2)}×` : '';
    return [
      item.workload,
      item.contender,
      whole(item.perSecond),
      `${whole(item.least)}–${whole(item.most)}`,
      item.p50Ms.toFixed(1),
      item.p99Ms.toFixed(1),
      whole(item.machineUs),
      whole(item.ownUs),
      whole(item.serverUs),
      whole(item.residentMb),
      ratio,
    ];
  });
  const all = [heads, ...rows];
  const widths = heads.map((_, column) =>
    Math.max(...all.map((row) => (row[column] ?? '').length)),
  );
  return all
    .map((row) =>
      row
        .map((cell, column) =>
          column < 2 ? cell.padEnd(widths[column] ?? 0) : cell.padStart(widths[column] ?? 0),
        )
        .join('  '),
    )
    .join('\n');
}

export function whole(value: number): string {
  return Math.round(value).toLocaleString('en');
}
