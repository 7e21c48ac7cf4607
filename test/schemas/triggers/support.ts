import { createHandlers } from '../../../src/api/graphql/extensions/triggers.ts';
import { startTriggers } from '../../../src/app/assembly/triggers.ts';
import { createMetrics } from '../../../src/base/runtime/metrics.ts';
import { TriggerRecords } from '../../../src/data/schemas/triggers/trigger-records.ts';
import { Admission } from '../../../src/security/quotas/admission.ts';
import { changeSource } from '../../simulation/world/change-log.ts';
import { Link } from '../../simulation/world/link.ts';
import { defaultSetting } from '../../simulation/scenario.ts';
import { World } from '../../simulation/world/world.ts';
import { Site } from '../cascades/support.ts';

export { many } from '../cascades/support.ts';

export const minuteMs = 60_000;
/** A trigger's `sinceMs` trails the clock by ten minutes, and by up to four more that depend on the times of its saves. */
export const maxLagMs = 15 * minuteMs;

export function posts(model = '@model') {
  return `
    type Post ${model} { id: ID! title: String count: Int }
    type Copy ${model} { id: ID! title: String count: Int }`;
}

/** A simulated cluster whose gateways run `triggers`. A test may replace those before it starts a gateway. */
class TriggerSite extends Site {
  triggers;
  /** Every call of a handler, in order. */
  calls = [];
  /** The keyspace of each record that was read for a call. */
  reads = [];
  metrics = [];

  start(index) {
    const { world } = this;
    const { process, assembled } = world.gateways[index];
    const sources = world.servers.map((server) =>
      changeSource(process, server, new Link(world, process, server)),
    );
    const deps = { ...assembled.deps, metrics: (this.metrics[index] = createMetrics()) };
    const admission = new Admission({ clock: deps.clock, quotaOf: () => ({}) });
    const { schemas, audit } = this.at(index);
    const services = { ...deps, store: assembled.store, schemas, audit, admission };
    const recorded = Object.entries(this.triggers).map(([model, handler]) => [
      model,
      (change, context) => {
        const { idempotencyKey, attempt } = context;
        this.calls.push({ model, ...change, idempotencyKey, attempt, gateway: index });
        return handler(change, context, this);
      },
    ]);
    const getEach = (who, request, ...rest) => {
      this.reads.push(...request.keys.map(() => request.keyspace));
      return assembled.store.getEach(who, request, ...rest);
    };
    this.loops[index] = startTriggers(
      { ...assembled, deps, store: { ...assembled.store, getEach } },
      createHandlers(services, Object.fromEntries(recorded)),
      { sources: () => sources },
    );
  }

  /** Restarts every gateway with other code. */
  async deploy(triggers) {
    await Promise.all(this.loops.map((loop) => loop?.stop()));
    this.triggers = triggers;
    await this.killAll();
  }

  put(key, title, options = {}) {
    const request = { keyspace: 'Post', key, value: JSON.stringify({ title }), overwrite: true };
    return this.at().store.put({ tenant: 't' }, { ...request, ...options }, {});
  }

  /** Wraps each gateway's reads of the records that need a call. */
  aroundReads(around) {
    for (const { assembled } of this.world.gateways) {
      const { getEach } = assembled.store;
      assembled.store.getEach = (...args) => around(() => getEach(...args));
    }
  }

  /** Returns each call as `id=title`, or as `id=null` without a record. */
  seen() {
    return this.calls.map(({ id, record }) => `${id}=${record && record.title}`);
  }

  stored() {
    const { deps, cluster } = this.at().assembled;
    return new TriggerRecords(deps, cluster);
  }

  /** Removes every row from the change logs. */
  trimLogs() {
    for (const { log } of this.world.servers) log.trim(Infinity);
  }

  /** Purges the keyspace's tombstones that are no longer needed. */
  async reap(keyspace) {
    const { repair } = this.at().assembled;
    return repair.reaper.reap((await repair.keyspaces()).find(({ name }) => name === keyspace));
  }

  async jobs(index = 0) {
    const all = await this.at(index).assembled.jobs.report('t');
    return all.filter(({ kind }) => kind === 'TRIGGER');
  }

  /** Returns the lines of the gateways' trigger metrics that are not zero. */
  async series() {
    const texts = await Promise.all(this.metrics.map(({ registry }) => registry.metrics()));
    return (texts.join('\n').match(/^quorate_trigger.* [1-9]\d*$/gm) ?? []).toSorted();
  }
}

/** Runs the body under virtual time. Each handler gets the site as a third argument. */
export async function withTriggers(triggers, body, { sdl = posts(), ...options } = {}) {
  const world = new World({
    ...defaultSetting,
    ...{ gateways: 2, seed: 1, operationsMax: Infinity, trace: 'none', defects: {}, skewMaxMs: 0 },
    ...options,
  });
  const site = Object.assign(new TriggerSite(world), { triggers });
  const run = async () => {
    await world.begin();
    for (const index of world.gateways.keys()) site.start(index);
    await site.at().push(sdl);
    await site.settle();
    await body(site);
  };
  await world.schedule.run(run(), 60 * minuteMs);
}

export function doNothing() {}

export function hang() {
  return new Promise(doNothing);
}
