import type { Scenario } from '../../scenario.ts';
import type { Script } from '../../scripts/stage.ts';
import type { World } from '../../world/world.ts';
import { geographyOf } from '../regions/geography.ts';
import { Site } from './site.ts';

const sites = new WeakMap<World, Site>();

/** Users watch queries through the real client, while they and a server write. */
export const livePages: Scenario = {
  name: 'live-pages',
  guarantee: "once settled, a USER's live query equals the same query sent fresh",
  checker:
    'pages equal fresh queries, or are reported as not live; counts are exact; no message has a hidden ID or title',
  setting: {
    gateways: 2,
    weather: { loss: 0.005, tail: 0.1, nearMs: 10, farMs: 200, duplicate: 0.02 },
    requestMs: 1_200,
    retireEveryMs: 2_000,
    feed: () => ({ settings: { pollMs: 500, bookmarkMs: 30_000, skewMs: 60_000 } }),
  },
  vary: (seed) => ({
    ...(seed % 5 === 0 && geographyOf({ eu: 3, us: 2 })),
    ...(seed % 10 === 1 && { replicas: 12 }),
    withoutHints: seed % 3 === 0,
  }),
  withoutAntiEntropy: true,
  setup: (world) => sites.set(world, new Site(world)).get(world)!.setup(),
  clients: (world) => sites.get(world)!.run(),
  check: (world) => sites.get(world)!.violations,
};

export const livePagesMoving: Scenario = {
  ...livePages,
  name: 'live-pages-moving',
  guarantee: `${livePages.guarantee}, while its records move`,
  setting: { ...livePages.setting, replicas: 6, initialMembers: 5, moverLeaseMs: 2_500 },
  vary: undefined,
};

export const obstructIdlePages: Script = ({ world }) => sites.get(world)!.runIdle();
