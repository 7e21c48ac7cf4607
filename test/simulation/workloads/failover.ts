import { Client } from '../client.ts';
import { PassingLink } from '../controls/links.ts';
import { defaultSetting, type Scenario } from '../scenario.ts';
import type { World } from '../world/world.ts';
import { edit, merging } from './merging.ts';
import { retried } from './retried.ts';

/** After every fourth mint, the replica's responses to this gateway's writes are held for a while. */
function stallingAfterMints(link, { world }) {
  let mints = 0;
  let stall;
  class StallingLink extends PassingLink {
    override async swap(ref, request, options) {
      const result = await super.swap(ref, request, options);
      if (request.mintedBy && result.status === 'swapped' && (mints += 1) % 4 === 0)
        stall = world.sleep(600);
      await stall;
      return result;
    }
    override prepare(ref, ballot, options) {
      return super.prepare(ref, ballot, options).finally(() => stall);
    }
  }
  return new StallingLink(link);
}

/** Replicas fall silent often, and requests have the time to leave them. */
const conditions = {
  faults: { strand: 2, freeze: 1, oneWay: 1, everyMs: 1_000, lastMs: 600 },
  setting: {
    requestMs: 1_500,
    mintMs: 60,
    link: stallingAfterMints,
    weather: { ...defaultSetting.weather, loss: 0.02, tail: 0.05, nearMs: 8, farMs: 40 },
  },
};

export const failover: Scenario = {
  ...retried,
  ...conditions,
  name: 'failover',
  guarantee: 'a write that leaves a frozen replica is one write',
  clients: (world) => Promise.all(Array.from({ length: 4 }, () => importRows(world))),
};

export const failoverMerging: Scenario = {
  ...merging,
  ...conditions,
  name: 'failover-merging',
  guarantee: 'an edit that leaves a frozen replica is one edit',
  clients: (world) => Promise.all(Array.from({ length: 4 }, () => edit(world, { hasKeys: true }))),
};

/** Like an import, it reads each key before it writes it in a batch, and often finds it absent. */
async function importRows(world: World): Promise<void> {
  const levels = { read: 'QUORUM', write: 'QUORUM' } as const;
  const client = new Client(world, {
    keyspace: 'orders',
    ...levels,
    retries: 3,
    usesPutMany: true,
  });
  for (let done = 0; done < 20; done += 1) {
    await client.think(25);
    const key = `k${1 + Math.floor(done / 4)}`;
    await client.read(key);
    await client.write(key, world.newValue());
  }
}
