import {
  checkSubcommand,
  leadingArguments,
  parseCommandLine,
  parseFlags,
  type Flags,
} from './args.ts';
import { standardStreams, type CliContext } from './context.ts';
import { commandHelp, commands, type CommandName } from './help.ts';
import { handleOutputError } from './output/output-error.ts';
import type { CommandSpec } from './specs/options.ts';

type Command = (flags: Flags, ctx: CliContext, operands: readonly string[]) => Promise<number>;

/** Commands are imported lazily, so that `quorate get` loads neither `pg` nor the gateway. */
const loaders: Readonly<Record<CommandName, () => Promise<Command>>> = {
  init: async () => (await import('./init/init.ts')).initCommand,
  dev: async () => (await import('./server/dev.ts')).devCommand,
  serve: async () => (await import('./server/serve.ts')).serveCommand,
  migrate: async () => (await import('./maintenance/migrate.ts')).migrateCommand,
  repair: async () => (await import('./maintenance/repair.ts')).repairCommand,
  admit: async () => (await import('./maintenance/admit.ts')).admitCommand,
  pause: async () => (await import('./maintenance/pause.ts')).pauseCommand,
  resume: async () => (await import('./maintenance/pause.ts')).resumeCommand,
  status: async () => (await import('./maintenance/status.ts')).statusCommand,
  topology: async () => (await import('./admin/topology.ts')).topologyCommand,
  leader: async () => (await import('./admin/leader.ts')).leaderCommand,
  check: async () => (await import('./schema/check.ts')).checkCommand,
  push: async () => (await import('./schema/push.ts')).pushCommand,
  schema: async () => (await import('./schema/history.ts')).schemaCommand,
  jobs: async () => (await import('./schema/jobs.ts')).jobsCommand,
  tenant: async () => (await import('./admin/tenant.ts')).tenantCommand,
  keyspace: async () => (await import('./admin/keyspace.ts')).keyspaceCommand,
  index: async () => (await import('./indexes/index-command.ts')).indexCommand,
  rules: async () => (await import('./rules/rules.ts')).rulesCommand,
  token: async () => (await import('./rules/token.ts')).tokenCommand,
  get: async () => (await import('./data/get.ts')).getCommand,
  put: async () => (await import('./data/put.ts')).putCommand,
  delete: async () => (await import('./data/put.ts')).deleteCommand,
  cas: async () => (await import('./data/cas.ts')).casCommand,
  transact: async () => (await import('./transactions/transact.ts')).transactCommand,
  snapshot: async () => (await import('./transactions/snapshot.ts')).snapshotCommand,
  range: async () => (await import('./data/range.ts')).rangeCommand,
  find: async () => (await import('./data/find.ts')).findCommand,
  watch: async () => (await import('./data/watch.ts')).watchCommand,
  export: async () => (await import('./transfer/export/export.ts')).exportCommand,
  import: async () => (await import('./transfer/import/import.ts')).importCommand,
  backup: async () => (await import('./backup/backup.ts')).backupCommand,
  marks: async () => (await import('./backup/marks.ts')).marksCommand,
  restore: async () => (await import('./backup/restore.ts')).restoreCommand,
  completion: async () => (await import('./completion/completion.ts')).completionCommand,
};

/** Commands that keep running when standard output is closed. */
export const serverCommands: ReadonlySet<string> = new Set<CommandName>(['dev', 'serve']);

export async function runCommand(
  name: CommandName,
  args: readonly string[],
  ctx: CliContext,
): Promise<number> {
  const spec = commands[name];
  const { flags, operands } = parseCommand(spec, args);
  if (flags['help'] === true) {
    ctx.print(commandHelp(name));
    return 0;
  }
  if (spec.subcommands && (operands.length > 0 || !spec.hasDefaultSubcommand))
    checkSubcommand(operands, Object.keys(spec.subcommands));
  const command = await loaders[name]();
  const { streams = standardStreams() } = ctx;
  // A closed pipe truncates a streamed backup, so the command reports it as a failure.
  const streamsBackup = name === 'backup' && operands[0] === '-';
  if (!serverCommands.has(name) && !streamsBackup)
    streams.output.on('error', (error) => process.exit(handleOutputError(error, ctx.printErr)));
  if (spec.operands === undefined) return command(flags, ctx, operands);
  return command(flags, { ...ctx, streams }, operands);
}

function parseCommand(
  { options, subcommands, operands: usage }: CommandSpec,
  args: readonly string[],
): ReturnType<typeof parseCommandLine> {
  if (usage !== undefined) return parseCommandLine(args, options, usage);
  const operands = subcommands ? leadingArguments(args) : [];
  return { flags: parseFlags(args.slice(operands.length), options), operands };
}
