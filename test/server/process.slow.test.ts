import { once } from 'node:events';
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { startTestCluster } from '../support/cluster.ts';
import { processesIn, runProgram } from '../support/process.ts';
import { until } from '../support/socket.ts';
import { exampleAfter } from './mounts.ts';

/** These tests run applications in their own processes, which must exit without `process.exit`. */
const entry = new URL('../../src/app/server/server.ts', import.meta.url).href;
const timeoutMs = 180_000;
let directory;
let temporary;
let program;
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'quorate-application-'));
  chmodSync(directory, 0o755);
  temporary = join(directory, 'tmp');
  mkdirSync(temporary);
});
afterEach(async () => {
  program.child.kill('SIGKILL');
  await until(() => processesIn(directory).length === 0);
  rmSync(directory, { recursive: true, force: true });
});

function run(code) {
  const file = join(directory, 'application.mjs');
  writeFileSync(file, code.replace("'quorate/server'", `'${entry}'`));
  program = runProgram(file, [], { TMPDIR: temporary, PORT: 'not a port', FORCE_COLOR: '0' });
}
const imports = "import { createQuorate } from 'quorate/server';";
/** If root runs Quorate from a private directory, it copies the Postgres binaries, and keeps them for the next start. */
const isData = (name) => !name.startsWith('quorate-postgres-');
const leftovers = () => [...readdirSync(temporary).filter(isData), ...processesIn(temporary)];

async function expectCleanExit(output) {
  expect([await program.ended, program.output()]).toEqual([0, expect.stringMatching(output)]);
  expect(leftovers()).toEqual([]);
}

test(
  "the guide's test passes and exits",
  async () => {
    run(exampleAfter('Test with it'));
    await expectCleanExit(/pass 1/);
  },
  timeoutMs,
);

test(
  "the guide's first example has three replicas, and adds no listener, server or global",
  async () => {
    const collector = createServer((_request, response) => response.end()).unref();
    await once(collector.listen(0, '127.0.0.1'), 'listening');
    run(`
      const state = () => JSON.stringify([
        process.eventNames().map((name) => [String(name), process.listenerCount(name)]),
        process.getActiveResourcesInfo().filter((kind) => kind === 'TCPServerWrap'),
        globalThis[Symbol.for('opentelemetry.js.api.1')] ?? null,
      ]);
      process.env.OTEL_EXPORTER_OTLP_ENDPOINT = 'http://127.0.0.1:${collector.address().port}';
      const before = state();
      ${exampleAfter('Server library')}
      const { receipt } = await quorate.store.get({ keyspace: 'demo', key: 'greeting', consistency: 'ALL' });
      console.log(receipt.required, state() === before || [before, state()]);
      await quorate.close();`);
    await expectCleanExit(/^3 true$/m).finally(() => collector.close());
  },
  timeoutMs,
);

test(
  'a start that fails after the databases are up leaves nothing running',
  async () => {
    run(`${imports}
      import { readdirSync } from 'node:fs';
      const plugin = { onPluginInit() { throw new Error('clusters: ' + readdirSync(process.env.TMPDIR).filter(${isData}).length); } };
      await createQuorate({ embedded: { replicas: 1 }, plugins: [plugin] }).catch(({ message }) => console.log(message));`);
    await expectCleanExit(/clusters: 1/);
  },
  timeoutMs,
);

test(
  'the databases and their directory do not outlive a killed process',
  async () => {
    run(`${imports} await createQuorate({ embedded: { replicas: 1 } }); console.log('started');`);
    await program.waitForOutput(/started/, timeoutMs);
    expect(processesIn(temporary)).not.toEqual([]);
    program.child.kill('SIGKILL');
    await until(() => leftovers().length === 0);
  },
  timeoutMs,
);

test(
  'close lets the process exit while a database is frozen',
  async () => {
    const cluster = await startTestCluster({ replicas: 1 });
    const settings = {
      replicas: cluster.replicas,
      signingKeys: ['k'.repeat(32)],
      keyspaces: [{ tenant: 'shop', name: 'carts' }],
    };
    try {
      run(`${imports}
        const quorate = await createQuorate(${JSON.stringify(settings)});
        process.once('SIGTERM', async () => {
          const reading = quorate.store.get({ keyspace: 'carts', key: 'k' }).catch(({ name }) => name);
          await quorate.close();
          console.log('closed after', await reading);
        });
        console.log('started');`);
      await program.waitForOutput(/started/, timeoutMs);
      await cluster.freeze('replica-1');
      program.child.kill('SIGTERM');
      await expectCleanExit(/closed after StoreError/);
    } finally {
      await cluster.thaw('replica-1');
      await cluster.stop();
    }
  },
  timeoutMs,
);
