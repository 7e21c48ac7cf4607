import { ApolloProvider } from '@apollo/client/react';
import { StrictMode } from 'react';
import { createRoot } from 'react-dom/client';
import { connect, indexedDbOutbox } from '../../packages/client/src/connect.ts';
import { useCounter, useDraft, useEntry, useOutbox } from '../../packages/client/src/react.ts';

/** The page of `browser.slow.test.ts`. The test signs users in through `localStorage`. */
function Page() {
  const title = useEntry<string>('notes', 'title');
  const draft = useDraft<string>('notes', 'body');
  const likes = useCounter('counts', 'likes');
  const { waiting, error } = useOutbox();
  const isLoading = title.loading || draft.loading || likes.loading;
  return (
    <>
      <input
        id="title"
        value={title.value ?? ''}
        onChange={({ target }) => title.set(target.value)}
      />
      <input
        id="body"
        value={draft.value ?? ''}
        onChange={({ target }) => draft.edit(target.value)}
        onBlur={() => draft.save()}
      />
      <button onClick={() => likes.increment()}>Like</button>
      <output>
        {JSON.stringify({
          title: title.value,
          body: draft.stored,
          likes: likes.value,
          waiting,
          isLoading,
          error: error?.message,
        })}
      </output>
    </>
  );
}

const client = connect('/graphql', {
  credential: async () => localStorage.getItem('credential') ?? undefined,
  outbox: indexedDbOutbox(),
});
createRoot(document.querySelector('main')).render(
  <StrictMode>
    <ApolloProvider client={client}>
      <Page />
    </ApolloProvider>
  </StrictMode>,
);
