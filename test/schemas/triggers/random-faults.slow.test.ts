/** Records loop, expire and are deleted, while replicas and gateways die, clocks differ, and the model is renamed. */
import { expect, test } from '@jest/globals';
import { doNothing, posts, withTriggers } from './support.ts';

/** A handler that keeps a copy of the records' titles. It sometimes fails, and notes every broken promise. */
class Observer {
  titles = new Map();
  overlaps = [];
  sharedKeys = [];
  #running = new Map();
  #stateByKey = new Map();

  handlerOf(model, isLww) {
    return async ({ id, record }, { signal, models, idempotencyKey }, site) => {
      const { random, world } = site;
      const own = { signal, process: world.gateways[site.calls.at(-1).gateway].process };
      this.#checkOverlap(id, own, world);
      this.#checkKey(idempotencyKey, JSON.stringify([id, record?.title, record?.count]));
      const isLoop = record?.title.startsWith('loop');
      try {
        await site.settle(random.next() * (isLoop ? 20 : 300));
        if (random.next() < (isLoop ? 0.03 : 0.2)) throw new Error('not now');
        if (signal.aborted) return;
        if (isLoop) {
          const { title, count, _meta: meta } = record;
          const options = isLww ? {} : { context: meta.context };
          await models[model].update(id, { title, count: count + 1 }, options);
        }
        if (record) this.titles.set(id, record.title);
        else this.titles.delete(id);
      } finally {
        if (this.#running.get(id) === own) this.#running.delete(id);
      }
    };
  }

  #checkOverlap(id, own, { gateways }) {
    const other = this.#running.get(id);
    const isAlive = gateways.some(({ process }) => process === other?.process);
    if (isAlive && !other.signal.aborted) this.overlaps.push(id);
    this.#running.set(id, own);
  }

  #checkKey(key, state) {
    const earlier = this.#stateByKey.get(key) ?? state;
    if (earlier !== state) this.sharedKeys.push([earlier, state]);
    this.#stateByKey.set(key, state);
  }
}

function below({ random }, count) {
  return Math.floor(random.next() * count);
}

function faultsOf(site, { sdl, handlerOf }) {
  const { servers, gateways } = site.world;
  const renamed = sdl.replace('Post @model', 'Article @renamed(from: "Post") @model');
  const recover = () => servers.forEach((server) => server.recover());
  let [name, isRenamed] = ['Post', false];
  return [
    () => servers[below(site, 3)].crash(),
    recover,
    recover,
    () => site.trimLogs(),
    () => site.kill(below(site, 2)),
    () => (gateways[below(site, 2)].process.skewMs = below(site, 900) - 450),
    async () => (isRenamed ||= await site.at().push(renamed).then(Boolean, doNothing)),
    () => {
      if (isRenamed && below(site, 2)) name = 'Article';
      return site.deploy({ [name]: handlerOf(name) });
    },
    () => site.settle(10_000),
  ];
}

function writeAtRandom(site, key, { turn, mayLoop, isLww }) {
  const isStrict = !isLww && below(site, 3) === 0;
  const options = isStrict ? { level: 'LINEARIZABLE' } : below(site, 4) ? {} : { level: 'ONE' };
  const [kind, gateway] = [below(site, 8), below(site, 2)];
  if (kind < 2) return site.delete('Post', key, options, gateway).catch(doNothing);
  const value = JSON.stringify({ title: `${kind < 4 && mayLoop ? 'loop' : 'title'} ${turn}` });
  const expiry = kind === 4 ? { ttlSeconds: 1 + below(site, 8) } : {};
  const request = { keyspace: 'Post', key, value, overwrite: true, ...expiry };
  return site.at(gateway).store.put({ tenant: 't' }, request, options).catch(doNothing);
}

async function titlesOf(site) {
  const records = Object.entries(await site.records('Post'));
  return new Map(records.map(([key, { title }]) => [key, title]));
}

async function endLoops(site, isLww) {
  for (let turn = 100; turn < 103; turn += 1) {
    for (const [key, title] of await titlesOf(site))
      if (title.startsWith('loop')) await writeAtRandom(site, key, { turn, isLww });
    await site.settle(10_000);
  }
}

/** With seed 212, the record of a stopped loop expires. */
const seeds = [1, 2, 3, 4, 5, 6, 7, 8, 212];

test.each(seeds)(
  'the last call for each record has its final state, with seed %i',
  (seed) => {
    const isLww = seed % 2 === 0;
    const sdl = posts(isLww ? '@model(conflicts: LAST_WRITE_WINS)' : '@model');
    const observer = new Observer();
    const handlerOf = (name) => observer.handlerOf(name, isLww);
    const body = async (site) => {
      site.random = site.world.randomFor('test');
      const faults = faultsOf(site, { sdl, handlerOf });
      site.world.startFaults();
      for (let turn = 0; turn < 80; turn += 1) {
        await writeAtRandom(site, `post${below(site, 10)}`, { turn, mayLoop: true, isLww });
        if (below(site, 5) === 0) await faults[below(site, faults.length)]();
        await site.settle(below(site, 900));
      }
      site.world.stopFaults();
      await site.settle(40_000);
      await endLoops(site, isLww);
      await site.settle(100_000);
      if ((await site.jobs()).length > 0) await site.settle(320_000);
      // A copy, because the read may repair a record and so cause a call.
      expect(new Map(observer.titles)).toEqual(await titlesOf(site));
      expect([await site.jobs(), observer.overlaps, observer.sharedKeys]).toEqual([[], [], []]);
    };
    const options = { seed, sdl, retireEveryMs: 1_500, skewMaxMs: 450 };
    return withTriggers({ Post: handlerOf('Post') }, body, options);
  },
  90_000,
);
