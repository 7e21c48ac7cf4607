import type { Model as CompiledModel } from '../../../src/data/models/model.ts';

export type Model = Pick<CompiledModel, 'name' | 'names' | 'shape'>;

export interface Target {
  /** The gateway's origin, such as `https://data.example.com`. */
  readonly origin: string;
  readonly keyspace: string;
  /** Set if the keyspace is a model. Its snippets only read, because an example value would not pass validation. */
  readonly model?: Model | undefined;
  /** False if the gateway accepts requests without a credential. */
  readonly needsKey: boolean;
}

export interface Snippet {
  readonly title: string;
  readonly help: string;
  readonly code: string;
}

/** The only key that the snippets write. */
export const exampleKey = 'quorate-example';

export const exportKeyCommand = "export QUORATE_API_KEY='paste-your-key-here'";

const maxSelectedFields = 5;

/** Quotes a word for a POSIX shell, unless it has no special characters. */
export function shellWord(text: string): string {
  return /^[\w./:@%+,-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}

/** Returns a JavaScript string literal in single quotes. */
export function jsString(text: string): string {
  return `'${JSON.stringify(text).slice(1, -1).replaceAll("'", "\\'")}'`;
}

/** Returns the ways to send a first request. A model's typed API comes first. */
export function snippetsFor(target: Target): readonly Snippet[] {
  const { model } = target;
  const runHelp =
    'Install quorate-client, @apollo/client, graphql and graphql-ws. Save this as main.mjs, and run “node main.mjs”.';
  const generic = [
    { title: 'curl', help: 'Any HTTP client can send GraphQL requests.', code: curlCode(target) },
    {
      title: 'CLI',
      help: 'Run this in your clone of Quorate, or in a project that has Quorate installed.',
      code: cliCode(target),
    },
    { title: 'Apollo Client', help: runHelp, code: apolloCode(target) },
  ];
  if (!model) return generic;
  return [{ title: 'Typed API', help: runHelp, code: typedCode(target, model) }, ...generic];
}

export function createKeyspaceCommand({ origin, keyspace }: Target): string {
  return `npx quorate keyspace create ${shellWord(keyspace)} --url ${shellWord(origin)}`;
}

const putField = `put(keyspace: $keyspace, key: "${exampleKey}", value: "Hello", overwrite: true)`;
const getField = `get(keyspace: $keyspace, key: "${exampleKey}")`;
const rangeField = 'range(keyspace: $keyspace, first: 10)';

function curlCode({ origin, keyspace, model, needsKey }: Target): string {
  const command = (operation: string, selection: string): string => {
    const query = `${operation} ($keyspace: String!) { ${selection} }`;
    return [
      `curl ${shellWord(`${origin}/graphql`)}`,
      ...(needsKey ? ['-H "Authorization: Bearer $QUORATE_API_KEY"'] : []),
      "-H 'Content-Type: application/json'",
      `-d ${shellWord(JSON.stringify({ query, variables: { keyspace } }))}`,
    ].join(' \\\n  ');
  };
  if (model) return command('query', `${rangeField} { nodes { key current { value } } }`);
  return [
    command('mutation', `${putField} { writeId }`),
    command('query', `${getField} { entry { current { value } } }`),
  ].join('\n\n');
}

function cliCode({ origin, keyspace, model }: Target): string {
  const name = shellWord(keyspace);
  const commands = model
    ? [`npx quorate range ${name} --limit 10`]
    : [
        `npx quorate put ${name} ${exampleKey} '"Hello"' --overwrite`,
        `npx quorate get ${name} ${exampleKey}`,
      ];
  return [`export QUORATE_URL=${shellWord(origin)}`, ...commands].join('\n');
}

function clientCode({ origin, needsKey }: Target): string {
  const options = needsKey ? ', {\n  credential: process.env.QUORATE_API_KEY,\n}' : '';
  return `import { gql } from '@apollo/client';
import { connect } from 'quorate-client/connect';

const client = connect(${jsString(`${origin}/graphql`)}${options});`;
}

function apolloCode(target: Target): string {
  const start = `${clientCode(target)}\nconst variables = { keyspace: ${jsString(target.keyspace)} };`;
  if (target.model)
    return `${start}

const { data } = await client.query({
  query: gql\`query ($keyspace: String!) {
    ${rangeField} { nodes { id key current { revision value } } }
  }\`,
  variables,
});
console.dir(data.range.nodes, { depth: null });`;
  return `${start}

await client.mutate({
  mutation: gql\`mutation ($keyspace: String!) {
    ${putField} { writeId }
  }\`,
  variables,
});

const { data } = await client.query({
  query: gql\`query ($keyspace: String!) {
    ${getField} { entry { id current { revision value } } }
  }\`,
  variables,
});
console.log(data.get.entry.current.value);`;
}

/** The names need no quoting, because they are GraphQL names. */
function typedCode(target: Target, { names, shape }: Model): string {
  const leaves = shape.fields.filter(({ type }) => type.kind === 'scalar' || type.kind === 'enum');
  const selection = ['id', ...leaves.slice(0, maxSelectedFields).map(({ name }) => name)];
  return `${clientCode(target)}

const { data } = await client.query({
  query: gql\`{
    ${names.many}(first: 10) { nodes { ${selection.join(' ')} } }
  }\`,
});
console.log(data.${names.many}.nodes);`;
}
