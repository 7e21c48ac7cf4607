import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { ConfigInput } from '../../src/config/config.ts';
import { startTestCluster, type TestCluster } from '../support/cluster.ts';
import { Quorate } from '../support/quorate.ts';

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

/** What was logged of one replica's comings and goings, and why. */
function linesOf(output: string, replica: string): readonly string[] {
  const lines = output.split('\n').filter((line) => line.startsWith('{'));
  return lines
    .map((line) => JSON.parse(line) as { replica?: string; reason?: string; msg: string })
    .filter((line) => line.replica === replica && line.msg.startsWith('the replica '))
    .map(({ msg, reason }) => `${msg}: ${reason ?? ''}`);
}

/**
 * A gateway that has seen a replica freeze, thaw and die. A kill that meets a statement under way is no refusal: the
 * session says that its server is gone (57P01). Then it is done again.
 */
async function afterFreezeAndKill(attempts = 4) {
  const gateway = await quorate.serve(configure('well.json', (id) => cluster.url(id)));
  const { program } = gateway;
  expect(linesOf(program.output(), 'replica-2')).toEqual([]);
  await cluster.freeze('replica-2');
  await program.says(/"replica":"replica-2".*does not answer/);
  await cluster.thaw('replica-2');
  await program.says(/"replica":"replica-2".*answers again/);
  await sleep(1_000); // what has waited for it is worked off
  await cluster.kill('replica-2');
  await program.says(/answers again[^]*"replica":"replica-2".*does not answer/);
  if (attempts === 1 || !linesOf(program.output(), 'replica-2').join().includes('57P01'))
    return gateway;
  await gateway.close();
  await cluster.restart('replica-2');
  return afterFreezeAndKill(attempts - 1);
}

test('one line says when a replica freezes, refuses and is back, and why', async () => {
  const gateway = await afterFreezeAndKill();
  const { program } = gateway;
  await program.says(/"replica":"replica-2".*ECONNREFUSED.*does not answer/);
  await cluster.restart('replica-2');
  await program.says(/ECONNREFUSED[^]*"replica":"replica-2".*answers again/);
  expect(linesOf(program.output(), 'replica-2')).toEqual([
    expect.stringMatching(/^the replica does not answer: .+/),
    'the replica answers again: ',
    'the replica does not answer: connection failed (ECONNREFUSED)',
    'the replica answers again: ',
  ]);
  expect(linesOf(program.output(), 'replica-1')).toEqual([]);
  await gateway.close();
}, 120_000);

test('a start over databases that do not answer names each, with its reason', async () => {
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
  await gateway.program.says(/None of the 3 replicas answers/);
  for (const [replica, reason] of reasons) {
    await gateway.program.says(new RegExp(`"replica":"${replica}".*does not answer`));
    expect(linesOf(gateway.program.output(), replica)).toEqual([expect.stringMatching(reason)]);
    await gateway.program.says(new RegExp(`^  ${replica}: .*${reason.source}`, 'm'));
  }
  expect(gateway.program.output()).not.toContain('wrong-secret');
  await gateway.close();
}, 120_000);
