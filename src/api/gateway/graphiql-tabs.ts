const emptyTab = `# This endpoint serves your models. To see examples
# for them here, push a schema, put your key in the
# Headers tab if the gateway needs one, and reload.
{
  _models { version }
}
`;

/**
 * Opens GraphiQL at `/app/graphql` with a tab for each model. The page itself is public, so the script asks for the
 * examples with the credential in the Headers tab. A push replaces the examples, and keeps the tabs that were edited.
 */
export const modelTabsScript = `
// Both endpoints have the same origin, and each keeps its own tabs.
const prefix = 'app:';
const storage = {
  length: 0,
  getItem: (key) => localStorage.getItem(prefix + key),
  setItem: (key, value) => localStorage.setItem(prefix + key, value),
  removeItem: (key) => localStorage.removeItem(prefix + key),
  clear: () => Object.keys(localStorage).filter((key) => key.startsWith(prefix)).forEach((key) => localStorage.removeItem(key)),
};
const stored = (key) => {
  try {
    return JSON.parse(storage.getItem(key));
  } catch {
    return null;
  }
};
async function fetchExamples(headers) {
  const response = await plainFetch(options.endpoint, {
    method: 'POST',
    headers: { ...headers, 'content-type': 'application/json' },
    body: JSON.stringify({ query: '{ _models { examples } }' }),
    signal: AbortSignal.timeout(5000),
  });
  return (await response.json()).data._models.examples;
}
const savedHeaders = stored('graphiql:headers');
fetchExamples(savedHeaders).catch(() => null).then((fetched) => {
  const previous = stored('examples');
  const examples = fetched?.length ? fetched : (previous ?? [${JSON.stringify(emptyTab)}]);
  const headers = savedHeaders ? JSON.stringify(savedHeaders) : options.headers;
  const edited = (stored('graphiql:tabState')?.tabs ?? []).filter(({ query }) => query && !previous?.includes(query));
  if (JSON.stringify(examples) !== JSON.stringify(previous)) {
    for (const key of ['tabState', 'query', 'variables']) storage.removeItem('graphiql:' + key);
    storage.setItem('examples', JSON.stringify(examples));
  }
  render({ storage, defaultTabs: [...examples.map((query) => ({ query, headers })), ...edited] });
});`;

/** The example tabs at `/graphql`. Lines are short enough to fit the editor pane. */
export const defaultTabs: readonly { readonly query: string }[] = [
  {
    query: `# Writes a value and reads it back. The receipt
# shows how each replica responded.
# overwrite replaces the current value; without
# it, a second put keeps both as a conflict.
mutation PutThenGet {
  put(
    keyspace: "demo"
    key: "greeting"
    value: { hello: "world" }
    overwrite: true
  ) {
    entry { current { inConflict context } }
    receipt {
      level required answered
      replicas { replica status elapsedMs }
    }
  }
  get(
    keyspace: "demo"
    key: "greeting"
    consistency: QUORUM
  ) {
    entry { id current { revision value } }
    receipt { level answered overlapping }
  }
}
`,
  },
  {
    query: `# Two concurrent writes: both values are kept.
# To resolve the conflict, pass the returned
# context to a third put of this key.
mutation Conflict {
  first: put(
    keyspace: "demo", key: "cart"
    value: ["apples"]
  ) { writeId }
  second: put(
    keyspace: "demo", key: "cart"
    value: ["pears"]
  ) { writeId }
  get(keyspace: "demo", key: "cart") {
    entry {
      current {
        inConflict
        siblings { value writtenAt dot }
        context
      }
    }
  }
}
`,
  },
  {
    query: `# Streams changes over WebSocket. Leave it
# running and write from another window.
subscription Changes {
  changes(keyspace: "demo") {
    __typename
    ... on EntryChanged {
      cursor
      confirmedBy
      entry { key current { value inConflict } }
    }
    ... on FeedBookmark { cursor }
    ... on FeedGap { cursor reason }
  }
}
`,
  },
  {
    query: `# Finds entries by their values. Run
# CreateIndex once, and then PutThenFind.
mutation CreateIndex {
  createIndex(
    keyspace: "demo"
    input: {
      name: "byOwner"
      fields: ["/owner", "/due"]
    }
  ) { name state }
}

mutation PutThenFind {
  put(
    keyspace: "demo", key: "tasks/1"
    value: { owner: "ada", due: "2030-01-31" }
    overwrite: true
  ) { writeId }
  find(
    keyspace: "demo", index: "byOwner"
    equal: ["ada"], from: "2030"
  ) {
    nodes { key current { value } }
    pageInfo { hasNextPage endCursor }
  }
}
`,
  },
];
