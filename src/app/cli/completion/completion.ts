import { UsageError, type Flags } from '../args.ts';
import type { CliContext } from '../context.ts';
import { commands } from '../help.ts';
import type { CommandSpec } from '../specs/options.ts';
import { bashScript, fishScript, zshScript, type CommandCompletion } from './scripts.ts';

const scripts = { bash: bashScript, zsh: zshScript, fish: fishScript } as const;

export function completionCommand(
  _flags: Flags,
  { print }: CliContext,
  [shell = '']: readonly string[],
): Promise<number> {
  if (!Object.hasOwn(scripts, shell))
    throw new UsageError(
      `Unsupported shell "${shell}". Completion is available for bash, zsh and fish.`,
    );
  print(scripts[shell as keyof typeof scripts](Object.entries(commands).map(toCompletion)));
  return Promise.resolve(0);
}

function toCompletion([name, spec]: readonly [string, CommandSpec]): CommandCompletion {
  const options = Object.entries(spec.options).map(([option, { value, help, choices }]) => {
    const isFile = value === 'FILE' || value === 'DIR';
    const values = value === undefined ? undefined : isFile ? 'files' : (choices ?? []);
    return { word: `--${option}`, help, values } as const;
  });
  return {
    word: name,
    help: spec.summary,
    options,
    subcommands: subcommandTree(name, Object.keys(spec.subcommands ?? {})),
  };
}

/** Maps each command prefix to the next subcommand words, ignoring placeholders such as `NAME`. */
function subcommandTree(
  name: string,
  usages: readonly string[],
): ReadonlyMap<string, readonly string[]> {
  const next = new Map<string, string[]>();
  for (const usage of usages) {
    let prefix = name;
    for (const word of usage.split(' ').filter((token) => /^[a-z]/.test(token))) {
      const siblings = next.get(prefix) ?? [];
      if (!siblings.includes(word)) next.set(prefix, [...siblings, word]);
      prefix = `${prefix} ${word}`;
    }
  }
  return next;
}
