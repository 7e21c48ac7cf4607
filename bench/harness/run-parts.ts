import { chmodSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { cpus, tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { readProfile } from './profile.ts';
import type { Options } from './options.ts';

type Part<Counts> = (options: Options, counts: Counts) => Promise<void>;

const commonFlags = {
  only: { type: 'string' },
  rounds: { type: 'string', default: '4' },
  seconds: { type: 'string', default: '1' },
  'warm-up': { type: 'string', default: '3' },
  match: { type: 'string', default: '' },
  profile: { type: 'boolean', default: false },
} as const;

/**
 * Runs the parts of a benchmark that `--only` selects. `--match` selects among their cases by name. `defaults` has the
 * benchmark's own flags, each of which takes a count.
 */
export async function runParts<Counts extends Record<string, number>>(
  all: Readonly<Record<string, Part<Counts>>>,
  defaults = {} as Counts,
): Promise<void> {
  const ownFlags = Object.entries(defaults).map(
    ([name, count]) => [name, { type: 'string', default: String(count) }] as const,
  );
  const { values: flags } = parseArgs({
    options: { ...Object.fromEntries(ownFlags), ...commonFlags },
  });
  const counts = Object.fromEntries(ownFlags.map(([name]) => [name, countOf(flags, name)]));
  const parts = new Map(Object.entries(all));
  const chosen = (flags.only?.split(',') ?? [...parts.keys()]).map((name) => {
    const part = parts.get(name);
    if (part) return part;
    throw new Error(`--only must list some of ${[...parts.keys()].join(', ')}; got "${name}".`);
  });
  const settings = {
    rounds: countOf(flags, 'rounds'),
    seconds: countOf(flags, 'seconds'),
    warmUpSeconds: countOf(flags, 'warm-up'),
  };
  const match = new RegExp(flags.match);
  const directory = mkdtempSync(join(tmpdir(), 'quorate-bench-'));
  chmodSync(directory, 0o755); // under root, Postgres runs as another user
  const profile = flags.profile ? mkdtempSync(join(tmpdir(), 'quorate-profile-')) : undefined;
  process.setMaxListeners(50); // each server adds an exit listener
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const)
    process.once(signal, () => process.exit(130));
  const machine = { cpus: cpus().length, cpu: cpus()[0]?.model, node: process.version };
  console.log(JSON.stringify({ ...settings, ...machine }));
  try {
    for (const part of chosen)
      await part({ ...settings, match, directory, profile }, counts as Counts);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
  if (profile !== undefined)
    for (const file of readdirSync(profile).map((name) => join(profile, name)))
      console.log(`\n${file}\n${readProfile(file)}`);
  console.log(`\nFinished in ${Math.round(process.uptime())} s.`);
}

function countOf(flags: Readonly<Record<string, unknown>>, flag: string): number {
  const count = Number(flags[flag]);
  if (Number.isInteger(count) && count > 0) return count;
  throw new Error(`--${flag} must be a positive integer; got "${String(flags[flag])}".`);
}
