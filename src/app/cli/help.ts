import type { OptionSpec } from './args.ts';
import { accessCommands } from './specs/access-commands.ts';
import { adminCommands } from './specs/admin-commands.ts';
import { dataCommands } from './specs/data-commands.ts';
import { indexCommands } from './specs/index-commands.ts';
import { maintenanceCommands } from './specs/maintenance-commands.ts';
import { help, type CommandSpec } from './specs/options.ts';
import { schemaCommands } from './specs/schema-commands.ts';
import { serverCommands } from './specs/server-commands.ts';
import { transferCommands } from './specs/transfer-commands.ts';

const completion: CommandSpec = {
  summary: 'Print a shell completion script',
  description: ['SHELL is bash, zsh or fish. Add the matching example to your startup file.'],
  operands: 'SHELL',
  options: { help },
  examples: [
    'source <(quorate completion bash)  # ~/.bashrc',
    'source <(quorate completion zsh)   # ~/.zshrc, after compinit',
    'quorate completion fish | source   # ~/.config/fish/config.fish',
  ],
};

const groups = {
  'Server commands': serverCommands,
  'Data commands': { ...dataCommands, ...transferCommands },
  'Administration commands': {
    ...schemaCommands,
    ...adminCommands,
    ...indexCommands,
    ...accessCommands,
  },
  'Maintenance commands': maintenanceCommands,
  'Other commands': { completion },
};

const specs = {
  ...serverCommands,
  ...dataCommands,
  ...transferCommands,
  ...schemaCommands,
  ...adminCommands,
  ...indexCommands,
  ...accessCommands,
  ...maintenanceCommands,
  completion,
};

export type CommandName = keyof typeof specs;

export const commands: Readonly<Record<CommandName, CommandSpec>> = specs;

export function isCommand(name: string): name is CommandName {
  return Object.hasOwn(commands, name);
}

const commonExitCodes = { 0: 'Success', 1: 'The command failed', 2: 'Invalid command line' };
const lineWidth = 100;

type Row = readonly [term: string, description: string];

export function generalHelp(): string {
  const nameWidth = Math.max(...Object.keys(commands).map((name) => name.length));
  return joinSections([
    'Quorate is a GraphQL data service with tunable consistency on top of Postgres.',
    section('Usage', ['quorate COMMAND [options]']),
    ...Object.entries<Record<string, CommandSpec>>(groups).map(([title, group]) =>
      definitions(
        title,
        Object.entries(group).map(([name, { summary }]) => [name.padEnd(nameWidth), summary]),
      ),
    ),
    definitions('Options', [
      ['--help', 'Show this help'],
      ['--version', 'Print the version'],
    ]),
    definitions('Environment variables', [
      ['QUORATE_URL', 'Gateway URL'],
      ['QUORATE_API_KEY', "API key, or a user's token"],
      ['QUORATE_SESSION', 'File that stores the session token between commands'],
      ['QUORATE_CONFIG', 'Configuration file'],
      ['QUORATE_DATA_DIR', 'Data directory of the local cluster'],
      ['QUORATE_SIGNING_KEYS', 'Comma-separated signing keys that replace the configured ones'],
      ['QUORATE_DEBUG', 'Set to 1 to print stack traces with errors'],
      ['NO_COLOR', 'Set to any value to disable colors'],
    ]),
    definitions(
      'Exit codes',
      Object.entries({
        ...commonExitCodes,
        3: 'The key does not exist, a condition of cas or transact did not hold, or a check of rules or indexes failed',
        4: 'The key has conflicting versions, or changed after it was read',
        5: 'A backup or an index check is incomplete',
      }),
    ),
    'Options override environment variables, which override the configuration file.\nRun "quorate COMMAND --help" for the options and examples of a command.',
  ]);
}

export function commandHelp(name: CommandName): string {
  const { summary, description = [], subcommands, options, examples, ...spec } = commands[name];
  const usage = ['quorate', name, subcommands ? 'SUBCOMMAND' : spec.operands, '[options]'];
  return joinSections([
    `${summary}.`,
    ...description.map((text) => (text.includes('\n') ? text : wrap(text, lineWidth).join('\n'))),
    section('Usage', [usage.filter(Boolean).join(' ')]),
    ...(subcommands ? [definitions('Subcommands', Object.entries(subcommands))] : []),
    definitions('Options', Object.entries(options).map(optionRow)),
    section('Examples', examples),
    definitions('Exit codes', Object.entries({ ...commonExitCodes, ...spec.exitCodes })),
  ]);
}

function optionRow([name, option]: readonly [string, OptionSpec]): Row {
  const details = [
    option.default && `default: ${option.default}`,
    option.env && `env: ${option.env}`,
  ].filter(Boolean);
  return [
    option.value === undefined ? `--${name}` : `--${name} ${option.value}`,
    details.length === 0 ? option.help : `${option.help} (${details.join('; ')})`,
  ];
}

function joinSections(sections: readonly string[]): string {
  return `${sections.join('\n\n')}\n`;
}

function section(title: string, lines: readonly string[]): string {
  return [`${title}:`, ...lines].join('\n  ');
}

/** Formats a two-column section and wraps the second column. */
function definitions(title: string, rows: readonly Row[]): string {
  const width = Math.max(...rows.map(([term]) => term.length)) + 2;
  const lines = rows.flatMap(([term, text]) =>
    wrap(text, lineWidth - width - 2).map(
      (line, index) => (index === 0 ? term : '').padEnd(width) + line,
    ),
  );
  return section(title, lines);
}

function wrap(text: string, width: number): readonly string[] {
  return text.match(new RegExp(String.raw`\S.{0,${width - 1}}(?= |$)|\S+`, 'g')) ?? [];
}
