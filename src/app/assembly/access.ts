import type { AccessDeps } from '../../security/access/access-deps.ts';
import {
  createRuleAdministration,
  type RuleAdministration,
} from '../../security/access/administration.ts';
import { protectFeed } from '../../security/access/feed/protected-feed.ts';
import { LookupReader } from '../../security/access/lookups/lookup-reader.ts';
import { protectStore } from '../../security/access/store/protected-store.ts';
import type { Feed } from '../../data/feed/change-event.ts';
import { SessionManager } from '../../data/service/sessions/session-manager.ts';
import type { Store } from '../../data/service/store.ts';
import type { AssembledStore } from './store.ts';

export interface AssembledAccess {
  readonly store: Store;
  readonly rules: RuleAdministration;
  protectFeed(feed: Feed): Feed;
}

/** Puts the policy layer in front of `store`, which is the assembled store with its quotas and signed write IDs. */
export function assembleAccess(options: {
  readonly assembled: AssembledStore;
  readonly store: Store;
  /** Serves the reads that the rules need, without the tenant's quotas. Default: the assembled store. */
  readonly unlimitedStore?: AccessDeps['unlimitedStore'];
  readonly openWorkspace?: AccessDeps['openWorkspace'];
  readonly explainsDenials?: boolean;
}): AssembledAccess {
  const { assembled, store, explainsDenials = false } = options;
  const { deps: coordinator, cluster, directory, signer, timeouts } = assembled;
  const sessions = new SessionManager({ coordinator, cluster, directory, signer });
  const { unlimitedStore = assembled.store } = options;
  const getMany: Store['getMany'] = (...request) => unlimitedStore.getMany(...request);
  const deps: AccessDeps = {
    ...{ store, directory, signer, coordinator, timeouts, explainsDenials },
    unlimitedStore,
    openWorkspace: options.openWorkspace,
    async isSpread(tenant, name) {
      const keyspace = await directory.find(tenant, name);
      return !!keyspace && cluster.placeScan(keyspace).targets.length > keyspace.replicationFactor;
    },
    transactionRecords: assembled.intents.records,
    lookupReader: new LookupReader({ ...assembled.store, getMany }, coordinator.clock, (keyspace) =>
      sessions.quorums.hasLocalCopies(keyspace),
    ),
    sessions,
  };
  return {
    store: protectStore(deps),
    rules: createRuleAdministration(deps),
    protectFeed: (feed) => protectFeed(deps, feed),
  };
}
