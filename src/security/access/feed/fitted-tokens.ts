import { unlessUnexpected } from '../../../base/errors.ts';
import type { ChangeEvent } from '../../../data/feed/change-event.ts';
import type { Events } from '../../../data/feed/filter-contract.ts';
import { hasShortToken } from '../../../data/service/sessions/session-size.ts';
import type { Caller } from '../../../data/service/store.ts';
import type { AccessDeps } from '../access-deps.ts';

const reason = 'A key changed, but too few replicas have the writes that the change depends on.';

/**
 * Holds back an event whose session token is too long until a shorter one covers it. If that fails, a gap takes the
 * event's place. It comes after the access rules, so a hidden version causes no delay, and does not show in the token.
 */
export function withFittedTokens(events: Events, { role }: Caller, deps: AccessDeps): Events {
  const fit = (step: IteratorResult<ChangeEvent>) => {
    if (step.done === true || step.value.__typename !== 'EntryChanged') return step;
    const event = step.value;
    if (hasShortToken(event.entry)) return step;
    return deps.sessions
      .fitEntryToken(event.entry, deps.timeouts.requestMs)
      .catch(unlessUnexpected)
      .then((token): IteratorResult<ChangeEvent> => {
        if (token === undefined)
          return { done: false, value: { __typename: 'FeedGap', cursor: event.cursor, reason } };
        const value = role === 'USER' ? deps.signer.encrypt(token) : token;
        return { done: false, value: Object.create(event, { session: { value } }) as ChangeEvent };
      });
  };
  const fitted: Events = {
    [Symbol.asyncIterator]: () => fitted,
    next: () => events.next().then(fit),
    return: async () => (await events.return?.()) ?? { done: true, value: undefined },
  };
  return fitted;
}
