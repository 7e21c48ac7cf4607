import { Agent, request } from 'node:http';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { ConfigInput } from '../../src/base/config/config.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { addresses } from '../support/edge.ts';
import type { RunningProgram } from '../support/process.ts';
import { Quorate } from '../support/quorate.ts';

/**
 * Runs the real program with a 256 MB heap against 150 clients that concurrently send a 0.9 MB `putMany`. The values
 * consist of many small objects, which take ten times the memory when parsed.
 */
const heap = '--max-old-space-size=256';
const clients = 150;
const startTimeoutMs = 120_000;
/** V8 collects a nearly full heap many times before it aborts. */
const testTimeoutMs = 600_000;

let cluster: TestCluster;
let quorate: Quorate;
beforeAll(async () => {
  cluster = await startTestCluster();
  quorate = new Quorate();
});
afterAll(async () => {
  await quorate.close();
  await cluster.stop();
});

interface Served {
  readonly origin: string;
  readonly program: RunningProgram;
}

async function serve(limits: ConfigInput['limits'], nodeOptions = ''): Promise<Served> {
  const file = quorate.configure('quorate.json', {
    replicas: cluster.replicas.map(({ id, url }) => ({ id, url })),
    signingKeys: ['the key that signs what this test is given'],
    listen: { port: 0, host: '127.0.0.1' },
    auth: { anonymousTenant: 't' },
    keyspaces: [{ tenant: 't', name: 'demo', maxValueBytes: 1_000_000 }],
    limits,
  });
  const program = quorate.run(['serve', '--config', file], {
    NODE_OPTIONS: `${heap} ${nodeOptions}`,
  });
  const [, port] = await program.waitForOutput(/ready at http:\/\/[^:]+:(\d+)/, startTimeoutMs);
  return { program, ...addresses(Number(port)) };
}

const parts = `[${Array.from({ length: 28_000 }, () => '{"a":1}').join(',')}]`;
const bodyOf = (client: number): string => {
  const items = [0, 1, 2, 3].map((index) => `{"key":"c${client}-${index}","value":${parts}}`);
  const query =
    'mutation($i: [PutItem!]!) { putMany(keyspace: "demo", items: $i, timeoutMs: 30000) { results { key } } }';
  return `{"query":${JSON.stringify(query)},"variables":{"i":[${items.join(',')}]}}`;
};

/**
 * Returns each client's result: the HTTP status and first error code, or "nothing" if the gateway is down. On a busy
 * machine, an upload can exceed the 30 s limit; the client then retries.
 */
async function flood({ origin }: Served): Promise<readonly string[]> {
  const agent = new Agent({ keepAlive: false });
  const send = (client: number): Promise<string> =>
    new Promise((resolve) => {
      const headers = { 'content-type': 'application/json' };
      const upload = request(
        `${origin}/graphql`,
        { method: 'POST', agent, headers },
        (response) => {
          let text = '';
          response.on('data', (chunk: Buffer) => (text += chunk.toString()));
          response.on('error', () => resolve(send(client)));
          response.on('end', () => {
            const [, code = 'answered'] = /"code":"([A-Z_]+)"/.exec(text) ?? [];
            resolve(`${response.statusCode} ${code}`);
          });
        },
      );
      upload.on('error', (error: NodeJS.ErrnoException) =>
        resolve(error.code === 'ECONNREFUSED' ? 'nothing' : send(client)),
      );
      upload.end(bodyOf(client));
    });
  return Promise.all(Array.from({ length: clients }, (_, client) => send(client)));
}

test(
  'a gateway with a small heap sheds load and stays up',
  async () => {
    const gateway = await serve({});
    const results = await flood(gateway);
    expect(gateway.program.output()).not.toContain('heap out of memory');
    expect(results).not.toContain('nothing');
    expect(results).toContain('503 OVERLOADED');
    expect(results.some((result) => result.startsWith('200'))).toBe(true);
    expect((await fetch(`${gateway.origin}/healthz`)).status).toBe(200);
    gateway.program.child.kill('SIGTERM');
    expect(await gateway.program.ended).toBe(0);
  },
  testTimeoutMs,
);

test(
  'control: a gateway that cannot measure its heap, and whose memory limit exceeds it, crashes',
  async () => {
    const blind = new URL('../support/hide-heap-usage.ts', import.meta.url);
    const gateway = await serve({ heldBytes: 8 * 1_073_741_824 }, `--import=${blind.href}`);
    expect(await flood(gateway)).toContain('nothing');
    expect(await gateway.program.ended).toBe('SIGABRT');
    expect(gateway.program.output()).toContain('heap out of memory');
  },
  testTimeoutMs,
);
