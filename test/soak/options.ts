import { parseArgs } from 'node:util';

import { runSeed } from '../support/seed.ts';
import { allFaultKinds, type FaultKind } from './fault-sorts.ts';

/** What a soak is asked for. */
export interface SoakOptions {
  readonly minutes: number;
  readonly seed: number;
  /** Stops earlier, after so many; fewer is a failure. */
  readonly operations: number | undefined;
  /** Where the history goes, as JSON lines. */
  readonly history: string | undefined;
  readonly clients: number;
  readonly quiet: boolean;
  /** Postgres without fsync. */
  readonly fast: boolean;
  /** What a request may take beyond its own time on a machine that does much else besides. */
  readonly slackMs: number;
  /** The data is moved in a way that loses some, and the checkers must find it. */
  readonly control: boolean;
  /** Which faults come; each at least once. */
  readonly kinds: readonly FaultKind[];
}

export const usage = `npm run soak -- [options]

  --minutes N      how long clients work (default 2)
  --operations N   stop earlier, after so many operations; fewer than that is a failure
  --seed N         seed of workload and faults (default: QUORATE_TEST_SEED, or 1)
  --history FILE   write every operation to FILE, one JSON object a line
  --clients N      clients at the same time (default 24)
  --fast           Postgres without fsync
  --faults A,B     only these (default: all): ${allFaultKinds.join(', ')}
  --control        break the part that moves data on purpose, and see the checkers find it
  --quiet          only the report at the end
`;

/** Throws an `Error` with one sentence about what is wrong. */
export function readOptions(args: readonly string[]): SoakOptions {
  const { values } = parseArgs({
    args: [...args],
    options: {
      minutes: { type: 'string', default: '2' },
      operations: { type: 'string' },
      seed: { type: 'string' },
      history: { type: 'string' },
      clients: { type: 'string', default: '24' },
      quiet: { type: 'boolean', default: false },
      fast: { type: 'boolean', default: false },
      control: { type: 'boolean', default: false },
      faults: { type: 'string' },
    },
  });
  const { operations, seed, history, quiet, fast, control } = values;
  if (control && values.faults !== undefined)
    throw new Error('--control has faults of its own: leave --faults out.');
  return {
    minutes: positive('minutes', values.minutes),
    operations: operations === undefined ? undefined : whole('operations', operations),
    seed: seed === undefined ? runSeed : whole('seed', seed),
    history,
    clients: whole('clients', values.clients),
    quiet,
    fast,
    control,
    slackMs: 1_500,
    kinds: control ? ['topology'] : kindsOf(values.faults),
  };
}

function kindsOf(text: string | undefined): readonly FaultKind[] {
  if (text === undefined) return allFaultKinds;
  return text.split(',').map((name) => {
    const found = allFaultKinds.find((kind) => kind === name.trim());
    if (found) return found;
    throw new Error(`--faults knows no "${name}": there are ${allFaultKinds.join(', ')}.`);
  });
}

function positive(name: string, text: string): number {
  const number = Number(text);
  if (!(number > 0 && number < Infinity)) throw new Error(`--${name} must be a number above 0.`);
  return number;
}

function whole(name: string, text: string): number {
  const number = positive(name, text);
  if (!Number.isInteger(number)) throw new Error(`--${name} must be a whole number.`);
  return number;
}
