import type { ChangeEvent } from '../../../src/data/feed/feed.ts';
import { obstructIdlePages } from '../workloads/live-pages/scenario.ts';
import type { Control } from './controls.ts';
import type { Defects } from './defects.ts';
import { iteratorOf } from './feeds.ts';

const scenario = 'live-pages';
const stalePage = /^page .* but a fresh query returns/;

function dropping(isDropped: (event: ChangeEvent) => boolean): Defects {
  return {
    userFeed: (feed) => ({
      ...feed,
      async subscribe(caller, args) {
        const events = await feed.subscribe(caller, args);
        return iteratorOf(async () => {
          for (;;) {
            const next = await events.next();
            if (next.done || !isDropped(next.value)) return next;
          }
        }, events);
      },
    }),
  };
}

export const livePageControls: readonly Control[] = [
  {
    name: "a user's feed drops departures",
    scenario,
    violation: stalePage,
    defects: () => dropping(({ __typename }) => __typename === 'EntryLeft'),
  },
  {
    name: "a user's feed drops gaps",
    scenario,
    violation: stalePage,
    defects: () => dropping(({ __typename }) => __typename === 'FeedGap'),
  },
  {
    name: "a user's feed ignores the rules",
    scenario,
    violation: /receives the hidden title/,
    defects: () => ({
      userFeed: (feed) => ({
        ...feed,
        subscribe: ({ tenant }, args) => feed.subscribe({ tenant, role: 'ADMIN' }, args),
      }),
    }),
  },
  {
    name: "time stands still for the rules of a user's feed",
    scenario,
    violation: /^page \w*Offer/,
    defects: () => ({
      userFeedClock(clock) {
        const startMs = clock.nowMs();
        return { ...clock, nowMs: () => startMs };
      },
    }),
  },
  {
    name: "a user's feed does not say that it has stalled",
    scenario,
    script: obstructIdlePages,
    violation: /^no status reports/,
    defects: () => dropping(({ isStalled }) => isStalled),
  },
  {
    name: "a user's feed never starts",
    scenario,
    violation: /^the client of \w+ stays/,
    defects: () => dropping(() => true),
  },
  {
    name: 'a count claims to include none of the pending records',
    scenario,
    violation: /^a count of the user's own records/,
    defects: () => ({ response: (body) => body.replaceAll(/"records":\[.*?]/g, '"records":[]') }),
  },
];
