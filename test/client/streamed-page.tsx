/** A page that a server streams and a browser hydrates. */
import { gql } from '@apollo/client';
import { ApolloClient, InMemoryCache, WrapApolloProvider } from '@apollo/client-react-streaming';
import { buildManualDataTransport } from '@apollo/client-react-streaming/manual-transport';
import { useMutation, useSuspenseQuery } from '@apollo/client/react';
import { createContext, Suspense, use, useEffect } from 'react';
import { connect } from '../../packages/client/src/connect.ts';
import { useLiveStatus } from '../../packages/client/src/react.ts';

const Injection = createContext(undefined);
const Provider = WrapApolloProvider(
  buildManualDataTransport({ useInsertHtml: () => use(Injection) }),
);
const early = gql('query Early { notes(first: 1) { nodes { text } } }');
const late = gql('query Late { notes(first: 10) { totalCount nodes { id text } } }');
const create = gql('mutation { createNote(input: { id: "0", owner: "ann", text: "x" }) { id } }');

function Notes({ id, query, gate }) {
  if (gate) use(gate);
  const { nodes, totalCount = '' } = useSuspenseQuery(query).data.notes;
  const shown = nodes.map(({ text }) => text).join('') + totalCount;
  useEffect(() => void (globalThis.shown[id] ??= []).push(shown), [id, shown]);
  return <p id={id}>{shown}</p>;
}

function Add() {
  const [add] = useMutation(create);
  return <button onClick={() => void add()}>{useLiveStatus().state}</button>;
}

/** The server renders the second list only once `gate` resolves. */
export function Page({ url, credential, inject, gate }) {
  const classes = { ApolloClient, InMemoryCache };
  const makeClient = () => connect(url, { credential, classes, models: { live: !inject } });
  return (
    <html lang="en">
      <head />
      <body>
        <Injection value={inject}>
          <Provider makeClient={makeClient}>
            <Add />
            <Suspense fallback="Loading">
              <Notes id="early" query={early} />
            </Suspense>
            <Suspense fallback="Loading">
              <Notes id="late" query={late} gate={gate} />
            </Suspense>
          </Provider>
        </Injection>
      </body>
    </html>
  );
}
