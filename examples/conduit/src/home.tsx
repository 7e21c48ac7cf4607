import { useQuery } from '@apollo/client/react';
import { useEffect, useState } from 'react';
import { PopularTagsDocument, type ArticleFilter } from './api.generated.ts';
import { ArticleList } from './article-list.tsx';
import { Link, Placeholder } from './parts.tsx';
import { go, paths } from './routes.ts';
import { useMe } from './session.ts';

interface Selection {
  tag?: string;
  search?: string;
  /** The ID of the user whose feed is shown. */
  feedOf?: string;
}

function listOf({ tag, search, feedOf }: Selection): { where: ArticleFilter; empty: string } {
  if (tag) return { where: { tags: { has: tag } }, empty: 'No article has this tag.' };
  if (search)
    return {
      where: { or: [{ title: { matches: search } }, { description: { matches: search } }] },
      empty: 'No title or summary has all of these words.',
    };
  if (!feedOf) return { where: {}, empty: 'Nobody has written anything yet.' };
  return {
    where: { author: { followers: { some: { followerId: { eq: feedOf } } } } },
    empty: 'Follow some authors, and their articles will appear here.',
  };
}

export function Home(selection: Selection) {
  const me = useMe();
  const { tag, search = '' } = selection;
  return (
    <div className="home">
      <header>
        <h1>Notes from people who make things</h1>
      </header>
      <section aria-label="Articles">
        <SearchForm search={search} />
        <nav className="tabs" aria-label="Lists">
          <Link to={paths.home}>All articles</Link>
          {me && <Link to={paths.feed}>Your feed</Link>}
          {tag && <Link to={paths.tag(tag)}>#{tag}</Link>}
          {search && <Link to={paths.search(search)}>Results</Link>}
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

function SearchForm({ search }: { search: string }) {
  const [words, setWords] = useState(search);
  useEffect(() => setWords(search), [search]);
  function submit() {
    go(words.trim() ? paths.search(words) : paths.home);
  }
  return (
    <form role="search" className="search" action={submit}>
      <input
        type="search"
        aria-label="Search articles"
        value={words}
        onChange={({ target }) => setWords(target.value)}
        maxLength={200}
      />
      <button>Search</button>
    </form>
  );
}

function PopularTags() {
  const query = useQuery(PopularTagsDocument);
  if (!query.data) return <Placeholder query={query} />;
  const { groups } = query.data.articles;
  const hasUntagged = groups.some(({ key }) => key.tags === null);
  return (
    <ul className="tags">
      {groups.map(
        ({ key: { tags: tag }, count }, at) =>
          tag &&
          (at < 12 || hasUntagged) && (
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
