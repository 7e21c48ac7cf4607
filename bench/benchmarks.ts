import { usage } from './compare/flags.ts';

interface Benchmark {
  readonly summary: string;
  /** What may follow the name, with the defaults. */
  readonly options: string;
}

const partOptions = '[--match REGEXP] [--rounds 4] [--seconds 1] [--warm-up 3] [--profile]';

/** Each benchmark is the script `NAME.ts`. The folder `NAME` has the code that only it uses. */
export const benchmarks: Readonly<Record<string, Benchmark>> = {
  compare: {
    summary: 'Rates beside PostGraphile, Mercurius, etcd or another checkout (the default)',
    options: `[options]\n\n${usage}`,
  },
  backup: {
    summary: 'How long a backup pauses writes',
    options: '[KEYS (10000)] [ROUNDS (5)]',
  },
  'everyday-writes': {
    summary: 'Upserts beside updates, createXs beside putMany, and lists with a hidden field',
    options: `[--only rates,regions] ${partOptions}`,
  },
  flood: {
    summary: 'The longest tick and the largest heap of a small gateway during bursts',
    options: '',
  },
  import: {
    summary: 'An import into a model beside one into a plain keyspace',
    options: '[--conflicts MERGE] [ROWS (100000 1000000)]...',
  },
  indexes: {
    summary: 'The rate and CPU time of an index build, and the rate of gets beside one',
    options: '[--checkout DIRECTORY] [--profile DIRECTORY] [RECORDS (50000)]',
  },
  live: {
    summary: 'The records that a live page reads, and the cost of a write beside many subscribers',
    options: '[RECORDS (100000)]',
  },
  models: {
    summary: "Users' writes in one region and in two, and the schemas of 1,000 tenants",
    options: `[--only updates,regions,tenants] ${partOptions}`,
  },
  overload: {
    summary: "Completed work, another tenant's latency and recovery at three times capacity",
    options:
      '[--only get,list,transaction] [--factor 3] [--seconds 12] [--connections 16000] [--profile DIRECTORY]',
  },
  pages: {
    summary: "The requests and subscriptions of Conduit's pages in Chromium",
    options: '[MILLISECONDS OF SILENCE ON EACH PAGE (3000)]',
  },
  queries: {
    summary: 'The CPU time of own lists, counts, searches and filters, as a model grows',
    options:
      '[--match REGEXP] [--rounds 3] [--seconds 1] [--warm-up 3] [--profile DIRECTORY] [RECORDS (100000 1000000)]...',
  },
  regions: {
    summary: 'The latency of each level, in one region and in two',
    options: '[--round-trip-ms 80] [--requests 40] [--warm-up 3000]',
  },
  scale: {
    summary: 'Statements, records and replicas per request, as a cluster grows',
    options: '[--replicas 3,12,48] [--tenants 1000] [--checkout DIRECTORY]',
  },
  topology: {
    summary: 'The duration of a data move, and latency during it',
    options:
      '[--from 3] [--to 4] [--keys 30000] [--rounds 2] [--seconds 20] [--reads 100] [--writes 20] [--share 0.5] [--only-there]',
  },
  transactions: {
    summary: 'Transfers of 64 clients that compete for 10 accounts',
    options: partOptions,
  },
  triggers: {
    summary: "A trigger's cost to writes, its delay, and the heap beside a large backlog",
    options: `[--only rates,delay,backlog] [--records 100000] ${partOptions}`,
  },
  undo: {
    summary: 'A revert of 1,000 keys to a time, as the change logs grow',
    options: '[OTHER ROWS (100000 1000000)]...',
  },
};

const overview = `Usage: npm run bench -- [NAME] [options]

${Object.entries(benchmarks)
  .map(([name, { summary }]) => `  ${name.padEnd(17)}${summary}`)
  .join('\n')}

Run "npm run bench -- NAME --help" for a benchmark's options.`;

export type Command =
  | { readonly kind: 'run'; readonly name: string; readonly args: readonly string[] }
  | { readonly kind: 'help' | 'refuse'; readonly text: string };

/** Reads the arguments of `npm run bench`. */
export function parseCommand(all: readonly string[]): Command {
  const isNamed = all[0]?.startsWith('-') === false;
  const [name = '', ...args] = isNamed ? all : ['compare', ...all];
  if (!Object.hasOwn(benchmarks, name))
    return { kind: 'refuse', text: `Unknown benchmark "${name}".\n\n${overview}` };
  if (!args.includes('--help') && !args.includes('-h')) return { kind: 'run', name, args };
  if (!isNamed) return { kind: 'help', text: overview };
  const { summary, options } = benchmarks[name];
  return { kind: 'help', text: `${summary}\n\nUsage: npm run bench -- ${name} ${options}`.trim() };
}
