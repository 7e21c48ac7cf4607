export const operations = [
  'get', 'getOne', 'getSession', 'getCausal', 'getAll', 'getLinearizable',
  'put', 'putVersion', 'putOne', 'putSession', 'putCausal', 'putAll', 'putLinearizable', 'putRegister',
  'putLeader', 'getMany', 'range', 'getCached', 'getManyCached', 'rangeCached',
] as const; // prettier-ignore

export type Operation = (typeof operations)[number];

/** `putNew` writes a new key, regardless of the workload's key distribution. */
export type Part = Operation | 'putNew';

/** Returns the request template name for a part of a workload. */
export function templateOf(part: string): Operation {
  return part === 'putNew' ? 'put' : (part as Operation);
}

/**
 * Key distribution. `fresh` uses unwritten keys, `latest` is Zipfian with the newest first, and `each` is sequential.
 */
export type Draw = 'uniform' | 'zipfian' | 'latest' | 'one' | 'fresh' | 'each';

export interface Workload {
  readonly name: string;
  /** Shares that add up to 1. */
  readonly mix: Partial<Readonly<Record<Part, number>>>;
  readonly draw: Draw;
  readonly valueBytes: number;
  /** Marks a workload with a performance target. `--quick` runs only these. */
  readonly quick?: true;
}

const small = { valueBytes: 100 } as const;

/**
 * Returns the YCSB workloads (Cooper et al., "Benchmarking Cloud Serving Systems with YCSB", 2010) with Zipfian
 * constant 0.99. F's read-modify-write takes two requests here, so its mix is two reads to one write.
 */
function ycsb(suffix: string, valueBytes: number): readonly Workload[] {
  const item = (letter: string, mix: Workload['mix'], draw: Draw = 'zipfian'): Workload => ({
    name: `YCSB ${letter}${suffix}`,
    mix,
    draw,
    valueBytes,
  });
  return [
    item('A', { get: 0.5, put: 0.5 }),
    item('B', { get: 0.95, put: 0.05 }),
    item('C', { get: 1 }),
    item('D', { get: 0.95, putNew: 0.05 }, 'latest'),
    item('E', { range: 0.95, putNew: 0.05 }),
    item('F', { get: 2 / 3, put: 1 / 3 }),
  ];
}

/** Returns a Zipfian read at QUORUM, and the same with a staleness bound of 1 s. Peers have no cache in either row. */
function cachedBesideQuorum(name: string, quorum: Part, cached: Part): readonly Workload[] {
  return [
    { name: `${name} Zipfian`, mix: { [quorum]: 1 }, draw: 'zipfian', ...small },
    { name: `${name} Zipfian cached`, mix: { [cached]: 1 }, draw: 'zipfian', ...small },
  ];
}

/** All workloads. Those with larger values come last, because they require rewriting every key. */
export const workloads: readonly Workload[] = [
  { name: 'put', mix: { put: 1 }, draw: 'uniform', ...small, quick: true },
  { name: 'get', mix: { get: 1 }, draw: 'uniform', ...small, quick: true },
  { name: 'put SIBLINGS', mix: { putVersion: 1 }, draw: 'fresh', ...small, quick: true },
  { name: 'put hot key', mix: { put: 1 }, draw: 'one', ...small, quick: true },
  { name: 'put LINEARIZABLE', mix: { putLinearizable: 1 }, draw: 'fresh', ...small, quick: true },
  {
    name: 'put LINEARIZABLE again',
    mix: { putRegister: 1 },
    draw: 'uniform',
    ...small,
    quick: true,
  },
  { name: 'put LEADER', mix: { putLeader: 1 }, draw: 'uniform', ...small, quick: true },
  { name: 'put LEADER of new keys', mix: { putLeader: 1 }, draw: 'fresh', ...small },
  { name: 'get LINEARIZABLE', mix: { getLinearizable: 1 }, draw: 'uniform', ...small, quick: true },
  { name: 'get hot key', mix: { get: 1 }, draw: 'one', ...small },
  { name: 'get ONE', mix: { getOne: 1 }, draw: 'uniform', ...small },
  { name: 'get SESSION', mix: { getSession: 1 }, draw: 'uniform', ...small },
  { name: 'get CAUSAL', mix: { getCausal: 1 }, draw: 'uniform', ...small },
  { name: 'get ALL', mix: { getAll: 1 }, draw: 'uniform', ...small },
  { name: 'put ONE', mix: { putOne: 1 }, draw: 'uniform', ...small },
  { name: 'put SESSION', mix: { putSession: 1 }, draw: 'uniform', ...small },
  { name: 'put CAUSAL', mix: { putCausal: 1 }, draw: 'uniform', ...small },
  { name: 'put ALL', mix: { putAll: 1 }, draw: 'uniform', ...small },
  { name: 'getMany of 20', mix: { getMany: 1 }, draw: 'uniform', ...small },
  { name: 'range of 50', mix: { range: 1 }, draw: 'uniform', ...small },
  ...cachedBesideQuorum('get', 'get', 'getCached'),
  ...cachedBesideQuorum('getMany of 20', 'getMany', 'getManyCached'),
  ...cachedBesideQuorum('range of 50', 'range', 'rangeCached'),
  ...ycsb('', 100),
  { name: 'put 1 KB', mix: { put: 1 }, draw: 'uniform', valueBytes: 1_000 },
  { name: 'get 1 KB', mix: { get: 1 }, draw: 'uniform', valueBytes: 1_000 },
  ...ycsb(' 1 KB', 1_000),
];
