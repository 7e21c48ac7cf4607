#!/usr/bin/env node
import cluster from 'node:cluster';
import { readFileSync } from 'node:fs';
import tls from 'node:tls';
import { UsageError } from './app/cli/args.ts';
import { printable } from './app/cli/output/printable.ts';
import { commands, generalHelp, isCommand } from './app/cli/help.ts';
import { handleOutputError } from './app/cli/output/output-error.ts';
import { runCommand, serverCommands } from './app/cli/run.ts';
import type { CliContext } from './app/cli/context.ts';
import { parseBoolean } from './base/config/booleans.ts';
import { systemClock } from './base/runtime/clock.ts';
import { systemRandom } from './base/runtime/random.ts';

async function main(args: readonly string[], ctx: CliContext): Promise<number> {
  const [command, ...rest] = args;
  if (command === undefined || command === '--help' || command === '-h' || command === 'help') {
    ctx.print(generalHelp());
    return command === undefined ? 2 : 0;
  }
  if (command === '--version') {
    ctx.print(`${readVersion()}\n`);
    return 0;
  }
  if (!isCommand(command)) {
    if (command.startsWith('-')) throw new UsageError(`Unknown option "${command}".`);
    const names = Object.keys(commands).join(', ');
    throw new UsageError(`Unknown command "${command}". Expected one of: ${names}.`);
  }
  checkNodeVersion();
  if (command === 'serve' || command === 'dev')
    (await import('./base/runtime/heap.ts')).restartIfYoungGenerationIsTiny();
  return runCommand(command, rest, ctx);
}

async function runWorker(): Promise<number> {
  return (await import('./app/cli/server/worker.ts')).workerCommand(ctx);
}

/**
 * Throws on an unsupported Node.js version, which would otherwise crash while loading a command. npm only warns about
 * `engines`. The check probes the newest Node.js API that the program uses.
 */
function checkNodeVersion(): void {
  if ('getCACertificates' in tls) return;
  throw new Error(
    `Node.js 22.22 or newer is required; found ${process.versions.node}. In a checkout, "npx node" runs the version that "npm ci" installed.`,
  );
}

/** Reads the version from package.json. This file runs from both `src/` and `dist/`. */
function readVersion(): string {
  try {
    const text = readFileSync(new URL('../package.json', import.meta.url), 'utf8');
    return (JSON.parse(text) as { version: string }).version;
  } catch {
    return 'unknown';
  }
}

/** Prints an error and returns the exit code. */
function reportError(error: unknown): number {
  const { message, stack } = error instanceof Error ? error : new Error(String(error));
  const [, , name = ''] = process.argv;
  const helpCommand = isCommand(name) ? `quorate ${name} --help` : 'quorate --help';
  const hint = error instanceof UsageError ? ` See "${helpCommand}".` : '';
  process.stderr.write(`quorate: ${message.split('\n').map(printable).join('\n')}${hint}\n`);
  const debug = process.env['QUORATE_DEBUG'];
  if (debug && parseBoolean(debug) !== false && stack !== undefined)
    process.stderr.write(`${stack}\n`);
  return error instanceof UsageError ? 2 : 1;
}

/** Waits until a pipe's reader has taken the buffered output, which `process.exit` would drop. */
async function flush(stream: NodeJS.WriteStream): Promise<void> {
  if (stream.writableLength === 0) return;
  // A failure is reported through `errored`, and must not replace the command's exit code.
  stream.removeAllListeners('error').on('error', () => undefined);
  await new Promise((resolve) => stream.write('', resolve));
}

const ctx: CliContext = {
  env: process.env,
  clock: systemClock,
  random: systemRandom,
  print: (text) => void process.stdout.write(text),
  printErr: (text) => void process.stderr.write(text),
  color: process.stdout.isTTY && !process.env['NO_COLOR'],
};
const result = cluster.isWorker ? runWorker() : main(process.argv.slice(2), ctx);
const code = await result.catch(reportError);
// A server must stop even if nothing reads its log.
const isServer = cluster.isWorker || serverCommands.has(process.argv[2] ?? '');
if (!isServer) await Promise.all([process.stdout, process.stderr].map(flush));
// Exit explicitly, because a socket to a frozen database would keep the process alive. Check `errored` first: the last
// write may have failed without emitting an event yet.
const { errored } = process.stdout;
process.exit(code === 0 && errored ? handleOutputError(errored, ctx.printErr) : code);
