import { measure } from '../harness/measure.ts';
import { workloads } from '../harness/operations.ts';
import { median } from '../harness/table.ts';
import { startPoint, type Point, type PointOptions } from './scale-point.ts';

export interface ScaleOptions {
  readonly quick: boolean;
  readonly rounds: number;
  readonly seconds: number;
  readonly seed: number;
  readonly connections: number;
  /** Selects curves by the last word of their name. Default: all. */
  readonly only?: readonly string[] | undefined;
  readonly dataDirectory: string;
}

/** A scaling dimension and the configuration for each of its points. */
interface Curve {
  readonly what: string;
  readonly points: readonly number[];
  readonly at: (point: number) => PointOptions;
}

function curves(quick: boolean): readonly Curve[] {
  const upTo = (...points: readonly number[]) => (quick ? points.slice(0, 2) : points);
  return [
    { what: 'replicas', points: upTo(3, 6, 12), at: (replicas) => ({ replicas }) },
    {
      // More replicas spread the same requests over more statements. This curve keeps the load per replica constant.
      what: 'as busy replicas',
      points: upTo(3, 6, 12),
      at: (replicas) => ({ replicas, share: replicas / 3 }),
    },
    {
      what: 'keys',
      points: quick ? [1_000, 10_000] : [10_000, 100_000, 1_000_000],
      at: (keys) => ({ keys }),
    },
    {
      what: 'idle subscribers',
      points: quick ? [0, 1, 1_000] : [0, 1, 1_000, 10_000],
      at: (subscribers) => ({ subscribers }),
    },
    { what: 'tenants', points: upTo(1, 100, 10_000), at: (tenants) => ({ tenants }) },
    { what: 'workers', points: [1, 2], at: (workers) => ({ workers }) },
  ];
}

const kinds = ['put', 'get'] as const;
type Costs = readonly { readonly point: number; readonly us: number; readonly perSecond: number }[];

/**
 * Measures CPU time per put and get along each curve, and prints the log-log slope (0 is flat, 1 is linear). All points
 * of a curve run at once and are measured alternately, so other load affects them equally.
 */
export async function scale(options: ScaleOptions): Promise<void> {
  const { quick, only } = options;
  for (const curve of curves(quick)) {
    if (only && !only.includes(curve.what.split(' ').at(-1) ?? '')) continue;
    const points: Point[] = [];
    try {
      for (const point of curve.points) points.push(await started(curve, point, options));
      for (const kind of kinds)
        console.log(lineOf(curve, kind, await costs(curve, kind, { points, options })));
    } finally {
      for (const item of points) await item.stop();
    }
  }
}

async function started(curve: Curve, point: number, options: ScaleOptions): Promise<Point> {
  const startedMs = performance.now();
  const item = await startPoint(point, curve.at(point), options.dataDirectory);
  const tookS = ((performance.now() - startedMs) / 1_000).toFixed(0);
  process.stderr.write(`${curve.what} ${point}  filled and idle after ${tookS} s\n`);
  if (item.each !== undefined) console.log(`${curve.what} ${point}: ${item.each}`);
  return item;
}

/** Measures each point, after an uncounted warm-up round of double length. */
async function costs(
  { what: args }: Curve,
  kind: (typeof kinds)[number],
  { points, options }: { points: readonly Point[]; options: ScaleOptions },
): Promise<Costs> {
  const workload = workloads.find(({ name }) => name === kind);
  if (!workload) throw new Error(`there is no workload ${kind}`);
  const samples = new Map(
    points.map((item): [Point, Samples] => [item, { us: [], perSecond: [] }]),
  );
  for (let round = 0; round <= options.rounds; round += 1)
    for (const [item, { us, perSecond }] of samples) {
      const sample = await measure(
        item.running,
        { contender: 'quorate', workload, round },
        {
          ...options,
          ...item,
          connections: options.connections * item.share,
          seconds: round === 0 ? 2 * options.seconds : options.seconds,
        },
      );
      const mark = round === 0 ? 'warm' : `${round}/${options.rounds}`;
      process.stderr.write(
        `${args} ${item.point}  ${kind}  ${mark}  ${Math.round(sample.perSecond)}/s  ${Math.round(sample.ownUs)} µs  ${Math.round(sample.residentMb)} MB\n`,
      );
      if (round === 0) continue;
      us.push(sample.ownUs);
      perSecond.push(sample.perSecond);
    }
  return [...samples].map(([{ point }, { us, perSecond }]) => ({
    point,
    us: median(us),
    perSecond: median(perSecond),
  }));
}

interface Samples {
  readonly us: number[];
  readonly perSecond: number[];
}

function lineOf({ what: args }: Curve, kind: string, line: Costs): string {
  const first = line[0]?.us ?? 0;
  const shown = line.map(
    ({ point, us, perSecond }, index) =>
      `${point}: ${Math.round(us)} µs${index === 0 ? '' : ` (${percent(us / first)})`}, ${Math.round(perSecond)}/s`,
  );
  return `${args.padEnd(17)} ${kind}   ${shown.join('   ')}   slope ${slope(line).toFixed(3)}`;
}

function percent(ratio: number): string {
  return `${ratio < 1 ? '' : '+'}${Math.round((ratio - 1) * 100)} %`;
}

/** Returns the least-squares slope of the logarithms, skipping point 0. */
function slope(line: Costs): number {
  const logs = line.flatMap(({ point, us }) =>
    point > 0 ? [[Math.log(point), Math.log(us)] as const] : [],
  );
  const mean = (values: readonly number[]): number =>
    values.reduce((sum, item) => sum + item, 0) / values.length;
  const [x, y] = [mean(logs.map(([item]) => item)), mean(logs.map(([, item]) => item))];
  const above = logs.reduce((sum, [a, b]) => sum + (a - x) * (b - y), 0);
  const below = logs.reduce((sum, [a]) => sum + (a - x) ** 2, 0);
  return below === 0 ? 0 : above / below;
}
