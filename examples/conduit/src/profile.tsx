import { useQuery } from '@apollo/client/react';
import { ProfileDocument } from './api.generated.ts';
import { ArticleList } from './article-list.tsx';
import { FollowButton } from './buttons.tsx';
import { Avatar, Link, NotFound, Placeholder, plural } from './parts.tsx';
import { paths } from './routes.ts';
import { useMe } from './session.ts';

export function ProfilePage(props: { username: string; showsFavorites: boolean }) {
  const { username, showsFavorites } = props;
  const me = useMe()?.id ?? null;
  const query = useQuery(ProfileDocument, { variables: { username, me } });
  if (!query.data) return <Placeholder query={query} />;
  const person = query.data.profileByUsername;
  if (!person) return <NotFound what="user" />;
  return (
    <div className="narrow">
      <header className="profile">
        <Avatar person={person} />
        <h1>{person.username}</h1>
        <p className="summary">{person.bio}</p>
        <p className="actions">
          {person.id !== me && <FollowButton person={person} />}
          <small>{plural(person.followers.totalCount, 'follower')}</small>
        </p>
      </header>
      <section aria-label="Articles">
        <nav className="tabs" aria-label="Lists">
          <Link to={paths.profile(username)}>Articles</Link>
          <Link to={paths.favorites(username)}>Favorites</Link>
        </nav>
        {showsFavorites ? (
          <ArticleList
            where={{ favorites: { some: { userId: { eq: person.id } } } }}
            empty="No favorites yet."
          />
        ) : (
          <ArticleList where={{ authorId: { eq: person.id } }} empty="No articles yet." />
        )}
      </section>
    </div>
  );
}
