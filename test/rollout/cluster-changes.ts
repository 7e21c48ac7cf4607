import assert from 'node:assert/strict';
import { eventually } from '../support/store.ts';
import { asOperator } from './api.ts';
import { checkRefusal } from './checks.ts';
import type { Database, Gateway } from './deployment.ts';

const moveMs = 240_000;

/** Plans and commits the addition of a replica that the gateways' configurations already name. */
export async function addReplica(gateway: Gateway, id: string): Promise<void> {
  const plan = await eventually(() =>
    asOperator(gateway, `{ topologyPlan(add: ["${id}"]) { id } }`),
  );
  await asOperator(gateway, `mutation { commitTopology(plan: "${plan.id}") { stage } }`);
  await waitForMove(gateway);
  const { replicas } = await asOperator(gateway, '{ cluster { replicas { id ownedPartitions } } }');
  assert.ok(replicas.find((replica) => replica.id === id)?.ownedPartitions > 0);
}

function waitForMove(gateway: Gateway): Promise<void> {
  const query = '{ topologyChange { stage blockedReason } }';
  return eventually(async () => assert.equal(await asOperator(gateway, query), null), moveMs);
}

/** Returns a configuration that asks for two newer features: regions, and a keyspace with `strictContext`. */
export function newerSettings(replicas: readonly Database[]): object {
  return {
    region: 'eu',
    replicas: replicas.map((replica) => ({ ...replica, region: 'eu' })),
    keyspaces: [{ tenant: 'operators', name: 'configured', strictContext: true }],
  };
}

/** A gateway with `newerSettings` must log both refusals, and must not report that it is ready. */
export async function checkSettingsRefused(gateway: Gateway): Promise<readonly string[]> {
  const violations: string[] = [];
  for (const pattern of [/Cannot store the regions.*/, /Cannot enable strictContext.*/]) {
    const [line] = await gateway.program.waitForOutput(pattern, 120_000);
    violations.push(...checkRefusal(line));
  }
  return (await gateway.isReady()) ? [...violations, 'The gateway is ready.'] : violations;
}

export async function expectSettingsApplied(gateway: Gateway): Promise<undefined> {
  const configured = await asOperator(
    gateway,
    '{ keyspace(name: "configured") { strictContext } }',
  );
  assert.deepEqual(configured, { strictContext: true });
  const input = '{ name: "regional", regions: [{ region: "eu", copies: 3 }] }';
  await eventually(
    () => asOperator(gateway, `mutation { createKeyspace(input: ${input}) { name } }`),
    moveMs,
  );
  await waitForMove(gateway);
  const { receipt } = await asOperator(
    gateway,
    'mutation { put(keyspace: "regional", key: "a", value: 1, consistency: LOCAL_QUORUM) { receipt { region } } }',
  );
  assert.equal(receipt.region, 'eu');
}
