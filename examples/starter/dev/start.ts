/** Runs the Quorate command in its arguments, then Vite. Regenerates the types when the API or an operation changes. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import { createServer } from 'vite';

const [command = '', ...args] = process.argv.slice(2);
// In its own process group, Quorate gets each signal once, from here. A second one would skip its clean shutdown.
const quorate = spawn(command, args, { stdio: ['ignore', 'pipe', 'inherit'], detached: true });
const exited = once(quorate, 'exit');
let isStopping = false;
function stop(): void {
  if (!isStopping) quorate.kill('SIGTERM');
  isStopping = true;
}
for (const event of ['SIGINT', 'SIGTERM', 'SIGHUP', 'exit']) process.on(event, stop);
exited.then(
  ([code]) => process.exit((code as number | null) ?? 1),
  (error: Error) => {
    console.error(`Cannot run "${command}": ${error.message}. Run "npm install" first.`);
    process.exit(1);
  },
);

let generating = Promise.resolve();
/** Runs one generator at a time. If it fails, the previous types stay. */
function generateTypes(): Promise<void> {
  generating = generating
    .then(() => promisify(execFile)('npm', ['run', '--silent', 'codegen']))
    .then(
      () => console.log('Generated src/api.generated.ts.'),
      ({ stdout, stderr }: { stdout: string; stderr: string }) =>
        console.error(`${stdout}${stderr}Cannot generate the types. Fix the error above and save.`),
    );
  return generating;
}

/** Resolves with the gateway's URL. Prints the output of Quorate, except for its banner. */
function followOutput(): Promise<string> {
  let stage: 'starting' | 'banner' | 'running' = 'starting';
  return new Promise((resolve) => {
    createInterface({ input: quorate.stdout }).on('line', (line) => {
      const url = /Quorate is ready at (\S+)/.exec(line)?.[1];
      if (url !== undefined) {
        stage = 'banner';
        resolve(url);
      }
      if (stage !== 'banner') console.log(line);
      else if (line.startsWith('Press Ctrl-C')) stage = 'running';
      if (stage === 'running' && /^(Pushed|Reloaded) /.test(line)) void generateTypes();
    });
  });
}

const url = await followOutput();
process.env['QUORATE_URL'] = url;
process.env['VITE_CONSOLE'] = `${url}/console`;
await generateTypes();
const vite = await createServer({ clearScreen: false });
// Vite's own listener would exit before Quorate has stopped.
for (const listener of process.listeners('SIGTERM'))
  if (listener !== stop) process.off('SIGTERM', listener);
vite.watcher.on('all', (_event, path) => {
  if (/\bsrc[\\/].*\.graphql$/.test(path)) void generateTypes();
});
await vite.listen();
console.log(`
App:       ${vite.resolvedUrls?.local[0]}
GraphiQL:  ${url}/app/graphql
Console:   ${url}/console

Press Ctrl-C to stop. The data is preserved for the next run.`);
