import type { Keyspace } from '../../../src/data/metadata/keyspaces/keyspace.ts';
import { StoreError } from '../../../src/base/errors.ts';
import { rangesOfSplitKeys, type KeyRange } from '../../../src/replication/placement/key-range.ts';
import { RING_SIZE } from '../../../src/replication/placement/token.ts';
import type { Random } from '../../../src/base/runtime/random.ts';
import {
  mergeAt,
  moveTo,
  rangesIn,
  splitAt,
  withRanges,
} from '../../../src/data/topology/range-edits.ts';
import { cancelChange, setPaused, type TopologyRecord } from '../../../src/data/topology/record.ts';
import type { World } from './world.ts';

const deafMs = 6_000;
/** Split points at and between the keys of most scenarios. */
const cutKeys = ['k05', 'k1', 'k10', 'k10x', 'k18', 'k2', 'k3', 'own2', 'z'];

/**
 * Simulates an operator who splits, merges and moves ranges, changes partitioners, and pauses or cancels moves. Requests
 * go to any gateway, which may crash or have a stale topology.
 */
export class Cuts {
  readonly #world: World;
  readonly #random: Random;
  readonly #keysOf: (keyspace: Keyspace) => readonly string[];
  #stopped = false;

  /** `keysOf` returns the keys at which a keyspace may be split. */
  constructor(world: World, keysOf: (keyspace: Keyspace) => readonly string[] = () => cutKeys) {
    this.#world = world;
    this.#keysOf = keysOf;
    this.#random = world.randomFor('cuts');
  }

  async run(everyMs: number): Promise<void> {
    for (const isOver = (): boolean => this.#stopped; !isOver();) {
      await this.#world.sleep(this.#random.next() * 2 * everyMs);
      if (isOver()) return;
      const { gateways, network, schedule } = this.#world;
      const gateway = this.#pick(gateways);
      if (this.#random.next() < 0.15) {
        this.#world.note(`${gateway.name} hears of no new topology`);
        network.block(gateway.name, 'current');
        schedule.after(2_000 + this.#random.next() * deafMs, () =>
          network.unblock(gateway.name, 'current'),
        );
      }
      const manager = gateway.assembled.topology?.manager;
      const modify = this.#randomChange();
      const isLeftAlone = manager?.current?.change && this.#random.next() < 0.85;
      if (!manager || isLeftAlone) continue;
      this.#world.note(`ranges are to be changed at ${gateway.name}`);
      manager.change(modify).catch((error: unknown) => {
        if (!(error instanceof StoreError)) this.#world.problems.push(String(error));
      });
    }
  }

  stop(): void {
    this.#stopped = true;
  }

  /** Draws all random values up front, because a round may call the result several times. */
  #randomChange(): (found: TopologyRecord) => TopologyRecord | undefined {
    const keyspace = this.#pick(this.#world.keyspaces.filter(({ tenant }) => tenant !== '$system'));
    const [roll, index] = [this.#random.next(), this.#random.next()];
    const key = this.#pick(this.#keysOf(keyspace)) ?? 'm';
    const point = Math.floor(this.#random.next() * RING_SIZE);
    const { operator = (record) => record } = this.#world.options.defects;
    return (found) => {
      if (found.change?.isPaused) return setPaused(found, false);
      if (found.change) return roll < 0.6 ? cancelChange(found) : setPaused(found, true);
      const next = recut(rangesIn(found, keyspace), { dice: roll, nth: index, key, point });
      if (next?.length === 0 && keyspace.model?.partitionBy) return undefined;
      const record = next && withRanges(found, keyspace, next);
      return record && operator(record);
    };
  }

  #pick<T>(of: readonly T[]): T {
    return of[Math.floor(this.#random.next() * of.length)]!;
  }
}

/** Splits, merges or moves a range, or changes the partitioner. Returns undefined if the random choice is invalid. */
function recut(
  ranges: readonly KeyRange[],
  { dice: roll, nth: index, key, point }: { dice: number; nth: number; key: string; point: number },
): readonly KeyRange[] | undefined {
  if (ranges.length === 0) return rangesOfSplitKeys(roll < 0.5 ? [] : [key], String(point));
  if (roll > 0.88) return [];
  // Of many ranges, few hold a key of the scenario.
  const { from } =
    index < 0.5
      ? ranges.findLast((range) => range.from <= key)!
      : ranges[Math.floor((2 * index - 1) * ranges.length)]!;
  if (roll < 0.3)
    return ranges.some((range) => range.from === key) ? undefined : splitAt(ranges, key);
  if (roll < 0.5) return from === '' ? undefined : mergeAt(ranges, from);
  return moveTo(ranges, from, point);
}

/** Makes all keyspaces created from now on use the RANGE partitioner. */
export function cutAll(world: World): void {
  const create = world.createKeyspace.bind(world);
  world.createKeyspace = (tenant, name, settings): Promise<Keyspace> =>
    create(tenant, name, { splitKeys: ['k1x'], ...settings, partitioner: 'RANGE' });
}
