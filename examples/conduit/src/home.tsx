import { useQuery } from '@apollo/client/react';
import { PopularTagsDocument, type ArticleFilter } from './api.generated.ts';
import { ArticleList } from './article-list.tsx';
import { Link, Placeholder } from './parts.tsx';
import { paths } from './routes.ts';
import { useMe } from './session.ts';

interface Selection {
  tag?: string;
  /** The ID of the user whose feed is shown. */
  feedOf?: string;
}

function listOf({ tag, feedOf }: Selection): { where: ArticleFilter; empty: string } {
  if (tag) return { where: { tags: { has: tag } }, empty: 'No article has this tag.' };
  if (!feedOf) return { where: {}, empty: 'Nobody has written anything yet.' };
  return {
    where: { author: { followers: { some: { followerId: { eq: feedOf } } } } },
    empty: 'Follow some authors, and their articles will appear here.',
  };
}

export function Home(selection: Selection) {
  const me = useMe();
  const { tag } = selection;
  return (
    <div className="home">
      <header>
        <h1>Notes from people who make things</h1>
      </header>
      <section aria-label="Articles">
        <nav className="tabs" aria-label="Lists">
          <Link to={paths.home}>All articles</Link>
          {me && <Link to={paths.feed}>Your feed</Link>}
          {tag && <Link to={paths.tag(tag)}>#{tag}</Link>}
        </nav>
        <ArticleList {...listOf(selection)} />
      </section>
      <section aria-labelledby="popular" className="popular">
        <h2 id="popular">Popular tags</h2>
        <PopularTags />
      </section>
    </div>
  );
}

function PopularTags() {
  const query = useQuery(PopularTagsDocument);
  if (!query.data) return <Placeholder query={query} />;
  return (
    <ul className="tags">
      {query.data.articles.groups.map(
        ({ key: { tags: tag }, count }) =>
          tag && (
            <li key={tag}>
              <Link to={paths.tag(tag)}>
                {tag} <small>{count}</small>
              </Link>
            </li>
          ),
      )}
    </ul>
  );
}
