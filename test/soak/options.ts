import { parseArgs } from 'node:util';

import { runSeed } from '../support/seed.ts';
import { allFaultKinds, type FaultKind } from './fault-kinds.ts';

/** The part that a control breaks on purpose. */
export type Defect = 'mover' | 'rules' | 'regions';

export interface SoakOptions {
  readonly minutes: number;
  readonly seed: number;
  /** Stops after this many operations. Completing fewer is a failure. */
  readonly operations: number | undefined;
  /** File for the history, as JSON Lines. */
  readonly history: string | undefined;
  /** File for the gateways' logs, written when the run ends. */
  readonly logs?: string | undefined;
  readonly clients: number;
  /** Minimum duration of each client's step. With 0, the main clients never pause. */
  readonly stepMs: number;
  readonly quiet: boolean;
  /** Runs Postgres without fsync. */
  readonly fast: boolean;
  /** Allowed overrun of a request's timeout on a busy machine. */
  readonly slackMs: number;
  /** Adds end users on keyspaces with access rules. */
  readonly rules: boolean;
  /** Adds the simulator's typed application. */
  readonly application: boolean;
  /** Spreads the replicas and gateways over two regions. */
  readonly regions: boolean;
  /** Fails the run if any workload or kind of fault did nothing. */
  readonly everything: boolean;
  /** The defect that the checkers must detect, if this run is a control. */
  readonly control: Defect | undefined;
  /** Faults to inject, each at least once. */
  readonly kinds: readonly FaultKind[];
}

export const usage = `npm run soak -- [options]

  --minutes N      how long to run the clients (default: 2)
  --operations N   stop after N operations; fail if fewer complete
  --seed N         seed of workload and faults (default: QUORATE_TEST_SEED, or 1)
  --history FILE   write every operation to FILE as JSON Lines
  --logs FILE      write the gateways' logs to FILE when the run ends
  --clients N      number of concurrent clients (default: 24)
  --step-ms N      let each client take at most one step in N ms, for a slow machine
  --fast           run Postgres without fsync
  --faults A,B     inject only these faults (default: all): ${allFaultKinds.join(', ')}
  --rules          add end users on keyspaces with access rules
  --application    add a typed application with rules, cascades, pushes and imports
  --regions        use two regions with three replicas each
  --everything     use --rules, --application, --regions and every fault;
                   fail if any does nothing
  --control        break the mover on purpose and check that this is detected;
                   with --rules, loosen the rules; with --regions, weaken EACH_QUORUM
  --quiet          print only the final report
`;

export function readOptions(args: readonly string[]): SoakOptions {
  const { values } = parseArgs({
    args: [...args],
    options: {
      minutes: { type: 'string', default: '2' },
      operations: { type: 'string' },
      seed: { type: 'string' },
      history: { type: 'string' },
      logs: { type: 'string' },
      clients: { type: 'string', default: '24' },
      'step-ms': { type: 'string' },
      quiet: { type: 'boolean', default: false },
      fast: { type: 'boolean', default: false },
      control: { type: 'boolean', default: false },
      rules: { type: 'boolean', default: false },
      application: { type: 'boolean', default: false },
      regions: { type: 'boolean', default: false },
      everything: { type: 'boolean', default: false },
      faults: { type: 'string' },
    },
  });
  const { operations, seed, history, quiet, fast, everything, faults } = values;
  if (everything && faults !== undefined)
    throw new Error('--everything cannot be combined with --faults.');
  const parts = { rules: everything || values.rules, regions: everything || values.regions };
  const control = values.control ? defectOf(parts, faults) : undefined;
  return {
    minutes: positive('minutes', values.minutes),
    operations: operations === undefined ? undefined : whole('operations', operations),
    seed: seed === undefined ? runSeed : whole('seed', seed),
    history,
    logs: values.logs,
    clients: whole('clients', values.clients),
    stepMs: values['step-ms'] === undefined ? 0 : whole('step-ms', values['step-ms']),
    quiet,
    fast,
    ...parts,
    application: everything || values.application,
    everything,
    control,
    slackMs: 1_500,
    kinds: control ? controlFaults[control] : kindsOf(faults, parts),
  };
}

const controlFaults: Readonly<Record<Defect, readonly FaultKind[]>> = {
  mover: ['topology'],
  rules: [],
  regions: ['region cut off'],
};

type Parts = Pick<SoakOptions, 'rules' | 'regions'>;

function defectOf({ rules, regions }: Parts, faults: string | undefined): Defect {
  if (faults !== undefined) throw new Error('--control cannot be combined with --faults.');
  if (rules && regions)
    throw new Error('--control breaks one part at a time. Use either --rules or --regions.');
  return rules ? 'rules' : regions ? 'regions' : 'mover';
}

function kindsOf(text: string | undefined, { regions }: Parts): readonly FaultKind[] {
  const isPossible = (kind: FaultKind): boolean => regions || kind !== 'region cut off';
  if (text === undefined) return allFaultKinds.filter(isPossible);
  return text.split(',').map((name) => {
    const found = allFaultKinds.find((kind) => kind === name.trim());
    if (!found)
      throw new Error(`Unknown fault "${name}". Available faults: ${allFaultKinds.join(', ')}.`);
    if (!isPossible(found)) throw new Error(`The fault "${found}" requires --regions.`);
    return found;
  });
}

function positive(name: string, text: string): number {
  const number = Number(text);
  if (!(number > 0 && number < Infinity)) throw new Error(`--${name} must be a positive number.`);
  return number;
}

function whole(name: string, text: string): number {
  const number = positive(name, text);
  if (!Number.isInteger(number)) throw new Error(`--${name} must be an integer.`);
  return number;
}
