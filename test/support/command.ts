import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { runCommand } from '../../src/app/cli/run.ts';
import { systemClock, type Clock } from '../../src/base/runtime/clock.ts';
import { systemRandom } from '../../src/base/runtime/random.ts';
import type { Edge } from './edge.ts';

export interface Ran {
  readonly code: number;
  readonly out: string;
  readonly err: string;
}

/** The environment in which a command runs. */
export interface At {
  /** Standard input. If undefined, it is an idle terminal. */
  readonly input?: string | Uint8Array;
  /** The terminal width. If undefined, standard output is a pipe. */
  readonly columns?: number;
  /** Whether standard error is a terminal, which shows progress. */
  readonly isErrorTty?: boolean;
  readonly env?: Readonly<Record<string, string>>;
  readonly clock?: Clock;
  /** Called with each piece of output as it is printed. */
  readonly onPrint?: (text: string) => void;
}

/** Runs `quorate NAME …` in this process against a gateway. */
export async function runAt(
  edge: Pick<Edge, 'origin'>,
  [name, ...args]: readonly string[],
  { input, columns, isErrorTty = false, env = {}, clock = systemClock, onPrint }: At = {},
): Promise<Ran> {
  let out = '';
  let err = '';
  const output = new PassThrough();
  const streamed = text(output);
  const code = await runCommand(name as 'get', args, {
    env: { QUORATE_URL: edge.origin, ...env },
    clock,
    random: systemRandom,
    print: (printed) => {
      out += printed;
      onPrint?.(printed);
    },
    printErr: (printed) => void (err += printed),
    color: false,
    streams: {
      input: Readable.from(input === undefined ? [] : [Buffer.from(input)]),
      output,
      isInputTty: input === undefined,
      columns,
      isErrorTty,
    },
  });
  output.end();
  return { code, out: out + (await streamed), err };
}
