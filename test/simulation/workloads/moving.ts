import { leftovers } from '../final-state.ts';
import type { Scenario } from '../scenario.ts';
import { single } from './single.ts';

interface MovingOptions {
  /** Replicas that hold data at first, and so many others that may take part later. */
  readonly founders?: number;
  readonly others?: number;
  readonly slowness?: number;
}

/**
 * The same workload and checker while replicas come and go, and data moves. Its clients are slower, and so are the faults: a move takes
 * several steps of about a second each, and must get somewhere.
 */
export function moving(
  scenario: Scenario,
  { founders = 3, others = 2, slowness = 10 }: MovingOptions = {},
): Scenario {
  const { name, promise, setting, faults } = scenario;
  return {
    ...scenario,
    name: `${name}-moving`,
    promise: `${promise}, while replicas come and go`,
    setting: {
      ...setting,
      replicas: founders + others,
      founders,
      open: { share: 0.1, maxMs: 800 },
      requestMs: 1_500,
      slowness,
      // What the product does every so often is slower, too.
      antiEntropyEveryMs: 3 * (setting?.antiEntropyEveryMs ?? 0),
      retireEveryMs: 8 * (setting?.retireEveryMs ?? 0),
    },
    // What is rescued from a disk that is wiped would be brought to replicas that have lost the key meanwhile.
    ...(faults && { faults: { ...faults, wipe: 0, everyMs: 2_500 } }),
    movesEveryMs: 600,
    check(world) {
      const { operator } = world.options.defects;
      // A replica that was given up is not emptied either.
      const left = operator
        ? []
        : world.keyspaces.flatMap((one) =>
            leftovers(world, one, one.tenant === 't' && scenario.leavesStrays),
          );
      return [...scenario.check(world), ...left];
    },
  };
}

/**
 * Each key on one replica, which is another one every few seconds. A gateway that does not reach the old one mints at the next, before
 * that has been brought anything: it may have held the key before.
 */
export const singleMoving: Scenario = {
  ...withSlowCopies(moving(single, { founders: 1, others: 1, slowness: 8 })),
  faults: { oneWay: 9, gatewayCrash: 1, everyMs: 900, lastMs: 1_500 },
};

function withSlowCopies(scenario: Scenario): Scenario {
  return { ...scenario, setting: { ...scenario.setting, adoptMs: 1_000 } };
}
