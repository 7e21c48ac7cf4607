import { parseArgs } from 'node:util';

export interface Options {
  /** Undefined runs all scenarios. */
  readonly scenario: string | undefined;
  readonly seed: number;
  readonly runs: number | undefined;
  readonly isSeedGiven: boolean;
  readonly operationsMax: number | undefined;
  readonly controls: boolean;
  /** Selects controls whose name contains this text. */
  readonly control: string | undefined;
  /** Replays a control's run without its defect. */
  readonly intact: boolean;
  readonly table: boolean;
  readonly history: string | undefined;
  readonly trace: string | undefined;
  readonly help: boolean;
}

export const usage = `npm run simulate -- [options]

  --scenario NAME    run one scenario (default: all, same as --all)
  --seed N           first seed (default: QUORATE_TEST_SEED, or 1)
  --runs N           number of seeds (default: 100, or 1 with --seed)
  --operations N     stop after N operations, to replay a shrunk failure
  --controls         inject known defects and check that each is caught; with --runs, on how many seeds
  --control NAME     run only the controls whose name contains NAME; with --trace or --history, replay one seed
  --intact           replay a control's run without its defect
  --table            print the guarantees, checkers and controls as a Markdown table
  --history FILE     write the history of the last run as JSON Lines
  --trace FILE       write the event trace of the last run
`;

export function parseOptions(args: readonly string[], chosenSeed: number): Options {
  const text = { type: 'string' } as const;
  const flag = { type: 'boolean' } as const;
  const { values } = parseArgs({
    args: [...args],
    options: {
      scenario: text,
      seed: text,
      runs: text,
      operations: text,
      control: text,
      history: text,
      trace: text,
      all: flag,
      controls: flag,
      intact: flag,
      table: flag,
      help: flag,
    },
  });
  const seed = count('seed', values.seed);
  return {
    scenario: values.all ? undefined : values.scenario,
    seed: seed ?? chosenSeed,
    runs: count('runs', values.runs),
    isSeedGiven: seed !== undefined,
    operationsMax: count('operations', values.operations),
    controls: values.controls === true || values.control !== undefined,
    control: values.control,
    intact: values.intact === true,
    table: values.table === true,
    history: values.history,
    trace: values.trace,
    help: values.help === true,
  };
}

function count(name: string, value: string | undefined): number | undefined {
  if (value === undefined) return undefined;
  const number = Number(value);
  if (Number.isSafeInteger(number) && number >= 1) return number;
  throw new Error(`--${name} must be a positive integer; got "${value}".`);
}
