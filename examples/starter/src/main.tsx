import { ApolloProvider } from '@apollo/client/react';
import { connect, indexedDbOutbox } from 'quorate-client/connect';
import { StrictMode } from 'react';
import { createRoot } from 'react-dom/client';
import { App } from './app.tsx';
import { devAuth } from './dev-sign-in.tsx';
import { oidcAuth } from './oidc.tsx';
import './style.css';

const auth = import.meta.env.DEV ? devAuth : await oidcAuth();
const client = connect(import.meta.env.VITE_GATEWAY ?? '/app/graphql', {
  credential: auth.getToken,
  outbox: indexedDbOutbox(),
});

const root = document.getElementById('root');
if (root)
  createRoot(root).render(
    <StrictMode>
      <ApolloProvider client={client}>
        <App auth={auth} />
      </ApolloProvider>
    </StrictMode>,
  );
