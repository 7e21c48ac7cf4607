import { useMutation, useQuery } from '@apollo/client/react';
import { ArticleDocument, DeleteArticleDocument } from './api.generated.ts';
import { FavoriteButton, FollowButton } from './buttons.tsx';
import { Comments } from './comments.tsx';
import { useReport } from './notices.tsx';
import { Byline, NotFound, Placeholder, Tags } from './parts.tsx';
import { go, paths } from './routes.ts';
import { useMe } from './session.ts';

export function ArticlePage({ slug }: { slug: string }) {
  const me = useMe()?.id ?? null;
  const query = useQuery(ArticleDocument, { variables: { slug, me } });
  if (!query.data) return <Placeholder query={query} />;
  const article = query.data.articleBySlug;
  if (!article) return <NotFound what="article" />;
  const { author } = article;
  return (
    <div className="narrow">
      <article className="article">
        <h1>{article.title}</h1>
        <p className="summary">{article.description}</p>
        <div className="actions">
          <Byline author={author} at={article.createdAt} />
          {author?.id === me && <AuthorActions id={article.id} slug={slug} />}
          {author && author.id !== me && <FollowButton person={author} />}
          <FavoriteButton article={article} />
        </div>
        <p className="text">{article.body}</p>
        <Tags tags={article.tags} />
      </article>
      <Comments articleId={article.id} />
    </div>
  );
}

function AuthorActions({ id, slug }: { id: string; slug: string }) {
  const report = useReport();
  const [deleteArticle] = useMutation(DeleteArticleDocument);
  function remove() {
    if (!confirm('Delete this article, with its comments and favorites?')) return;
    deleteArticle({ variables: { id } }).catch(report);
    go(paths.home);
  }
  return (
    <>
      <a className="button" href={paths.editor(slug)}>
        Edit
      </a>
      <button onClick={remove}>Delete article</button>
    </>
  );
}
