export const operations = [
  'get', 'getOne', 'getSession', 'getCausal', 'getAll', 'getLinearizable',
  'put', 'putVersion', 'putOne', 'putSession', 'putCausal', 'putAll', 'putLinearizable', 'putRegister',
  'putLeader', 'getMany', 'range', 'getCached', 'getManyCached', 'rangeCached',
  'find', 'putIndexed', 'tasks', 'tasksAsUser', 'tasksUncached', 'boards', 'teamBoards',
  'updateTask', 'updateTaskAsUser', 'transfer',
  'articlesByIndex', 'articlesWhere', 'articlesUncached', 'oldArticlesUncached', 'articlesWithLikes',
  'updateArticle', 'updateLike',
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
  /** A write that is sent `tricklePerSecond` times a second beside the mix. It is verified, but not counted. */
  readonly trickle?: Operation;
  /** The number of keys to draw from. Default: `--keys`. */
  readonly keys?: number;
  /** Starts every page at a multiple of its length, as clients do that page through a list. */
  readonly alignsPages?: true;
  /** Runs on a gateway whose read cache has `smallCacheBytes`. */
  readonly hasSmallCache?: true;
  /** The contenders that `--aims` runs beside Quorate. A number is the lowest ratio of rates that meets the aim. */
  readonly rivals?: Readonly<Record<string, number | null>>;
  /** Another workload that takes turns with this one, and the lowest ratio to its rate that meets the aim. */
  readonly baseline?: { readonly workload: string; readonly aim: number };
  /** `--quick` runs only these workloads. */
  readonly quick?: true;
}

export const tricklePerSecond = 20;
/** The rows that each list workload reads. They fit the default read cache. */
export const listRows = 5_000;
/** At most a tenth of the memory that `listRows` rows take in the read cache. */
export const smallCacheBytes = 512 * 1_024;

/** Returns the operations that a contender needs for a workload. */
export function operationsOf({ mix, trickle }: Workload): readonly Operation[] {
  return [...Object.keys(mix).map(templateOf), ...(trickle ? [trickle] : [])];
}

const small = { valueBytes: 100 } as const;
const reading = { ...small, trickle: 'put' } as const;
const noSlower = { before: 0.95 } as const;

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
    ...(letter === 'A' && suffix === '' && { rivals: noSlower }),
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
    { name: `${name} Zipfian`, mix: { [quorum]: 1 }, draw: 'zipfian', ...reading },
    { name: `${name} Zipfian cached`, mix: { [cached]: 1 }, draw: 'zipfian', ...reading },
  ];
}

interface List {
  readonly name: string;
  readonly read: Operation;
  readonly write: Operation;
  readonly draw: Draw;
  readonly peer: string;
  /** The lowest ratio to the peer's rate that meets the aim, if the data fits the cache. */
  readonly aim: number;
}

const typed = { write: 'updateTask', draw: 'uniform', peer: 'postgraphile' } as const;
const untyped = { write: 'put', draw: 'zipfian', peer: 'mercurius', aim: 1 } as const;
const tasks: List = { ...typed, name: 'tasks', read: 'tasks', aim: 1 };
const lists: readonly List[] = [
  tasks,
  { ...typed, name: 'boards', read: 'boards', aim: 0.8 },
  { ...untyped, name: 'getMany', read: 'getMany' },
  { ...untyped, name: 'range', read: 'range' },
  { ...untyped, name: 'find', read: 'find', write: 'putIndexed' },
];
const listed = { ...small, keys: listRows, alignsPages: true } as const;

function fitting({ name, read, write, draw, peer, aim }: List): Workload {
  const rivals = { [peer]: aim, ...(read === 'range' && { etcd: null }) };
  return { name, mix: { [read]: 1 }, trickle: write, draw, ...listed, rivals };
}

function oversized(list: List, draw: 'uniform' | 'zipfian'): Workload {
  return {
    // The first 20 boards fit any cache, so this reads the boards of one of many teams.
    ...fitting(list.read === 'boards' ? { ...list, read: 'teamBoards' } : list),
    name: `${list.name} 10x ${draw === 'uniform' ? 'uniform' : 'Zipfian'}`,
    draw,
    hasSmallCache: true,
    rivals: { ...noSlower, ...(draw === list.draw && { [list.peer]: null }) },
  };
}

function halfWrites({ name, read, write, draw, peer }: List): Workload {
  const mix = { [read]: 0.5, [write]: 0.5 };
  return { name: `${name} 50% writes`, mix, draw, ...listed, rivals: { [peer]: null } };
}

