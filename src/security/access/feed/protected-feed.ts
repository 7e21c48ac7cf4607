import type { Feed } from '../../../data/feed/change-event.ts';
import type { AccessDeps } from '../access-deps.ts';
import { redactError } from '../redact.ts';
import { notForUsers } from '../store/user-store.ts';
import { subscribeAsUser } from './user-subscription.ts';
import { ViewWatch } from './view-watch.ts';

/** Wraps a feed so that access rules apply to the USER role. The requests of other roles pass through. */
export function protectFeed(accessDeps: AccessDeps, feed: Feed): Feed {
  const deps = { ...accessDeps, feed, views: new ViewWatch(accessDeps, feed) };
  return {
    subscribe(caller, args) {
      if (caller.role !== 'USER') return feed.subscribe(caller, args);
      return subscribeAsUser(deps, caller, args).catch((error: unknown) => {
        throw redactError(error, () => '');
      });
    },
    history: (caller, args) =>
      caller.role === 'USER' ? notForUsers() : feed.history(caller, args),
    close: () => feed.close(),
  };
}
