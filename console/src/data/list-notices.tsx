import type { ComponentChildren } from 'preact';
import { isViewingAsUser } from '../api/user-session.ts';
import { BuildProgress } from '../indexes/build-progress.tsx';
import { buildPollMs, useProgress } from '../indexes/use-indexes.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { isScanLimit } from './model-page.ts';
import type { PagedList } from './paged-list.ts';

export function ListError({ list }: { readonly list: PagedList<unknown> }) {
  const { error, keyspace, selection, refetch } = list;
  if (!error) return null;
  if (error.code === 'INDEX_BUILDING' && selection?.index !== undefined)
    return (
      <div class="empty">
        <h2>This index is still being built</h2>
        <p role="status">
          Too few replicas have finished it for this consistency level. Results appear here as soon
          as enough of them have.
        </p>
        <LiveBuildProgress keyspace={keyspace} name={selection.index} />
      </div>
    );
  if (error.details['field'] === 'after' || error.details['field'] === 'before')
    return <ErrorMessage error={error} advice="Go to the first page." />;
  if (isScanLimit(error))
    return (
      <ErrorMessage error={error} advice="Change the filters, or the schema." onRetry={refetch} />
    );
  const canRetry = error.code !== 'BAD_USER_INPUT';
  return <ErrorMessage error={error} onRetry={canRetry ? refetch : undefined} />;
}

export function LiveBuildProgress({
  keyspace,
  name,
}: Readonly<Record<'keyspace' | 'name', string>>) {
  return <BuildProgress name={name} progress={useProgress(keyspace, buildPollMs).get(name)} />;
}

interface EmptyListProps {
  readonly list: PagedList<unknown>;
  readonly noun: 'keys' | 'rows';
  /** A way to add the first entry. It is not shown in a user's view. */
  readonly children?: ComponentChildren;
}

/** Explains why a list shows nothing. */
export function EmptyList({ list, noun, children }: EmptyListProps) {
  const [title, text] = describeEmpty(list, noun);
  return (
    <div class="empty" role="status">
      {title && <h2>{title}</h2>}
      <p>{text}</p>
      {title && !isViewingAsUser() && children}
    </div>
  );
}

function describeEmpty(
  { selection, isTyped, error, isCurrent, paging }: PagedList<unknown>,
  noun: string,
): readonly [title: string, text: string] {
  if (!selection) return ['', 'No rows can be shown for these filters.'];
  if (error) return ['', `The ${noun} could not be loaded.`];
  if (!isCurrent) return ['', `Loading ${noun}…`];
  if (paging.next !== undefined)
    return [
      '',
      'The gateway reached its scan limit before it found a match. Continue on the next page.',
    ];
  if (paging.cursors.length > 0) return ['', `There are no more ${noun}.`];
  if (isTyped && isViewingAsUser())
    return [`No ${noun} match`, `This view has only the ${noun} that the user can read.`];
  if (isTyped) return [`No ${noun} match`, `Matching ${noun} appear here automatically.`];
  if (isViewingAsUser())
    return [
      `No ${noun} that this user can read`,
      'They appear here as soon as the rules allow the user to read them.',
    ];
  if (selection.index !== undefined)
    return [`No ${noun} match`, 'Strings are case-sensitive, and a string never equals a number.'];
  if (selection.prefix !== undefined)
    return [
      `No ${noun} match this prefix`,
      'Prefixes are case-sensitive, and Unicode is not normalized.',
    ];
  return [
    `No ${noun} yet`,
    `New ${noun} appear here automatically, whichever gateway writes them.`,
  ];
}
