import type { Readable, Writable } from 'node:stream';
import type { Environment } from '../../base/config/config.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import type { Random } from '../../base/runtime/random.ts';

/** The process resources that a command may use. Tests substitute their own. */
export interface CliContext {
  readonly env: Environment;
  readonly clock: Clock;
  readonly random: Random;
  readonly print: (text: string) => void;
  readonly printErr: (text: string) => void;
  /** Whether standard output is a terminal and NO_COLOR is unset. */
  readonly color: boolean;
  /** Set for commands that read or write data. */
  readonly streams?: Streams;
}

export interface Streams {
  readonly input: Readable;
  readonly output: Writable;
  readonly isInputTty: boolean;
  /** The terminal width, or undefined if standard output is not a terminal. */
  readonly columns: number | undefined;
  readonly isErrorTty: boolean;
}

export function standardStreams(): Streams {
  const { stdin: input, stdout: output, stderr } = process;
  return {
    input,
    output,
    isInputTty: input.isTTY,
    columns: output.isTTY ? output.columns || 80 : undefined,
    isErrorTty: stderr.isTTY,
  };
}
