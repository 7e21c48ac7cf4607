import { gql } from '@apollo/client';
import { ApolloProvider, useMutation, useQuery } from '@apollo/client/react';
import { StrictMode } from 'react';
import { createRoot } from 'react-dom/client';
import { connect, indexedDbOutbox } from '../../packages/client/src/connect.ts';
import { useOutbox } from '../../packages/client/src/react.ts';

const query = gql(
  `{ posts(orderBy: { title: ASC }) { nodes { id title likes { totalCount nodes { id } } } } }`,
);
const add = gql(
  'mutation ($inputs: [CreatePostInput!]!) { createPosts(inputs: $inputs) { count } }',
);
const like = gql('mutation ($id: ID!) { upsertLike(input: { postId: $id }) { id } }');
const unlike = gql('mutation ($ids: [ID!]) { deleteLikes(ids: $ids) { count } }');
const clear = gql('mutation { deletePosts(where: {}) { count } }');

/** The typed page of `browser.slow.test.ts`. */
function Page() {
  const posts = useQuery(query).data?.posts.nodes;
  const [[addPosts], [addLike], [removeLikes]] = [
    useMutation(add),
    useMutation(like),
    useMutation(unlike),
  ];
  const [clearPosts, cleared] = useMutation(clear);
  const { waiting, error } = useOutbox();
  const toggle = ({ id, likes }) =>
    likes.totalCount > 0
      ? removeLikes({ variables: { ids: likes.nodes.map((one) => one.id) } })
      : addLike({ variables: { id } });
  const inputs = ['a', 'b', 'long'].map((title) => ({ title }));
  const list = posts?.map(({ title, likes }) => title + likes.totalCount).join(' ');
  return (
    <>
      <button id="add" onClick={() => addPosts({ variables: { inputs } })}>
        Add
      </button>
      <button id="clear" onClick={() => clearPosts().catch(() => undefined)}>
        Clear
      </button>
      {posts?.map((post) => (
        <button key={post.id} id={post.title} onClick={() => toggle(post)}>
          Like
        </button>
      ))}
      <output>
        {JSON.stringify({ list, waiting, error: error?.message, refusal: cleared.error?.message })}
      </output>
    </>
  );
}

const client = connect('/graphql', {
  credential: localStorage.getItem('credential'),
  outbox: indexedDbOutbox(),
});
createRoot(document.querySelector('main')).render(
  <StrictMode>
    <ApolloProvider client={client}>
      <Page />
    </ApolloProvider>
  </StrictMode>,
);
