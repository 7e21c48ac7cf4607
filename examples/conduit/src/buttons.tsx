/** Both buttons change immediately, with their counts, and wait in the outbox while the user is offline. */
import { useMutation } from '@apollo/client/react';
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
  const me = useMe();
  const report = useReport();
  const [favorite] = useMutation(FavoriteDocument);
  const [unfavorite] = useMutation(UnfavoriteDocument);
  const [mine] = article.myFavorite.nodes;
  function toggle() {
    if (!me) go(paths.signIn);
    else if (mine) unfavorite({ variables: { id: mine.id } }).catch(report);
    else favorite({ variables: { articleId: article.id } }).catch(report);
  }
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
  const me = useMe();
  const report = useReport();
  const [follow] = useMutation(FollowDocument);
  const [unfollow] = useMutation(UnfollowDocument);
  const [mine] = person.myFollow.nodes;
  function toggle() {
    if (!me) go(paths.signIn);
    else if (mine) unfollow({ variables: { id: mine.id } }).catch(report);
    else follow({ variables: { followeeId: person.id } }).catch(report);
  }
  return (
    <button onClick={toggle}>
      {mine ? 'Unfollow' : 'Follow'} {person.username}
    </button>
  );
}
