import { parseArgs } from 'node:util';

/** An invalid command line. It is printed with a pointer to `--help`, and the exit code is 2. */
export class UsageError extends Error {
  constructor(message: string) {
    super(message);
    this.name = 'UsageError';
  }
}

export interface OptionSpec {
  /** The value's placeholder in `--help`, such as `FILE`. Omitted for a boolean flag. */
  readonly value?: string;
  readonly help: string;
  /** The default, as text for `--help`. The command applies it. */
  readonly default?: string;
  /** The environment variable that the command reads if the option is absent. */
  readonly env?: string;
  /** The values that shell completion suggests. */
  readonly choices?: readonly string[];
  /** Set if the option can be given several times. Read it with `repeatedFlag`. */
  readonly isRepeatable?: boolean;
}

export type OptionTable = Readonly<Record<string, OptionSpec>>;

/** Parsed options by name: a string for an option with a value, a list if it is repeatable, `true` for a flag. */
export type Flags = Readonly<
  Record<string, string | boolean | readonly (string | boolean)[] | undefined>
>;

/** Returns the arguments before the first option, such as `key create shop`. A lone `-` is not an option. */
export function leadingArguments(args: readonly string[]): readonly string[] {
  const first = args.findIndex((arg) => arg.startsWith('-') && arg !== '-');
  return first < 0 ? args : args.slice(0, first);
}

/** Throws `UsageError` for an unknown option or a positional argument. */
export function parseFlags(args: readonly string[], table: OptionTable): Flags {
  return parse(args, table, false).values;
}

/** Masks the sign of a negative number, so that it is not parsed as an option. No argument can contain NUL. */
const minusPlaceholder = '\0';

/** Parses options and positional arguments in any order, and checks them against a `usage` such as `KEY [VALUE]`. */
export function parseCommandLine(
  args: readonly string[],
  table: OptionTable,
  usage: string,
): { readonly flags: Flags; readonly operands: readonly string[] } {
  const masked = args.map((arg) => arg.replace(/^-(?=\.?\d)/, minusPlaceholder));
  const { values, positionals } = parse(masked, table, true);
  const unmask = (text: string): string => text.replace(minusPlaceholder, '-');
  const unmaskFlag = (value: Flags[string]): Flags[string] => {
    if (typeof value === 'object') return value.map((item) => unmask(String(item)));
    return typeof value === 'string' ? unmask(value) : value;
  };
  const flags = Object.fromEntries(
    Object.entries(values).map(([name, value]) => [name, unmaskFlag(value)]),
  );
  const operands = positionals.map(unmask);
  if (flags['help'] !== true) checkArgumentCount(operands, usage);
  return { flags, operands };
}

function checkArgumentCount(operands: readonly string[], usage: string): void {
  const names = usage.replace('...', '').split(' ');
  const missing = names.filter((name) => !name.startsWith('[')).slice(operands.length);
  if (missing.length > 0) throw new UsageError(`Missing ${missing.join(' and ')}.`);
  if (operands.length > names.length && !usage.includes('...'))
    throw new UsageError(`Unexpected argument "${operands[names.length]}" after ${usage}.`);
}

/**
 * Checks that `args` are a subcommand followed by its arguments. `usages` lists the subcommands as `--help` shows them,
 * such as `key create NAME --role ROLE`.
 */
export function checkSubcommand(args: readonly string[], usages: readonly string[]): void {
  const names = usages.map((usage) => usage.replace(/ [^a-z].*/, ''));
  const index = names.findIndex((name) => name.split(' ').every((part, i) => args[i] === part));
  const usage = usages[index];
  if (usage === undefined) {
    const problem =
      args.length === 0 ? 'Missing subcommand' : `Unknown subcommand "${args.join(' ')}"`;
    throw new UsageError(`${problem}. Expected one of: ${names.join(', ')}.`);
  }
  // `--key` can replace the KEY argument, so the subcommand itself checks that it has one.
  checkArgumentCount(args, usage.replace(/ --.*/, '').replace(/ KEY$/, ' [KEY]'));
}

function parse(
  args: readonly string[],
  table: OptionTable,
  allowPositionals: boolean,
): { readonly values: Flags; readonly positionals: readonly string[] } {
  const options = Object.fromEntries(
    Object.entries(table).map(([name, { value, isRepeatable = false }]) => {
      const type = value === undefined ? ('boolean' as const) : ('string' as const);
      return [name, { type, multiple: isRepeatable }];
    }),
  );
  try {
    return parseArgs({ args: [...args], options, strict: true, allowPositionals });
  } catch (error) {
    const { message, code } = error as NodeJS.ErrnoException;
    const problem = message.split('. ')[0]?.replace(/\.$/, '') ?? message;
    const expected =
      code === 'ERR_PARSE_ARGS_UNKNOWN_OPTION'
        ? ` Expected one of: --${Object.keys(table).join(', --')}.`
        : '';
    throw new UsageError(`${problem}.${expected}`);
  }
}

/** Returns an option's value, or `fallback` if it is absent. An empty `fallback` counts as unset. */
export function stringFlag(flags: Flags, name: string, fallback?: string): string | undefined {
  const value = flags[name];
  if (value === '') throw new UsageError(`--${name} requires a value.`);
  return typeof value === 'string' ? value : fallback || undefined;
}

export function repeatedFlag(flags: Flags, name: string): readonly string[] {
  const values = flags[name];
  return typeof values === 'object' ? values.map(String) : [];
}

/** Returns an integer option, falling back to the environment variable in `bounds.env`, or undefined. */
export function integerFlag(
  flags: Flags,
  name: string,
  bounds: { min: number; max: number; env?: readonly [name: string, value: string | undefined] },
): number | undefined {
  const [variable, fallback] = bounds.env ?? [];
  const text = stringFlag(flags, name, fallback);
  if (text === undefined) return undefined;
  const number = Number(text);
  if (/^\d+$/.test(text) && number >= bounds.min && number <= bounds.max) return number;
  const source = flags[name] === undefined ? (variable ?? name) : `--${name}`;
  throw new UsageError(
    `${source} must be an integer from ${bounds.min} to ${bounds.max}; got "${text}".`,
  );
}

export function listFlag(flags: Flags, name: string): readonly string[] {
  const text = stringFlag(flags, name);
  const items = text?.split(',').map((item) => item.trim()) ?? [];
  if (items.includes(''))
    throw new UsageError(`--${name} must be names separated by commas; got "${text}".`);
  return items;
}
