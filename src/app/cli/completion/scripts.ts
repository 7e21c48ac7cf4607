export interface Suggestion {
  readonly word: string;
  readonly help: string;
}

export interface CommandCompletion extends Suggestion {
  readonly options: readonly OptionCompletion[];
  /** Maps a command prefix, such as `tenant key`, to the words that can follow it. */
  readonly subcommands: ReadonlyMap<string, readonly string[]>;
}

export interface OptionCompletion extends Suggestion {
  /** The values to suggest, `files` for a path, or undefined for a boolean flag. */
  readonly values: readonly string[] | 'files' | undefined;
}

type Commands = readonly CommandCompletion[];

/** Returns a script for bash 3.2 or later. macOS still ships 3.2. */
export function bashScript(commands: Commands): string {
  const words = (suggestions: readonly Suggestion[]): string =>
    suggestions.map(({ word }) => word).join(' ');
  const reply = (from: string): string => `COMPREPLY=($(compgen ${from} -- "$current"))`;
  const values = optionsWithValues(commands).map(({ pattern, values: choices }) => {
    const from = choices === 'files' ? '-f' : `-W ${shellQuote(choices.join(' '))}`;
    return `    ${shellQuote(pattern)}) ${reply(from)}; return ;;`;
  });
  const subcommands = subcommandEntries(commands).map(
    ([before, next]) =>
      `    ${shellQuote(before)}) ${reply(`-W ${shellQuote(next.join(' '))}`)}; return ;;`,
  );
  const options = commands.map(
    ({ word, options: commandOptions }) =>
      `    ${word}) ${reply(`-W ${shellQuote(words(commandOptions))}`)} ;;`,
  );
  return `_quorate() {
  local current="\${COMP_WORDS[COMP_CWORD]}" previous="\${COMP_WORDS[COMP_CWORD - 1]}" command="\${COMP_WORDS[1]}"
  COMPREPLY=()
  if [ "$COMP_CWORD" -eq 1 ]; then
    ${reply(`-W ${shellQuote(words(commands))}`)}
    return
  fi
  case "$command $previous" in
${values.join('\n')}
  esac
  case "\${COMP_WORDS[*]:1:COMP_CWORD-1}" in
${subcommands.join('\n')}
  esac
  case "$command" in
${options.join('\n')}
  esac
}
complete -o default -F _quorate quorate
`;
}

export function zshScript(commands: Commands): string {
  const describe = (suggestions: readonly Suggestion[]): string =>
    `found=(${suggestions.map(({ word, help }) => shellQuote(`${word}:${help}`)).join(' ')})`;
  const values = optionsWithValues(commands).map(({ pattern, values: choices }) => {
    const action = choices === 'files' ? '_files' : `compadd -- ${choices.join(' ')}`;
    return `    ${shellQuote(pattern)}) ${choices.length === 0 ? ':' : action}; return ;;`;
  });
  const subcommands = subcommandEntries(commands).map(
    ([before, next]) => `    ${shellQuote(before)}) compadd -- ${next.join(' ')}; return ;;`,
  );
  const options = commands.map(
    ({ word, options: commandOptions }) => `    ${word}) ${describe(commandOptions)} ;;`,
  );
  return `#compdef quorate
_quorate() {
  local command="$words[2]" previous="$words[CURRENT-1]"
  local -a found
  if (( CURRENT == 2 )); then
    ${describe(commands)}
    _describe command found
    return
  fi
  case "$command $previous" in
${values.join('\n')}
  esac
  case "\${(j: :)words[2,CURRENT-1]}" in
${subcommands.join('\n')}
  esac
  case "$command" in
${options.join('\n')}
  esac
  _describe -o option found
}
compdef _quorate quorate
`;
}

export function fishScript(commands: Commands): string {
  const line = (condition: string, rest: string): string =>
    `complete -c quorate -n ${shellQuote(condition)} ${rest}`;
  const commandLines = commands.flatMap(({ word, help, options }) => [
    line('__quorate_after', `-a ${word} -d ${shellQuote(help)}`),
    ...options.map((option) => line(`__quorate_in ${word}`, fishOption(option))),
  ]);
  const subcommands = subcommandEntries(commands).map(([before, next]) =>
    line(`__quorate_after ${before}`, `-a ${shellQuote(next.join(' '))}`),
  );
  return `function __quorate_in
  set -l words (commandline -opc)
  test "$words[2]" = "$argv[1]"
end
function __quorate_after
  set -l words (commandline -opc)
  test "$words[2..-1]" = "$argv"
end
complete -c quorate -f
${[...commandLines, ...subcommands].join('\n')}
`;
}

function fishOption({ word, help, values }: OptionCompletion): string {
  const value =
    values === undefined
      ? ''
      : values === 'files'
        ? ' -r -F'
        : ` -x${values.length === 0 ? '' : ` -a ${shellQuote(values.join(' '))}`}`;
  return `-l ${word.slice(2)}${value} -d ${shellQuote(help)}`;
}

function optionsWithValues(
  commands: Commands,
): readonly { readonly pattern: string; readonly values: readonly string[] | 'files' }[] {
  return commands.flatMap(({ word: command, options }) =>
    options.flatMap(({ word, values }) =>
      values === undefined ? [] : [{ pattern: `${command} ${word}`, values }],
    ),
  );
}

function subcommandEntries(commands: Commands): readonly (readonly [string, readonly string[]])[] {
  return commands.flatMap(({ subcommands }) => [...subcommands]);
}

/** Single-quotes text in a way that works in bash, zsh and fish. */
function shellQuote(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}
