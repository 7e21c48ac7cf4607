import type { Metric, MetricObjectWithValues, MetricValueWithName, Registry } from 'prom-client';

export interface InstrumentOptions<L extends string> {
  readonly name: string;
  readonly help: string;
  readonly labelNames: readonly L[];
  readonly registry: Registry;
}

type Labels<L extends string> = Readonly<Record<L, string>>;

/**
 * Finds a series with one map lookup per label. prom-client validates, sorts and joins the labels on every update, and
 * a request makes about ten updates, so we use it only for formatting.
 */
class SeriesByLabels<L extends string, S> {
  readonly #names: readonly L[];
  readonly #create: (labels: Labels<L>) => S;
  readonly #root = new Map<string, unknown>();
  readonly all: S[] = [];

  constructor(names: readonly L[], create: (labels: Labels<L>) => S) {
    this.#names = names;
    this.#create = create;
  }

  getOrCreate(labels: Labels<L>): S {
    let node = this.#root;
    const last = this.#names.length - 1;
    for (let index = 0; index < last; index += 1) {
      const value = labels[this.#names[index] as L];
      let next = node.get(value) as Map<string, unknown> | undefined;
      if (!next) node.set(value, (next = new Map()));
      node = next;
    }
    const value = labels[this.#names[last] as L];
    const existing = node.get(value) as S | undefined;
    if (existing !== undefined) return existing;
    const series = this.#create({ ...labels });
    node.set(value, series);
    this.all.push(series);
    return series;
  }
}

type Value = MetricValueWithName<string>;

/** Returns plain data in prom-client's format, which workers send to the primary for aggregation. */
function toSnapshot<L extends string>(
  { name, help }: InstrumentOptions<L>,
  type: 'counter' | 'histogram',
  values: Value[],
): MetricObjectWithValues<Value> {
  const snapshot = { name, help, type, aggregator: 'sum', values };
  return snapshot as unknown as MetricObjectWithValues<Value>;
}

/** prom-client can format any object that has a `get` method. */
function register<L extends string>(
  { registry }: InstrumentOptions<L>,
  instrument: { get(): Promise<MetricObjectWithValues<Value>> },
): void {
  registry.registerMetric(instrument as unknown as Metric);
}

export class Counter<L extends string> {
  readonly name: string;
  readonly labelNames: readonly L[];
  readonly #options: InstrumentOptions<L>;
  readonly #series: SeriesByLabels<L, { readonly labels: Labels<L>; count: number }>;

  constructor(options: InstrumentOptions<L>) {
    this.name = options.name;
    this.labelNames = options.labelNames;
    this.#options = options;
    this.#series = new SeriesByLabels(options.labelNames, (labels) => ({ labels, count: 0 }));
    register(options, this);
  }

  inc(labels: Labels<L>, by = 1): void {
    this.#series.getOrCreate(labels).count += by;
  }

  async get(): Promise<MetricObjectWithValues<Value>> {
    const values = this.#series.all.map(({ labels, count }) => ({ labels, value: count }));
    return toSnapshot(this.#options, 'counter', values as Value[]);
  }
}

interface Buckets<L extends string> {
  readonly labels: Labels<L>;
  /** Non-cumulative count per bucket. The last element counts values above every bound. */
  readonly counts: Float64Array;
  sum: number;
}

export class Histogram<L extends string> {
  readonly name: string;
  readonly labelNames: readonly L[];
  readonly #options: InstrumentOptions<L>;
  readonly #bounds: readonly number[];
  readonly #series: SeriesByLabels<L, Buckets<L>>;

  constructor(options: InstrumentOptions<L> & { readonly buckets: readonly number[] }) {
    this.name = options.name;
    this.labelNames = options.labelNames;
    this.#options = options;
    this.#bounds = options.buckets;
    this.#series = new SeriesByLabels(options.labelNames, (labels) => ({
      labels,
      counts: new Float64Array(options.buckets.length + 1),
      sum: 0,
    }));
    register(options, this);
  }

  observe(labels: Labels<L>, value: number): void {
    const series = this.#series.getOrCreate(labels);
    let bucket = 0;
    while (bucket < this.#bounds.length && value > (this.#bounds[bucket] ?? 0)) bucket += 1;
    series.counts[bucket] = (series.counts[bucket] ?? 0) + 1;
    series.sum += value;
  }

  async get(): Promise<MetricObjectWithValues<Value>> {
    const values = this.#series.all.flatMap((series) => this.#valuesOf(series));
    return toSnapshot(this.#options, 'histogram', values as Value[]);
  }

  /** Converts to the cumulative buckets that Prometheus expects. */
  #valuesOf({ labels, counts, sum }: Buckets<L>): unknown[] {
    let cumulative = 0;
    const withSuffix = (suffix: string): string => `${this.#options.name}_${suffix}`;
    const buckets = [...this.#bounds, '+Inf'].map((le, index) => {
      cumulative += counts[index] ?? 0;
      return { labels: { le, ...labels }, value: cumulative, metricName: withSuffix('bucket') };
    });
    return [
      ...buckets,
      { labels, value: sum, metricName: withSuffix('sum') },
      { labels, value: cumulative, metricName: withSuffix('count') },
    ];
  }
}
