import { gql } from '@apollo/client';
import { ApolloProvider, useMutation, useQuery } from '@apollo/client/react';
import { StrictMode, useState } from 'react';
import { createRoot } from 'react-dom/client';
import { connect, indexedDbOutbox } from '../../packages/client/src/connect.ts';
import { useOutbox } from '../../packages/client/src/react.ts';

/** The page of `regions-browser.slow.test.ts`. The query string holds the user's token. */
const { token } = Object.fromEntries(new URLSearchParams(location.search));

const list = gql(`{ postsByTeam(teamId: "team", first: 20) {
  nodes { id title text likes seats authorId createdAt updatedAt } } }`);
const create = gql(
  'mutation ($title: String!) { createPost(input: { teamId: "team", title: $title }) { id } }',
);
const update = gql(
  'mutation ($id: ID!, $input: UpdatePostInput!) { updatePost(id: $id, input: $input) { id } }',
);

function Posts() {
  const { data, error } = useQuery(list);
  const [createPost] = useMutation(create);
  const [updatePost] = useMutation(update);
  const { waiting } = useOutbox();
  const [failure, setFailure] = useState<Error>();
  const posts = data?.postsByTeam.nodes;
  const change = (id, input) => void updatePost({ variables: { id, input } }).catch(setFailure);
  const add = (form) =>
    void createPost({ variables: { title: form.get('title') } }).catch(setFailure);
  return (
    <>
      <form action={add}>
        <input name="title" aria-label="New post" />
      </form>
      {posts?.map(({ id, title }) => (
        <form key={id} action={(form) => change(id, { text: form.get('text') })}>
          <input name="text" aria-label={`Text of ${title}`} />
          <button type="button" onClick={() => change(id, { likes: { increment: 1 } })}>
            Like {title}
          </button>
          <button type="button" onClick={() => change(id, { seats: { increment: 1 } })}>
            Join {title}
          </button>
          <button hidden />
        </form>
      ))}
      <output>{JSON.stringify({ posts, waiting, error: (error ?? failure)?.message })}</output>
    </>
  );
}

const client = connect('/graphql', { credential: token, outbox: indexedDbOutbox() });
createRoot(document.querySelector('main')).render(
  <StrictMode>
    <ApolloProvider client={client}>
      <Posts />
    </ApolloProvider>
  </StrictMode>,
);
