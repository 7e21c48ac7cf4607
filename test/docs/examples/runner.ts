import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { stripTypeScriptTypes } from 'node:module';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parse as parseYaml } from 'yaml';
import { toExtensions } from '../../../src/app/assembly/extensions.ts';
import { compileCache } from '../../support/jest/compile-cache.js';
import { installTimeoutMs, shell } from '../../support/user-project.ts';
import { type Example, matchOutput } from './parse.ts';

const main = fileURLToPath(new URL('../../../src/main.ts', import.meta.url));
const timeoutMs = 60_000;
const fakeTerminal = 'data:text/javascript,Object.assign(process.stdout,{isTTY:true,columns:80})';

/** Commands on the examples' PATH. The `npx` stub never contacts a registry. */
const commands = {
  quorate: `[ /dev/fd/1 -ef "$EXAMPLE_TERMINAL" ] && terminal='--import=${fakeTerminal}'
exec node $terminal '${main}' "$@"`,
  npx: 'exec "$@"',
};

/** The modules of `quorate-client` that examples can import, by export path. */
const clientModules = { '.': 'quorate-link', './connect': 'connect' };

/** Returns the external programs that `examples` need and this machine lacks. */
export function findMissingPrograms(examples: readonly Example[]): string[] {
  return ['python3', 'curl', 'jq']
    .filter((program) =>
      examples.some(
        ({ language, code }) =>
          new RegExp(`\\b${program} `).test(code) || `${language}3` === program,
      ),
    )
    .filter((program) => spawnSync(program, ['--version']).status !== 0);
}

/** Returns the settings and extensions that a page's gateway starts with. */
export async function gatewaySetupOf(examples: readonly Example[]) {
  const blocksOf = (name: string) => examples.filter(({ directive }) => directive === name);
  const modules = await Promise.all(
    blocksOf('extensions').map(
      ({ code }) =>
        import(`data:text/javascript,${encodeURIComponent(stripTypeScriptTypes(code))}`),
    ),
  );
  const triggers = Object.assign({}, ...modules.map((one) => one.triggers));
  const exports = Object.assign({}, ...modules, { triggers });
  return {
    settings: parseYaml(blocksOf('settings')[0]?.code ?? '{}'),
    extensions: modules.length > 0 ? toExtensions(exports, 'the page') : undefined,
  };
}

/** Runs the examples of one page against the gateway at `origin`. Throws on the first failure. */
export async function runExamples(examples: readonly Example[], origin: string): Promise<void> {
  const runner = new Runner(origin);
  try {
    for (const example of examples) {
      await runner.run(example).catch((error: Error) => {
        throw new Error(`line ${example.line}: ${error.message}`);
      });
    }
  } finally {
    await runner.close();
  }
}

interface Job {
  readonly exitCode: Promise<number | null>;
  /** Returns stdout and stderr so far, interleaved. */
  output(): string;
  kill(): void;
}

/** An installed project, in which the examples run with its own `npx quorate`. */
interface Project {
  readonly directory: string;
  readonly env: NodeJS.ProcessEnv;
  /** Shared by the runners of one page. */
  readonly captures: Map<string, string>;
}

export class Runner {
  readonly #origin: string;
  readonly #root = fs.mkdtempSync(join(tmpdir(), 'quorate-examples-'));
  readonly #project: Project | undefined;
  readonly #captures: Map<string, string>;
  readonly #jobs: Job[] = [];
  #background: Job | undefined;

