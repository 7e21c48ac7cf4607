import type { Feed } from '../../../data/feed/change-event.ts';
import type { FilteredArguments } from '../../../data/feed/filter-contract.ts';
import type { AccessDeps } from '../access-deps.ts';
import { notForUsers } from '../store/user-store.ts';
import { withFittedTokens } from './fitted-tokens.ts';
import { ViewSubscription } from './view-subscription.ts';
import { ViewWatch } from './view-watch.ts';

/** Wraps a feed so that access rules apply to the USER role. For all roles, it applies filters and fits tokens. */
export function protectFeed(accessDeps: AccessDeps, feed: Feed): Feed {
  const deps = { ...accessDeps, feed, views: new ViewWatch(accessDeps, feed) };
  return {
    async subscribe(caller, args: FilteredArguments) {
      const events = await (caller.role === 'USER' || args.filter
        ? new ViewSubscription(deps, caller, args).start()
        : feed.subscribe(caller, args));
      return withFittedTokens(events, caller, deps);
    },
    history: (caller, args) =>
      caller.role === 'USER' ? notForUsers() : feed.history(caller, args),
    writesSince: (caller, keyspace, args) =>
      caller.role === 'USER' ? notForUsers() : feed.writesSince(caller, keyspace, args),
    pastEntries: (caller, keyspace, keys) =>
      caller.role === 'USER' ? notForUsers() : feed.pastEntries(caller, keyspace, keys),
    close: () => feed.close(),
  };
}
