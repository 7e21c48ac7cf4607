/** Both buttons change immediately, with their counts, and wait in the outbox while the user is offline. */
import { useMutation } from '@apollo/client/react';
import type { MouseEvent } from 'react';
import {
  FavoriteDocument,
  FollowDocument,
  UnfavoriteDocument,
  UnfollowDocument,
  type FollowableFragment,
  type PreviewFragment,
} from './api.generated.ts';
import { useReport } from './notices.tsx';
import { go, paths } from './routes.ts';
import { useMe } from './session.ts';

export function FavoriteButton({ article }: { article: PreviewFragment }) {
  const [favorite] = useMutation(FavoriteDocument, { variables: { articleId: article.id } });
  const [unfavorite] = useMutation(UnfavoriteDocument);
  const [mine] = article.myFavorite.nodes;
  const toggle = useClick(() => (mine ? unfavorite({ variables: { id: mine.id } }) : favorite()));
  return (
    <button className="favorite" aria-pressed={!!mine} onClick={toggle}>
      <svg role="img" aria-label="Favorite" viewBox="0 0 24 24">
        <path d="M12 20 4.6 12.4A4.7 4.7 0 0 1 12 6.7a4.7 4.7 0 0 1 7.4 5.7Z" />
      </svg>
      {article.favorites.totalCount}
    </button>
  );
}

export function FollowButton({ person }: { person: FollowableFragment }) {
  const [follow] = useMutation(FollowDocument, { variables: { followeeId: person.id } });
  const [unfollow] = useMutation(UnfollowDocument);
  const [mine] = person.myFollow.nodes;
  const toggle = useClick(() => (mine ? unfollow({ variables: { id: mine.id } }) : follow()));
  return (
    <button onClick={toggle}>
      {mine ? 'Unfollow' : 'Follow'} {person.username}
    </button>
  );
}

/** Returns a handler that sends a mutation, or asks a visitor to sign in. A double click counts once. */
function useClick(mutate: () => Promise<unknown>) {
  const me = useMe();
  const report = useReport();
  return ({ detail: clicks }: MouseEvent) => {
    if (!me) go(paths.signIn);
    else if (clicks <= 1) mutate().catch(report);
  };
}
