import { useQuery } from '@apollo/client/react';
import { ArticlesDocument, type ArticleFilter, type PreviewFragment } from './api.generated.ts';
import { FavoriteButton } from './buttons.tsx';
import { Byline, Placeholder, plural, Tags } from './parts.tsx';
import { paths, useRoute } from './routes.ts';
import { useMe } from './session.ts';

const pageSize = 10;

/** One page of the articles that match `where`, newest first. */
export function ArticleList({ where, empty }: { where: ArticleFilter; empty: string }) {
  const { page } = useRoute();
  const me = useMe()?.id ?? null;
  const query = useQuery(ArticlesDocument, {
    variables: { where, first: pageSize, offset: (page - 1) * pageSize, me },
  });
  if (!query.data) return <Placeholder query={query} />;
  const { nodes, totalCount } = query.data.articles;
  if (totalCount === 0) return <p className="empty">{empty}</p>;
  return (
    <>
      {nodes.map((article) => article && <Preview key={article.id} article={article} />)}
      <footer className="pages">
        <p>{plural(totalCount, 'article')}</p>
        <PageNumbers last={Math.ceil(totalCount / pageSize)} />
      </footer>
    </>
  );
}

function Preview({ article }: { article: PreviewFragment }) {
  return (
    <article className="preview">
      <Byline author={article.author} at={article.createdAt} />
      <FavoriteButton article={article} />
      <h2>
        <a href={paths.article(article.slug)}>{article.title}</a>
      </h2>
      <p className="summary">{article.description}</p>
      <Tags tags={article.tags} />
    </article>
  );
}

/** Links to the first and last pages, and to those near the current one. */
function PageNumbers({ last }: { last: number }) {
  const { path, page } = useRoute();
  if (last === 1 && page === 1) return null;
  const near = [-2, -1, 0, 1, 2].map((step) => Math.min(last, Math.max(1, page + step)));
  return (
    <nav aria-label="Pages">
      {[...new Set([1, ...near, last])].map((number) => (
        <a
          key={number}
          href={`${path}?page=${number}`}
          aria-current={number === page ? 'page' : undefined}
        >
          {number}
        </a>
      ))}
    </nav>
  );
}
