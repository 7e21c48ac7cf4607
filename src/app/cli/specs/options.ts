import { levels } from '../../../data/metadata/levels.ts';
import type { OptionSpec, OptionTable } from '../args.ts';

/** The definition of a command. Parsing, `--help` and shell completion are all derived from it. */
export interface CommandSpec {
  /** One line without a final period, for the list of commands. */
  readonly summary: string;
  /** Paragraphs that follow the summary. A paragraph that contains a line break is not wrapped. */
  readonly description?: readonly string[];
  /** Positional arguments, with optional ones in brackets: `KEYSPACE KEY [VALUE]`. The last repeats if it has `...`. */
  readonly operands?: string;
  /** The description of each subcommand, keyed by its usage: `create NAME`. */
  readonly subcommands?: Readonly<Record<string, string>>;
  readonly hasDefaultSubcommand?: boolean;
  readonly options: OptionTable;
  readonly examples: readonly string[];
  /** Exit codes that add to or replace the common ones. */
  readonly exitCodes?: Readonly<Record<number, string>>;
}

export const levelNames: readonly string[] = Object.keys(levels);

export const help: OptionSpec = { help: 'Show this help' };
export const json: OptionSpec = { help: 'Print the result as JSON' };

export const config: OptionSpec = {
  value: 'FILE',
  help: 'Configuration file, in YAML or JSON',
  env: 'QUORATE_CONFIG',
};

export const dataDir: OptionSpec = {
  value: 'DIR',
  help: 'Data directory of the local cluster',
  env: 'QUORATE_DATA_DIR',
  default: '.quorate',
};

/** Options of commands that connect to the databases directly. */
export const databases = {
  config: { ...config, default: 'use the local cluster' },
  'data-dir': dataDir,
} satisfies OptionTable;

export function timeout(purpose: string, defaultMs: number): OptionSpec {
  return { value: 'MS', help: `Timeout for ${purpose}`, default: String(defaultMs) };
}

export const gateway = {
  url: { value: 'URL', help: 'Gateway URL', env: 'QUORATE_URL', default: 'http://127.0.0.1:4000' },
  'api-key': {
    value: 'KEY',
    help: 'API key or user token. Prefer the environment variable, because arguments are visible in the process list',
    env: 'QUORATE_API_KEY',
  },
  'timeout-ms': timeout('each request to the gateway', 30_000),
} satisfies OptionTable;

export const level: OptionSpec = {
  value: 'LEVEL',
  help: `Consistency level: ${levelNames.join(', ')}`,
  default: "the keyspace's default level",
  choices: levelNames,
};

export const jsonLines: OptionSpec = {
  help: 'Print JSON, one line per result. This is the default if the output is not a terminal',
};

export const bounds = {
  prefix: { value: 'TEXT', help: 'Include only keys with this prefix' },
  from: { value: 'KEY', help: 'Start of the key range, inclusive' },
  to: { value: 'KEY', help: 'End of the key range, exclusive' },
} satisfies OptionTable;
