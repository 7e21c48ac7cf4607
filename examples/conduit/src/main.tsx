import { ApolloProvider } from '@apollo/client/react';
import '@fontsource-variable/atkinson-hyperlegible-next/index.css';
import { connect, indexedDbOutbox } from 'quorate-client/connect';
import { StrictMode } from 'react';
import { createRoot } from 'react-dom/client';
import { App } from './app.tsx';
import { getToken } from '../../starter/src/auth.ts';
import './style.css';

const client = connect(import.meta.env.VITE_GATEWAY ?? '/app/graphql', {
  credential: getToken,
  outbox: indexedDbOutbox(),
});

const root = document.getElementById('root');
if (root)
  createRoot(root).render(
    <StrictMode>
      <ApolloProvider client={client}>
        <App />
      </ApolloProvider>
    </StrictMode>,
  );
