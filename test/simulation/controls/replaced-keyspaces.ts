import type { ChangeEvent, Feed } from '../../../src/data/feed/feed.ts';
import { gapReasons } from '../../../src/data/feed/resume/replica-progress.ts';
import type { Control } from './controls.ts';

/** A subscriber that resumes from before the first of these gaps gets the second. */
const replacementGaps = [gapReasons['replaced'], gapReasons['foreign']];

/** Sends only bookmarks once it should have reported the new keyspace. */
function stayingFeed(feed: Feed): Feed {
  return {
    ...feed,
    async subscribe(caller, args) {
      const events = await feed.subscribe(caller, args);
      let cursor = '';
      let isReplaced = false;
      const staying: AsyncIterableIterator<ChangeEvent> = {
        [Symbol.asyncIterator]: () => staying,
        return: () => events.return!(),
        async next() {
          const next = await events.next();
          if (next.done) return next;
          const event = next.value;
          isReplaced ||= event.__typename === 'FeedGap' && replacementGaps.includes(event.reason);
          if (isReplaced) return { value: { __typename: 'FeedBookmark', cursor } };
          cursor = event.cursor;
          return next;
        },
      };
      return staying;
    },
  };
}

export const replacedKeyspaceControls: readonly Control[] = [
  {
    name: 'a subscription stays with a keyspace that was dropped',
    scenario: 'changes-replaced',
    defects: () => ({ feed: stayingFeed }),
  },
];
