import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Running, Template } from './contender.ts';
import { templateOf, tricklePerSecond, type Workload } from './operations.ts';

/** Result of one round of load. */
export interface Load {
  /** Excludes the trickle of writes. */
  readonly requests: number;
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

interface LoadOptions {
  readonly connections: number;
  readonly seconds: number;
  readonly seed: number;
  readonly keys: number;
  /** Index of the first unwritten key. */
  readonly firstFresh: number;
  readonly directory: string;
}

/** A multiple of 3, so base64 needs no padding. */
const keyLength = 12;
/** The number of digits that `load.lua` writes for `{{unique}}`. */
const uniqueLength = 12;

export function filler(valueBytes: number): string {
  return 'x'.repeat(Math.ceil((valueBytes - keyLength) / 3) * 3);
}

export function keyAt(number: number): string {
  return `key${String(number).padStart(9, '0')}`;
}

/** Returns `keyAt` as a SQL expression. */
export function keySql(number: string): string {
  return `'key' || lpad((${number})::text, 9, '0')`;
}

export function userAt(number: number): string {
  return `user${String(number).padStart(9, '0')}`;
}

/** Returns a tenant's credential. All have the same length, so requests do too. */
export function secretAt(tenant: number): string {
  return `${secretPrefix}${String(tenant).padStart(9, '0')}`;
}

const secretPrefix = 'a-secret-of-a-bench-';

/** Responses were wrong or missing, so the measurement is invalid. */
export class WrongResponsesError extends Error {}

const timeoutSeconds = 10;

/**
 * Runs `wrk` against a contender, and waits for the requests in flight. Rejects with `WrongResponsesError` if a
 * response is wrong or missing.
 */
export async function load(
  running: Running,
  workload: Workload,
  options: LoadOptions,
): Promise<Load> {
  const planFile = join(options.directory, 'plan.lua');
  writeFileSync(planFile, planOf(running, workload, options));
  const script = new URL('./load.lua', import.meta.url).pathname;
  const limit = `-d${Math.ceil(options.seconds) + timeoutSeconds}s`;
  const flags = ['-t1', `-c${options.connections}`, limit, '--timeout', `${timeoutSeconds}s`];
  const printed = await run('wrk', [...flags, '-s', script, running.origin, '--', planFile]);
  const stats = /RESULT ([\d ]+)/.exec(printed)?.[1]?.split(' ').map(Number);
  if (!stats) throw new Error(`wrk printed no result:\n${printed}`);
  const [responses = 0, durationUs = 1, p50Us = 0, p99Us = 0, wrong = 0, broken = 0, trickled = 0] =
    stats;
  const requests = responses - trickled;
  if (wrong + broken > 0 || requests <= 0) {
    const example = /WRONG (.*)/.exec(printed)?.[1] ?? '';
    throw new WrongResponsesError(
      `${wrong} of ${responses} responses were wrong, ${broken} broken: ${example}`,
    );
  }
  return {
    requests,
    perSecond: requests / (durationUs / 1e6),
    p50Ms: p50Us / 1_000,
    p99Ms: p99Us / 1_000,
  };
}

function planOf(running: Running, workload: Workload, options: LoadOptions): string {
  const { mix, trickle, valueBytes } = workload;
  const parts = [...Object.entries(mix), ...(trickle ? [[trickle, 0] as const] : [])];
  let upTo = 0;
  const operations = parts.map(([name, share]) => {
    const template = running.operations[templateOf(name)];
    if (!template) throw new Error(`the contender has no operation ${name}`);
    upTo += share;
    const { keys = workload.keys ?? options.keys, span = 1, secrets = running.secrets } = template;
    const step = workload.alignsPages ? span : 1;
    const pieces = wire(template, running, valueBytes).split(/(\{\{[a-z]+\}\})/);
    const { pair, pairs = 1, marks = [] } = template.answer;
    return {
      upTo,
      draw: name === 'putNew' ? 'fresh' : workload.draw,
      choices: Math.max(1, Math.floor((keys - span) / step) + 1),
      step,
      span,
      many: pieces.filter((piece) => piece === '{{key}}').length > 1,
      parts: pieces.map((piece) => gaps[piece] ?? piece),
      secrets,
      marks,
      pairs,
      pair,
    };
  });
  return `return ${toLua({
    seed: options.seed,
    seconds: options.seconds,
    connections: options.connections,
    firstFresh: options.firstFresh,
    filler: filler(valueBytes),
    base64: running.encoding === 'base64',
    tenants: running.tenants ?? 1,
    secret: secretPrefix,
    trickle: trickle && tricklePerSecond,
    operations,
  })}\n`;
}

function toLua(value: unknown): string {
  if (value === undefined) return 'nil';
  if (Array.isArray(value)) return `{ ${value.map(toLua).join(', ')} }`;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  const fields = Object.entries(value).map(([name, field]) => `${name} = ${toLua(field)}`);
  return `{ ${fields.join(', ')} }`;
}

/** Placeholder codes for `load.lua`. */
const gaps: Readonly<Record<string, number>> = {
  '{{key}}': 1,
  '{{value}}': 2,
  '{{secret}}': 3,
  '{{unique}}': 4,
  '{{end}}': 5,
};

/** Returns the raw request. Keys and values have fixed lengths, so Content-Length is constant. */
function wire({ path, headers, body }: Template, running: Running, valueBytes: number): string {
  const encoded = (text: string): string =>
    running.encoding === 'base64' ? Buffer.from(text).toString('base64') : text;
  const filled = body
    .replaceAll('{{unique}}', '0'.repeat(uniqueLength))
    .replaceAll(/\{\{(?:key|end)\}\}/g, encoded(keyAt(0)))
    .replaceAll('{{value}}', encoded(keyAt(0) + filler(valueBytes)));
  const lines = Object.entries({
    Host: new URL(running.origin).host,
    'Content-Type': 'application/json',
    Accept: 'application/json',
    'Content-Length': String(Buffer.byteLength(filled)),
    ...headers,
  }).map(([name, value]) => `${name}: ${value}`);
  return [`POST ${path} HTTP/1.1`, ...lines, '', body].join('\r\n');
}

function run(program: string, args: readonly string[]): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'] });
    let printed = '';
    child.stdout.on('data', (chunk: Buffer) => (printed += chunk.toString()));
    child.stderr.on('data', (chunk: Buffer) => (printed += chunk.toString()));
    child.on('error', (error: NodeJS.ErrnoException) =>
      reject(
        error.code === 'ENOENT'
          ? new Error('wrk is not installed: apt-get install wrk, or brew install wrk')
          : error,
      ),
    );
    child.on('close', (code) =>
      code === 0
        ? resolve(printed)
        : reject(new Error(`wrk exited with code ${code}:\n${printed}`)),
    );
  });
}