const articles = { ...small, draw: 'uniform', rivals: {} } as const;
const queryWorkloads: readonly Workload[] = [
  { ...articles, name: 'articles by index', mix: { articlesByIndex: 1 }, trickle: 'updateArticle' },
  {
    ...articles,
    name: 'articles where',
    mix: { articlesWhere: 1 },
    trickle: 'updateArticle',
    baseline: { workload: 'articles by index', aim: 0.9 },
  },
  {
    ...articles,
    name: 'articles with likes',
    mix: { articlesWithLikes: 1 },
    trickle: 'updateLike',
    rivals: { postgraphile: 0.7 },
  },
  // A cached page would cost the same among any number of records.
  { ...articles, name: 'articles cache off', mix: { articlesUncached: 1 } },
  {
    ...articles,
    name: 'articles 10x cache off',
    mix: { oldArticlesUncached: 1 },
    baseline: { workload: 'articles cache off', aim: 0.5 },
  },
];

/** The workloads with many writes come last, because they make the records recent. */
const listWorkloads: readonly Workload[] = [
  ...lists.map(fitting),
  fitting({ ...tasks, name: 'tasks as USER', read: 'tasksAsUser', aim: 0.9 }),
  {
    ...fitting({ ...tasks, name: 'tasks cache off', read: 'tasksUncached' }),
    rivals: { ...noSlower, postgraphile: null },
  },
  ...lists.map((list) => oversized(list, 'zipfian')),
  ...lists.map((list) => oversized(list, 'uniform')),
  ...lists.map(halfWrites),
];

/** All workloads. Those with larger values come last, because they require rewriting every key. */
export const workloads: readonly Workload[] = [
  ...queryWorkloads,
  ...listWorkloads,
  {
    name: 'update',
    mix: { updateTask: 1 },
    draw: 'uniform',
    ...small,
    rivals: { ...noSlower, postgraphile: null },
  },
  {
    name: 'update as USER',
    mix: { updateTaskAsUser: 1 },
    draw: 'uniform',
    ...small,
    rivals: noSlower,
  },
  {
    name: 'transfer',
    mix: { transfer: 1 },
    draw: 'uniform',
    ...small,
    rivals: { ...noSlower, mercurius: null, etcd: null },
  },
  { name: 'put', mix: { put: 1 }, draw: 'uniform', ...small, quick: true, rivals: noSlower },
  { name: 'get', mix: { get: 1 }, draw: 'uniform', ...reading, quick: true, rivals: noSlower },
  {
    name: 'put SIBLINGS',
    mix: { putVersion: 1 },
    draw: 'fresh',
    ...small,
    quick: true,
    rivals: noSlower,
  },
  { name: 'put hot key', mix: { put: 1 }, draw: 'one', ...small, quick: true },
  {
    name: 'put LINEARIZABLE',
    mix: { putLinearizable: 1 },
    draw: 'fresh',
    ...small,
    quick: true,
    rivals: noSlower,
  },
  {
    name: 'put LINEARIZABLE again',
    mix: { putRegister: 1 },
    draw: 'uniform',
    ...small,
    quick: true,
  },
  {
    name: 'put LEADER',
    mix: { putLeader: 1 },
    draw: 'uniform',
    ...small,
    quick: true,
    rivals: noSlower,
  },
  { name: 'put LEADER of new keys', mix: { putLeader: 1 }, draw: 'fresh', ...small },
  {
    name: 'get LINEARIZABLE',
    mix: { getLinearizable: 1 },
    draw: 'uniform',
    ...reading,
    quick: true,
  },
  { name: 'get hot key', mix: { get: 1 }, draw: 'one', ...reading },
  { name: 'get ONE', mix: { getOne: 1 }, draw: 'uniform', ...reading },
  { name: 'get SESSION', mix: { getSession: 1 }, draw: 'uniform', ...reading },
  { name: 'get CAUSAL', mix: { getCausal: 1 }, draw: 'uniform', ...reading },
  { name: 'get ALL', mix: { getAll: 1 }, draw: 'uniform', ...reading },
  { name: 'put ONE', mix: { putOne: 1 }, draw: 'uniform', ...small },
  { name: 'put SESSION', mix: { putSession: 1 }, draw: 'uniform', ...small },
  { name: 'put CAUSAL', mix: { putCausal: 1 }, draw: 'uniform', ...small },
  { name: 'put ALL', mix: { putAll: 1 }, draw: 'uniform', ...small },
  { name: 'getMany of 20', mix: { getMany: 1 }, draw: 'uniform', ...reading },
  { name: 'range of 50', mix: { range: 1 }, draw: 'uniform', ...reading },
  ...cachedBesideQuorum('get', 'get', 'getCached'),
  ...cachedBesideQuorum('getMany of 20', 'getMany', 'getManyCached'),
  ...cachedBesideQuorum('range of 50', 'range', 'rangeCached'),
  ...ycsb('', 100),
  { name: 'put 1 KB', mix: { put: 1 }, draw: 'uniform', valueBytes: 1_000 },
  { name: 'get 1 KB', mix: { get: 1 }, draw: 'uniform', ...reading, valueBytes: 1_000 },
  ...ycsb(' 1 KB', 1_000),
];
