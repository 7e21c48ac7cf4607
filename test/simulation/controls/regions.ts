import type { AssembledStore } from '../../../src/app/assembly/store.ts';
import type { RegionQuorums } from '../../../src/replication/coordinator/region-quorum.ts';
import { signSession, verifySession } from '../../../src/data/service/sessions/session-token.ts';
import type { Store } from '../../../src/data/service/store.ts';
import {
  globalWriteOnOneReplica,
  localWriteOnOneReplica,
  sessionChangesRegion,
} from '../scripts/regions.ts';
import type { Control } from './controls.ts';
import type { Defects } from './defects.ts';
import { withOverrides } from './stores.ts';

/** Changes the regional quorums of every key that a gateway places. */
function withQuorums(change: (quorums: RegionQuorums) => Partial<RegionQuorums>): () => Defects {
  return () => ({
    store({ store, cluster }) {
      const placeKey = cluster.placeKey.bind(cluster);
      cluster.placeKey = (...args) => {
        const key = placeKey(...args);
        return key.regions ? { ...key, regions: { ...key.regions, ...change(key.regions) } } : key;
      };
      return store;
    },
  });
}

/** Takes the unlisted part of a session to be on a majority of the gateway's own region, wherever it was read. */
function forgettingRegions({ store, signer, cluster }: AssembledStore): Store {
  const moved = (tenant: string, session: string | undefined): string => {
    const token = verifySession(signer, tenant, session);
    return signSession(
      signer,
      tenant,
      token.isPartial ? { ...token, heldIn: cluster.region } : token,
    );
  };
  return withOverrides(store, {
    get: (caller, args, options) =>
      store.get(caller, args, { ...options, session: moved(caller.tenant, options.session) }),
    getMany: (caller, args, options) =>
      store.getMany(caller, args, { ...options, session: moved(caller.tenant, options.session) }),
  });
}

export const regionControls: readonly Control[] = [
  {
    name: 'a local quorum counts a far replica',
    scenario: 'regions',
    script: localWriteOnOneReplica,
    violation: /^LOCAL_QUORUM: /,
    defects: withQuorums(({ local, each, home }) => {
      const far = each.flatMap(({ region, replicas }) => (region === home ? [] : replicas));
      return {
        local: local?.map((group) => ({ ...group, replicas: [...group.replicas, ...far] })),
      };
    }),
  },
  {
    name: 'EACH_QUORUM accepts a plain majority',
    scenario: 'regions',
    script: globalWriteOnOneReplica,
    violation: /^(LOCAL|EACH)_QUORUM: /,
    defects: withQuorums(() => ({ each: [] })),
  },
  {
    name: 'a session forgets its region',
    scenario: 'regions',
    script: sessionChangesRegion,
    violation: /^SESSION: /,
    defects: () => ({ store: forgettingRegions }),
  },
];
