import { startCascades } from '../../../src/app/assembly/cascades.ts';
import { simulated } from '../../feed/simulated.ts';
import { connect } from '../../graphql/models/push/support.ts';
import { changeSource } from '../../simulation/world/change-log.ts';
import { Link } from '../../simulation/world/link.ts';

export const caller = { tenant: 't' };

/** Boards with cards, which have notes, and pins that outlive their board. */
export function boards({
  model = '@model',
  onDelete = ', onDelete: CASCADE',
  boardId = 'ID!',
} = {}) {
  return `
    type Board ${model} { id: ID! name: String }
    type Card ${model} @index(name: "byBoard", fields: ["boardId", "title"]) {
      id: ID! boardId: ${boardId} title: String
      board: Board @belongsTo(field: "boardId"${onDelete})
    }
    type Note ${model} @index(name: "byCard", fields: ["cardId"]) {
      id: ID! cardId: ID!
      card: Card @belongsTo(field: "cardId", onDelete: CASCADE)
    }
    type Pin ${model} @index(name: "byBoard", fields: ["boardId"]) {
      id: ID! boardId: ID title: String
      board: Board @belongsTo(field: "boardId", onDelete: SET_NULL)
    }`;
}

/** A simulated cluster whose gateways run cascades. `defect` may replace a gateway's `store` and `source` for them. */
export class Site {
  world;
  defect;
  loops = [];

  constructor(world, defect = {}) {
    this.world = world;
    this.defect = defect;
  }

  /** Shortcuts for one gateway. */
  at(index = 0) {
    const { assembled } = this.world.gateways[index];
    return (assembled.shortcuts ??= connect(assembled));
  }

  start(index) {
    const { world, defect } = this;
    const { process, assembled } = world.gateways[index];
    const sources = world.servers
      .map((server) => changeSource(process, server, new Link(world, process, server)))
      .map((source) => defect.source?.(source) ?? source);
    const store = { ...assembled.store, ...defect.store?.(assembled.store, index) };
    this.loops[index] = startCascades({ ...assembled, store }, { sources: () => sources });
  }

  async kill(index) {
    await this.world.replaceGateway(index);
    this.start(index);
  }

  async killAll() {
    for (const index of this.world.gateways.keys()) await this.kill(index);
  }

  /** Stores records, given by keyspace and key. */
  async fill(records) {
    for (const [keyspace, values] of Object.entries(records)) {
      const items = Object.entries(values).map(([key, value]) => ({
        key,
        value: JSON.stringify(value),
        overwrite: true,
      }));
      for (let from = 0; from < items.length; from += 200) {
        const batch = { keyspace, items: items.slice(from, from + 200) };
        const { results } = await this.at().store.putMany(caller, batch, {});
        for (const { error } of results) if (error) throw new Error(error.message);
      }
    }
  }

  delete(keyspace, key, options = {}, index = 0) {
    return this.at(index).store.delete(caller, { keyspace, key }, options);
  }

  move(keyspace, key, boardId, options = {}, index = 0) {
    const changes = [{ kind: 'set', path: '/boardId', value: JSON.stringify(boardId) }];
    return this.at(index).store.update(caller, { keyspace, key, changes }, options);
  }

  /** Returns a keyspace's records by key. */
  async records(keyspace, level = 'ALL', index = 0) {
    const found = {};
    for (let after; ;) {
      const page = await this.at(index).store.range(
        caller,
        { keyspace, first: 500, after },
        { level },
      );
      for (const { entry } of page.edges) found[entry.key] = JSON.parse(entry.live[0].value);
      if (!page.hasNextPage) return found;
      after = page.endCursor ?? page.edges.at(-1).cursor;
    }
  }

  async keys(...args) {
    return Object.keys(await this.records(...args));
  }

  async jobs(index = 0) {
    const all = await this.at(index).assembled.jobs.report('t');
    return all.filter(({ kind }) => kind === 'CASCADE');
  }

  /** Lets virtual time pass. */
  settle(ms = 3_000) {
    return this.world.sleep(ms);
  }
}

export function withCascades(sdl, body, { defect, ...options } = {}) {
  return simulated(
    async (world) => {
      const site = new Site(world, defect);
      for (const index of world.gateways.keys()) site.start(index);
      await site.at().push(sdl);
      await site.settle();
      await body(site);
    },
    { skewMaxMs: 0, ...options },
  );
}

/** Returns `count` records with the keys `prefix0`, `prefix1` and so on. */
export function many(prefix, count, valueOf) {
  return Object.fromEntries(
    Array.from({ length: count }, (_, at) => [`${prefix}${at}`, valueOf(at)]),
  );
}
