import { leftovers } from '../../final-state.ts';
import type { Scenario } from '../../scenario.ts';
import type { World } from '../../world/world.ts';
import { clientsOf, keysOf, type Space } from './clients.ts';
import { geographyOf } from './geography.ts';
import { Operator } from './operator.ts';
import { regions, setUpKeyspaces, subscribe } from './regions.ts';

interface Script {
  readonly sizes: Readonly<Record<string, number>>;
  readonly initialMembers: number;
  readonly run: (operator: Operator) => Promise<void>;
}

const scripts: readonly Script[] = [
  {
    sizes: { eu: 3, us: 3 },
    initialMembers: 6,
    async run(operator) {
      for (let change = 0; change < 2; change += 1) await operator.setCopies(['eu', 'us'], true);
    },
  },
  {
    sizes: { eu: 3, us: 3 },
    initialMembers: 3,
    run: (operator) => operator.addRegion('us', ['eu']),
  },
  {
    sizes: { eu: 3, us: 1, ap: 2 },
    initialMembers: 6,
    run: (operator) => operator.removeRegion('ap', ['eu', 'us']),
  },
];
/** The runs in which faults kept every change from starting. The operator tries again after they end. */
const postponed = new WeakSet<World>();
const spaces = Object.keys(keysOf) as readonly Space[];
const scriptOf = (seed: number): Script => scripts[seed % scripts.length]!;
const spaceOf = (seed: number): Space => spaces[seed % spaces.length]!;

/** Runs the clients of one keyspace for as long as an operator changes its copies, adds a region or removes one. */
export const regionsMoving: Scenario = {
  ...regions,
  name: 'regions-moving',
  guarantee: `${regions.guarantee}, while regions and their copies change`,
  setting: { ...regions.setting, open: { share: 0.1, maxMs: 400 }, requestMs: 1_200, slowness: 8 },
  vary(seed) {
    const { sizes, initialMembers } = scriptOf(seed);
    return { ...geographyOf(sizes), initialMembers };
  },
  faults: { ...regions.faults!, everyMs: 2_000 },
  repairEveryMs: 600,
  setup: (world) => setUpKeyspaces(world, [spaceOf(world.options.seed)]),
  async clients(world) {
    const { seed } = world.options;
    const operator = new Operator(world, spaceOf(seed));
    subscribe(world);
    const state = { isChanging: true };
    const changes = scriptOf(seed)
      .run(operator)
      .finally(() => (state.isChanging = false));
    await Promise.all([changes, ...clientsOf(world, spaceOf(seed), () => state.isChanging)]);
    if (operator.started === 0) postponed.add(world);
  },
  async afterwards(world) {
    if (postponed.has(world)) {
      const { seed } = world.options;
      const operator = new Operator(world, spaceOf(seed));
      await scriptOf(seed).run(operator);
      if (operator.started === 0) world.problems.push('no change of the regions was accepted');
    }
    await regions.afterwards?.(world);
  },
  check: (world) => [
    ...regions.check(world),
    ...world.keyspaces.flatMap((keyspace) => leftovers(world, keyspace)),
  ],
};
