import { tmpdir } from 'node:os';
import { parseArgs } from 'node:util';
import { listRows, workloads, type Workload } from '../harness/operations.ts';
import { manualWorkloads } from './manual.ts';

export const contenderNames = [
  'quorate', 'uncompiled', 'through-yoga', 'through-yoga-uncompiled', 'before', 'floor',
  'postgraphile', 'mercurius', 'mercurius+standbys', 'etcd',
]; // prettier-ignore

const workloadNames = workloads.map(({ name }) => name);

export const usage = `Contenders take turns in short rounds, and every response is verified. Only ratios
within one run are meaningful. Needs wrk, and etcd for that contender.

  npm run bench -- --aims --before ../previous --rounds 3 --seconds 2
  npm run bench -- --only 'tasks,tasks as USER' --contenders quorate,postgraphile

Options:
  --aims                Run the workloads that have an aim or a rival, each beside only its rivals
  --manual              Print the tables of the manual and the README, in 3 rounds of 1 s with 32
                        connections, after a warm-up of 3 s. Implies --aims
  --quick               Run the main single-key workloads, in 3 rounds of 2 s on 2,000 keys
  --only NAMES          Run these workloads, separated by commas
  --contenders NAMES    Run these contenders, separated by commas
  --before DIRECTORY    Run another installed checkout as the contender "before"
  --rounds N            Counted rounds of each workload (default: 5)
  --seconds N           Length of a round (default: 5)
  --others-rounds N     Rounds of the workloads that --quick omits (default: --rounds)
  --others-seconds N    Length of those rounds (default: --seconds)
  --warm-up N           Seconds of the uncounted round (default: twice a round). It is twice as
                        long if the server has not run the workload's requests yet
  --keys N              Keys of the single-key workloads (default: 100000; ${listRows} with --aims)
  --connections N       Concurrent requests (default: 64). Transfers always have 64 clients
  --seed N              Seed of the random keys (default: 1)
  --data-dir DIRECTORY  Where the databases are stored (default: the temporary directory)
  --json                Print JSON instead of tables
  --profile             Print where the gateways spent their CPU time
  --scale               Measure growth instead. --only then selects among replicas, keys,
                        subscribers, tenants and workers
  -h, --help            Print this text

Contenders:
${wrap(contenderNames)}

Workloads:
${wrap(workloadNames)}`;

function wrap(names: readonly string[]): string {
  return `${names.join(', ')},`.replaceAll(/(.{1,94},) ?/g, '  $1\n').slice(0, -2);
}

/** The command line is wrong. The message says how. */
export class UsageError extends Error {}

const text = { type: 'string' } as const;
const toggle = { type: 'boolean', default: false } as const;
const options = {
  aims: toggle,
  manual: toggle,
  quick: toggle,
  only: text,
  contenders: text,
  before: text,
  rounds: text,
  seconds: text,
  'others-rounds': text,
  'others-seconds': text,
  'warm-up': text,
  keys: text,
  connections: text,
  seed: text,
  'data-dir': text,
  json: toggle,
  profile: toggle,
  scale: toggle,
} as const;

/** The method that docs/reference/performance.md states. */
const manualDefaults = {
  only: manualWorkloads.join(),
  rounds: '3',
  seconds: '1',
  'warm-up': '3',
  connections: '32',
};

export type Flags = ReturnType<typeof parseFlags>;

/** Reads the options of the comparison. Throws `UsageError`. */
export function parseFlags(args: readonly string[]) {
  const given = parse(args);
  const values = given.manual ? { ...manualDefaults, ...given } : given;
  const { manual, quick, before, json, profile, scale } = values;
  const aims = values.aims || manual;
  const count = (flag: keyof typeof options, otherwise: number, min = 1): number => {
    const value = Number(values[flag] ?? otherwise);
    if (Number.isInteger(value) && value >= min) return value;
    throw new UsageError(`--${flag} must be an integer of at least ${min}; got "${values[flag]}".`);
  };
  const only = values.only?.split(',');
  const contenders = values.contenders?.split(',');
  if (!scale) requireKnown('workload', only, workloadNames);
  requireKnown('contender', contenders, contenderNames);
  if (contenders?.includes('before') && before === undefined)
    throw new UsageError('The contender "before" needs --before DIRECTORY.');
  const chosen = workloads.filter(
    (item) => only?.includes(item.name) ?? ((!quick || item.quick) && (!aims || item.rivals)),
  );
  const keys = count('keys', quick ? 2_000 : aims ? listRows : 100_000);
  const rounds = count('rounds', quick ? 3 : 5);
  const seconds = count('seconds', quick ? 2 : 5);
  return {
    aims,
    manual,
    quick,
    before,
    json,
    profile,
    scale,
    only,
    contenders,
    workloads: chosen,
    dataDirectory: values['data-dir'] ?? tmpdir(),
    warmUpSeconds: values['warm-up'] === undefined ? undefined : count('warm-up', 1),
    options: {
      rounds,
      seconds,
      keys: Math.max(keys, ...chosen.map((workload) => workload.keys ?? 0)),
      connections: count('connections', 64),
      seed: count('seed', 1, 0),
    },
    others: { rounds: count('others-rounds', rounds), seconds: count('others-seconds', seconds) },
  };
}

/** Returns whether the flags select a contender for a workload. */
export function isSelected(flags: Flags, contender: string, { rivals }: Workload): boolean {
  if (flags.contenders?.includes(contender) === false) return false;
  return !flags.aims || contender === 'quorate' || rivals === undefined || contender in rivals;
}

function parse(args: readonly string[]) {
  try {
    return parseArgs({ args: [...args], options }).values;
  } catch (error) {
    throw new UsageError(`${(error as Error).message.replace(/\.$/, '')}.`, { cause: error });
  }
}

function requireKnown(kind: string, names: readonly string[] = [], known: readonly string[]): void {
  const unknown = names.find((name) => !known.includes(name));
  if (unknown !== undefined) throw new UsageError(`Unknown ${kind} "${unknown}".`);
}
