/**
 * Floods a gateway that has a 256 MB heap. For each flood it prints the longest tick of the event loop, the largest
 * heap, the responses, and how another tenant's reads and writes fared.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { floods, prepareFloods, startSmallGateway } from '../test/support/floods.ts';
import { defaultTimeouts } from '../test/support/timeouts.ts';
import { postJson } from './harness/post.ts';

const meter = new URL('harness/meter.ts', import.meta.url);
const gateway = await startSmallGateway({
  nodeOptions: `--import=${meter.href}`,
  timeouts: defaultTimeouts,
});
const otherQueries = [
  '{ get(keyspace: "small", key: "a") { entry { key } } }',
  'mutation { put(keyspace: "small", key: "a", value: 1, overwrite: true) { writeId } }',
];

let reports = 0;
async function report(): Promise<string> {
  reports += 1;
  gateway.program.child.kill('SIGUSR2');
  const [, figures = ''] = await gateway.program.waitForOutput(RegExp(`report ${reports}: (.+)\n`));
  return figures;
}

/** Uses its own connection, which stays open. */
async function askAsOther(query: string): Promise<boolean> {
  const text = await postJson(gateway.edge.url, { query }, gateway.headersOf('other'));
  return !text.includes('"errors"');
}

async function runOther(until: AbortSignal): Promise<string> {
  let [sent, failed] = [0, 0];
  for (; !until.aborted; sent += 1) {
    if (!(await askAsOther(otherQueries[sent % otherQueries.length] ?? ''))) failed += 1;
    await sleep(20);
  }
  return `${failed} of ${sent} failed`;
}

try {
  await prepareFloods(gateway);
  await askAsOther('mutation { createKeyspace(input: { name: "small" }) { name } }');
  for (const [name, flood] of Object.entries(floods)) {
    await report();
    const done = new AbortController();
    const other = runOther(done.signal);
    const codes = Object.groupBy<string, string>(await flood(gateway), (code) => code);
    done.abort();
    const counts = Object.entries(codes).map(([code, all = []]) => `${all.length} ${code}`);
    console.log(`${name}: ${await report()}; ${counts.join(', ')}; other tenant: ${await other}`);
  }
} finally {
  await gateway.close();
}
