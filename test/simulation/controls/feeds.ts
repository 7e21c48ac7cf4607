import type { ChangeEvent, Feed } from '../../../src/data/feed/feed.ts';
import type { Defects } from './defects.ts';

/** Drops every fifth change. */
export function losingFeed(feed: Feed): Feed {
  return {
    close: () => feed.close(),
    async subscribe(caller, args) {
      const events = await feed.subscribe(caller, args);
      let changes = 0;
      return iteratorOf(async () => {
        for (;;) {
          const next = await events.next();
          if (next.done || next.value.__typename !== 'EntryChanged') return next;
          changes += 1;
          if (changes % 5 !== 0) return next;
        }
      }, events);
    },
  };
}

/** Ignores the cursor and resumes from the present. */
export function forgetfulFeed(feed: Feed): Feed {
  return {
    close: () => feed.close(),
    subscribe: (caller, { after: _, ...args }) => feed.subscribe(caller, args),
  };
}

/** Drops the first change after a resume, as if the cursor were one event ahead. */
export function unsteadyFeed(feed: Feed): Feed {
  return {
    close: () => feed.close(),
    async subscribe(caller, args) {
      const events = await feed.subscribe(caller, args);
      let isLost = typeof args.after !== 'string';
      return iteratorOf(async () => {
        for (;;) {
          const next = await events.next();
          if (isLost || next.done || next.value.__typename !== 'EntryChanged') return next;
          isLost = true;
        }
      }, events);
    },
  };
}

/** Delivers each change again after the next one. */
export function reorderingFeed(feed: Feed): Feed {
  return {
    close: () => feed.close(),
    async subscribe(caller, args) {
      const events = await feed.subscribe(caller, args);
      let held: IteratorResult<ChangeEvent> | undefined;
      let last: IteratorResult<ChangeEvent> | undefined;
      return iteratorOf(async () => {
        if (held) {
          const again = held;
          held = undefined;
          return again;
        }
        const next = await events.next();
        if (!next.done && next.value.__typename === 'EntryChanged') [held, last] = [last, next];
        return next;
      }, events);
    },
  };
}

/** Keeps the first placement of each keyspace, so subscriptions read the logs of replicas that their keys have left. */
export const onOldReplicas: Defects['feedTopology'] = ({ placementOf }) => {
  const first = new Map<string, ReturnType<typeof placementOf>>();
  return {
    placementOf(keyspace) {
      const id = `${keyspace.tenant}/${keyspace.storageName}`;
      if (!first.has(id)) first.set(id, placementOf(keyspace));
      return first.get(id)!;
    },
  };
};

export function iteratorOf(
  next: () => Promise<IteratorResult<ChangeEvent>>,
  events: AsyncIterableIterator<ChangeEvent>,
): AsyncIterableIterator<ChangeEvent> {
  return {
    next,
    return: () => events.return?.() ?? Promise.resolve({ done: true, value: undefined }),
    [Symbol.asyncIterator]() {
      return this;
    },
  };
}
