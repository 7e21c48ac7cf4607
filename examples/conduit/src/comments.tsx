import { useMutation, useQuery } from '@apollo/client/react';
import { AddCommentDocument, CommentsDocument, DeleteCommentDocument } from './api.generated.ts';
import { useReport } from './notices.tsx';
import { Byline, Placeholder, plural } from './parts.tsx';
import { paths } from './routes.ts';
import { useMe } from './session.ts';

export function Comments({ articleId }: { articleId: string }) {
  const me = useMe();
  const report = useReport();
  const query = useQuery(CommentsDocument, { variables: { articleId } });
  const [deleteComment] = useMutation(DeleteCommentDocument);
  if (!query.data) return <Placeholder query={query} />;
  const { nodes, totalCount, pageInfo } = query.data.commentsByArticle;
  return (
    <section aria-label="Comments" className="comments">
      <h2>{plural(totalCount, 'comment')}</h2>
      {me ? (
        <CommentForm articleId={articleId} />
      ) : (
        <p>
          <a href={paths.signIn}>Sign in to comment</a>
        </p>
      )}
      {nodes.map(
        (comment) =>
          comment && (
            <article key={comment.id} className="comment">
              <Byline author={comment.author} at={comment.createdAt} />
              {comment.authorId === me?.id && (
                <button
                  className="quiet"
                  onClick={() => deleteComment({ variables: { id: comment.id } }).catch(report)}
                >
                  Delete comment
                </button>
              )}
              <p className="text">{comment.body}</p>
            </article>
          ),
      )}
      {pageInfo.hasNextPage && (
        <button
          onClick={() =>
            query.fetchMore({ variables: { after: pageInfo.endCursor } }).catch(report)
          }
        >
          Show older comments
        </button>
      )}
    </section>
  );
}

/** Clears without waiting for a gateway. The browser repeats the schema's check, so that no refused text is cleared. */
function CommentForm({ articleId }: { articleId: string }) {
  const report = useReport();
  const [addComment] = useMutation(AddCommentDocument);
  function post(form: FormData) {
    const body = String(form.get('body')).trim();
    if (body) addComment({ variables: { articleId, body } }).catch(report);
  }
  return (
    <form className="form" action={post}>
      <textarea
        name="body"
        aria-label="Your comment"
        placeholder="Add to the discussion"
        rows={3}
        maxLength={2000}
        required
      />
      <button className="primary">Post comment</button>
    </form>
  );
}
