import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { send } from '../support/edge.ts';
import { startRealEdge } from '../support/real-edge.ts';

let plain;
beforeAll(async () => void (plain = await startRealEdge({}, { shared: true })), 120_000);
afterAll(() => plain?.close());

const fields = '{ replicationFactor regions { region copies } targetRegions { region copies } }';
const eu = { region: 'eu', copies: 2 };
const us = { region: 'us', copies: 1 };

test('a running cluster gains regions, and its keyspaces follow', async () => {
  const replicas = plain.cluster.replicas.map(({ id, url }, nth) => ({
    id,
    url,
    region: nth < 2 ? 'eu' : 'us',
  }));
  const edge = await plain.another({ replicas, region: 'us' });
  const query = async (text) => {
    const { data, errors } = await send(edge, text);
    expect(errors).toBeUndefined();
    return data;
  };
  await query('mutation { put(keyspace: "demo", key: "ann", value: 1) { writeId } }');
  // The regions are stored by one change, which ends in epoch 5.
  while ((await query('{ cluster { epoch } }')).cluster.epoch < 5) await sleep(100);

  await query(
    'mutation { pushSchema(sdl: "type Task @model { id: ID! title: String }") { version } }',
  );
  const regional = { replicationFactor: 3, regions: [eu, us], targetRegions: null };
  expect(await query(`{ keyspace(name: "Task") ${fields} }`)).toEqual({ keyspace: regional });

  const input = '{ regions: [{ region: "us", copies: 1 }, { region: "eu", copies: 2 }] }';
  expect(
    await query(`mutation { updateKeyspace(name: "demo", input: ${input}) ${fields} }`),
  ).toEqual({
    updateKeyspace: { replicationFactor: 3, regions: [], targetRegions: [eu, us] },
  });
  const demo = async () => (await query(`{ keyspace(name: "demo") ${fields} }`)).keyspace;
  while ((await demo()).targetRegions) await sleep(100);
  expect(await demo()).toEqual(regional);
  const read =
    '{ get(keyspace: "demo", key: "ann", consistency: LOCAL_QUORUM) { entry { current { value } } receipt { required } } }';
  expect((await query(read)).get).toEqual({
    entry: { current: { value: 1 } },
    receipt: { required: 1 },
  });
}, 120_000);
