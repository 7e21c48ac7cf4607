import { describeWrite, nameOf, type Page, type Write } from './history.ts';
import type { Model } from './model.ts';

/** Requires that an open subscription shows each acknowledged write, or tells its client to read again. */
export function checkPages({ history }: Model): readonly string[] {
  return history.pages.flatMap((page) => {
    const missed = page.subject.writes.find((write) => isMissed(page, write));
    if (!missed) return [];
    return `the ${page.via} to ${nameOf(page.subject)} is silent about ${describeWrite(missed)}`;
  });
}

function isMissed({ events, end }: Page, { action, input, start, acknowledged }: Write): boolean {
  const [first] = events;
  if (end === undefined || action !== 'update' || !acknowledged) return false;
  if (!first || start < first.at || events.some(({ type }) => type === 'error')) return false;
  const [label] = input['labels'].add;
  return !events.some(
    ({ type, at, record }) =>
      record?.['labels'].includes(label) || (type === 'FeedGap' && at > start),
  );
}
