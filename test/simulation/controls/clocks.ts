import type { Clock } from '../../../src/base/runtime/clock.ts';
import type { Process } from '../world/process.ts';
import type { World } from '../world/world.ts';
import type { Control } from './controls.ts';
import type { Defects } from './defects.ts';

/** Makes every replica report the clock that `pick` returns, so gateways use that clock. */
function trusting(pick: (from: { process: Process; world: World }) => Clock): () => Defects {
  return () => ({
    link(link, from) {
      link.identityStore.readClock = async () => pick(from).nowMs();
      return link;
    },
  });
}

export const clockControls: readonly Control[] = [
  {
    name: 'gateways use their own clocks',
    scenario: 'clocks',
    defects: trusting(({ process }) => process.clock),
  },
  {
    name: "each gateway uses one replica's clock instead of the median",
    scenario: 'clocks',
    defects: trusting(({ process, world: { servers } }) => {
      const nearest = Number(process.name.slice(1)) % servers.length;
      return servers[nearest]!.process.clock;
    }),
  },
];
