import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { ConfigInput } from '../../src/base/config/config.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { Quorate } from '../support/quorate.ts';
import { eventually } from '../support/store.ts';

const quorate = new Quorate();
let cluster: TestCluster;
beforeAll(async () => {
  cluster = await startTestCluster();
}, 60_000);
afterAll(async () => {
  await quorate.close();
  await cluster.stop();
});

function configure(name: string, urlOf: (id: string) => string): string {
  const input: ConfigInput = {
    replicas: cluster.replicas.map(({ id }) => ({ id, url: urlOf(id) })),
    signingKeys: ['k'.repeat(32)],
    listen: { port: 0, host: '127.0.0.1' },
  };
  return quorate.configure(name, input);
}

/** Returns the log lines about one replica's status, with their reasons. */
function linesOf(output: string, replica: string): readonly string[] {
  const lines = output.split('\n').filter((line) => line.startsWith('{'));
  return lines
    .map((line) => JSON.parse(line) as { replica?: string; reason?: string; msg: string })
    .filter((line) => line.replica === replica && line.msg.startsWith('replica '))
    .map(({ msg, reason }) => `${msg}: ${reason ?? ''}`);
}

test('logs one line with the reason for each outage and recovery', async () => {
  const file = configure('well.json', (id) => cluster.url(id));
  await (await quorate.serve(file)).close(); // The first start needs every replica.
  // Killed while no gateway runs, the replica can only refuse connections.
  await cluster.kill('replica-2');
  const gateway = await quorate.serve(file);
  const { program } = gateway;
  const expected: unknown[] = [];
  const logs = async (line: unknown): Promise<void> => {
    expected.push(line);
    await eventually(
      async () => expect(linesOf(program.output(), 'replica-2')).toEqual(expected),
      40_000,
    );
  };
  await logs(expect.stringMatching(/^replica is unreachable: .*ECONNREFUSED/));
  await cluster.restart('replica-2');
  await logs('replica is reachable again: ');
  await cluster.freeze('replica-2');
  await logs(expect.stringMatching(/^replica is unreachable: .+/));
  await cluster.thaw('replica-2');
  await logs('replica is reachable again: ');
  // This kill may interrupt a statement, so the reason depends on what the gateway was doing.
  await cluster.kill('replica-2');
  await logs(expect.stringMatching(/^replica is unreachable: .*(ECONNREFUSED|ECONNRESET|57P01)/));
  await cluster.restart('replica-2');
  await logs('replica is reachable again: ');
  expect(linesOf(program.output(), 'replica-1')).toEqual([]);
  await gateway.close();
}, 120_000);

test('startup lists each unreachable replica with its reason', async () => {
  await cluster.kill('replica-1');
  const wrong = (id: string): string => {
    const url = new URL(cluster.url(id));
    if (id === 'replica-2') url.password = 'wrong-secret';
    if (id === 'replica-3') url.pathname = '/nowhere';
    return url.href;
  };
  const gateway = await quorate.serve(configure('wrong.json', wrong));
  const reasons = [
    ['replica-1', /ECONNREFUSED/],
    ['replica-2', /password authentication failed/],
    ['replica-3', /database "nowhere" does not exist/],
  ] as const;
  await gateway.program.waitForOutput(/0 of 3 replicas available/);
  for (const [replica, reason] of reasons) {
    await gateway.program.waitForOutput(new RegExp(`"replica":"${replica}".*is unreachable`));
    expect(linesOf(gateway.program.output(), replica)).toEqual([expect.stringMatching(reason)]);
    await gateway.program.waitForOutput(new RegExp(`^  ${replica}: .*${reason.source}`, 'm'));
  }
  expect(gateway.program.output()).not.toContain('wrong-secret');
  await gateway.close();
}, 120_000);