  constructor(origin: string, project?: Project) {
    this.#origin = origin;
    this.#project = project;
    this.#captures = project?.captures ?? new Map();
    this.#write('state.sh', '');
    if (project) {
      fs.symlinkSync(project.directory, join(this.#root, 'work'));
      return;
    }
    fs.mkdirSync(join(this.#root, 'work'));
    for (const [name, script] of Object.entries(commands))
      this.#write(`bin/${name}`, `#!/usr/bin/env bash\n${script}\n`);
    this.#installClient();
  }

  /** Makes `quorate-client` resolve to its sources, so that the examples need no build. */
  #installClient(): void {
    const exports = {};
    for (const [path, name] of Object.entries(clientModules)) {
      const source = new URL(`../../../packages/client/src/${name}.ts`, import.meta.url);
      this.#write(`node_modules/quorate-client/${name}.mjs`, `export * from '${source.href}';`);
      exports[path] = `./${name}.mjs`;
    }
    this.#write('node_modules/quorate-client/package.json', JSON.stringify({ exports }));
  }

  async run(example: Example): Promise<void> {
    const { language, directive, argument, expected } = example;
    if (directive === 'settings' || (directive === 'extensions' && argument === '')) return;
    const code = this.#substitute(example.code);
    if (directive === 'file' || directive === 'extensions')
      return this.#write(`work/${argument}`, code);
    if (directive === 'append')
      return fs.appendFileSync(join(this.#root, 'work', argument), `\n${code}`);
    if (directive === 'background') return this.#startBackground(code);
    if (directive === 'background-output') return this.#checkBackground(example.code);
    if (language === 'graphql') return this.#runGraphql(code, example);
    if (language === 'console') return this.#runTranscript(example);
    const job = this.#start(language, code, directive);
    const exitCode = await job.exitCode;
    if ((exitCode !== 0) !== (directive === 'fails'))
      throw new Error(`unexpected exit code ${exitCode}:\n${job.output()}`);
    if (expected !== undefined) this.#check(job.output(), expected);
  }

  async close(): Promise<void> {
    for (const job of this.#jobs) job.kill();
    await Promise.all(this.#jobs.map((job) => job.exitCode));
    fs.rmSync(this.#root, { recursive: true, force: true });
  }

  async #runGraphql(query: string, { variables = '{}', expected }: Example): Promise<void> {
    const response = await fetch(`${this.#origin}/graphql`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: `{"query":${JSON.stringify(query)},"variables":${this.#substitute(variables)}}`,
    });
    const body = await response.text();
    if ('errors' in JSON.parse(body) && !expected?.includes('"errors"'))
      throw new Error(`unexpected errors:\n${body}`);
    if (expected !== undefined) this.#check(body, expected);
  }

  async #runTranscript({ code, directive }: Example): Promise<void> {
    for (const entry of code.split(/^\$ /m).slice(1)) {
      const [command] = /^(?:.*\\\n)*.*/.exec(entry)!;
      const job = this.#start('sh', this.#substitute(command), directive);
      await job.exitCode;
      this.#check(job.output(), entry.slice(command.length), { anyNumber: true });
    }
  }

  async #startBackground(code: string): Promise<void> {
    const job = this.#start('sh', code, 'background');
    this.#background = job;
    // An event stream starts with a comment line, which does not mean that the feed is live.
    await waitUntil(() => /\w/.test(job.output()));
  }

  async #checkBackground(expected: string): Promise<void> {
    const job = this.#background;
    if (job === undefined) throw new Error('no background block has been started');
    await waitUntil(() => matchOutput(this.#normalize(job.output()), expected) !== undefined);
    this.#check(job.output(), expected);
  }

  #check(output: string, expected: string, options = {}): void {
    const captures = matchOutput(this.#normalize(output), expected, options);
    if (!captures) throw new Error(`the page shows:\n${expected}\nbut the output is:\n${output}`);
    for (const [name, value] of captures) this.#captures.set(name, value);
  }

  #start(language: string, code: string, directive: string): Job {
    const outputFile = join(this.#root, `output-${this.#jobs.length}`);
    const output = fs.openSync(outputFile, 'a');
    const [command, ...args] = this.#commandLine(language, code, directive);
    const child = spawn(command!, args, {
      cwd: join(this.#root, 'work'),
      env: this.#environment(directive === 'terminal' ? outputFile : ''),
      stdio: ['ignore', output, output],
      // Gives the job its own process group, so that `kill` also stops its children.
      detached: true,
      // A project's background block is its gateway, and its build is slow.
      timeout: this.#project ? installTimeoutMs : timeoutMs,
    });
    fs.closeSync(output);
    const job = {
      exitCode: once(child, 'exit').then(([exitCode]) => exitCode),
      output: () => fs.readFileSync(outputFile, 'utf8'),
      kill() {
        if (child.exitCode === null && child.signalCode === null)
          process.kill(-child.pid!, 'SIGKILL');
      },
    };
    this.#jobs.push(job);
    return job;
  }

  #commandLine(language: string, code: string, directive: string): string[] {
    if (language === 'python') return ['python3', '-c', code];
    if (language === 'js') return [process.execPath, '--input-type=module', '--eval', code];
    // Variables and functions carry over from one shell block to the next.
    const state = join(this.#root, 'state.sh');
    const save = `trap '{ export -p | grep -v " EXAMPLE_"; declare -f; } > "${state}"' EXIT`;
    const prelude = `source "${state}"; set -a; ${directive === 'background' ? '' : save}`;
    return ['bash', '-e', '-o', 'pipefail', '-c', `${prelude}\n${code}`];
  }

  #environment(terminalFile: string): NodeJS.ProcessEnv {
    if (this.#project) return { ...shell(), ...this.#project.env };
    return {
      PATH: [join(this.#root, 'bin'), dirname(process.execPath), process.env.PATH].join(delimiter),
      HOME: process.env.HOME,
      LANG: 'C.UTF-8',
      NO_COLOR: '1',
      NODE_COMPILE_CACHE: compileCache,
      QUORATE_URL: this.#origin,
      EXAMPLE_TERMINAL: terminalFile,
    };
  }

  /** Inserts captured values and the port of the test's gateway. */
  #substitute(code: string): string {
    return code
      .replaceAll(/<[a-z][a-z-]*>/g, (name) => this.#captures.get(name) ?? name)
      .replaceAll(/(?:127\.0\.0\.1|localhost):4000\b/g, new URL(this.#origin).host);
  }

  #normalize(output: string): string {
    return output.replaceAll(new URL(this.#origin).host, '127.0.0.1:4000');
  }

  #write(path: string, content: string): void {
    const file = join(this.#root, path);
    fs.mkdirSync(dirname(file), { recursive: true });
    fs.writeFileSync(file, content, { mode: 0o755 });
  }
}

/** Polls until `condition` holds or `timeoutMs` passes. The caller reports the failure. */
async function waitUntil(condition: () => boolean): Promise<void> {
  const deadline = performance.now() + timeoutMs;
  while (!condition() && performance.now() < deadline) await sleep(20);
}
