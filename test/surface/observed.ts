/** The parts of the public surface that only a running gateway shows, each as a list of one-line facts. */
import { hash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runAt } from '../support/command.ts';
import { send, sendBody, type Edge } from '../support/edge.ts';
import { startRealEdge } from '../support/real-edge.ts';

const apiKey = 'the-key-of-an-operator';
const origin = 'https://app.example';
const paths = ['/healthz', '/readyz', '/metrics'];

export function startSurfaceGateway({ shared = false } = {}): Promise<Edge> {
  const apiKeys = [
    { tenant: 'demo', secretHash: hash('sha256', apiKey), role: 'OPERATOR' as const },
  ];
  const config = {
    auth: { anonymousTenant: 'demo', apiKeys },
    cors: { origins: [origin] },
    listen: { port: 0, host: '127.0.0.1', httpsOnly: true },
  };
  return startRealEdge(config, { shared });
}

/** Response headers, the request headers that CORS allows, and the effect of Quorate's own request headers. */
export async function headers(edge: Edge): Promise<string[]> {
  const put = 'mutation { put(keyspace: "demo", key: "headers", value: 1) { receipt { level } } }';
  const preflight = { origin, 'access-control-request-method': 'POST' };
  const written = await send(edge, put, { headers: { origin, 'quorate-consistency': 'SESSION' } });
  const responses = {
    write: written,
    preflight: await fetch(edge.url, { method: 'OPTIONS', headers: preflight }),
    'wrong key': await send(edge, put, { headers: { authorization: 'Bearer wrong' } }),
    'wrong method': await fetch(edge.url, { method: 'PUT' }),
    events: await fetch(`${edge.url}?query={__typename}`, {
      headers: { accept: 'text/event-stream' },
    }),
    ...Object.fromEntries(
      await Promise.all(paths.map(async (path) => [path, await fetch(new URL(path, edge.url))])),
    ),
  };
  const generic = /^(date|connection|keep-alive|content-length|transfer-encoding)$/;
  const list = /^(allow|access-control-(allow-(headers|methods)|expose-headers))$/;
  const facts = Object.entries(responses).flatMap(([request, response]) =>
    [...response.headers]
      .filter(([name]) => !generic.test(name))
      .flatMap(([name, value]) =>
        list.test(name) ? value.split(/, */).map((item) => `${name} has ${item}`) : [name],
      )
      .map((fact) => `${request} (${response.status}): ${fact}`),
  );
  const badSession = await send(edge, put, {
    headers: { 'quorate-consistency': 'SESSION', 'quorate-session': 'x' },
  });
  return [
    ...facts,
    `quorate-consistency SESSION: level ${written.data?.put.receipt.level}`,
    `invalid quorate-session: ${badSession.code}`,
  ];
}

/** The error codes of requests that never reach the store, and the members of their `extensions`. */
export async function requestErrors(edge: Edge): Promise<string[]> {
  const extensions = { persistedQuery: { version: 1, sha256Hash: '0'.repeat(64) } };
  const replies = [
    await send(edge, '{'),
    await send(edge, '{ noSuchField }'),
    await send(edge, '{ get(keyspace: "missing", key: "k") { __typename } }'),
    await send(edge, '{ get(keyspace: "demo", key: "") { __typename } }'),
    await sendBody(edge, JSON.stringify({ extensions })),
  ];
  return replies.flatMap(({ code, errors }) =>
    Object.keys(errors![0]!.extensions).map((name) => `${code}: extensions.${name}`),
  );
}

/** Each runs with --json, in this order. PREFIX stands for the prefix of the API key created before, and FILE for the command's entry in `inputs`. */
const commandLines = [
  'keyspace create log --partitioner RANGE --split-keys m',
  'keyspace list',
  'keyspace show log',
  'keyspace update log --max-siblings 9',
  'put log a 1 --ttl 3600',
  'get log a',
  'cas log b 2 --absent',
  'range log',
  'watch log a --snapshot --count 1',
  'index create log byValue /value',
  'put log o {"value":{}}',
  'index list log',
  'index skipped log byValue',
  'index verify log',
  'find log byValue',
  'index drop log byValue',
  'delete log b',
  'import log',
  'export log',
  'status',
  'leader list',
  'leader move replica-1',
  'leader return replica-1',
  'topology ranges log',
  'topology split log t',
  'topology merge log t',
  'keyspace drop log',
  'tenant create shop --quota {"keys":10}',
  'tenant update shop --quota {"keys":20}',
  'tenant list',
  'tenant show shop',
  'tenant key create shop --role READER',
  'tenant key list shop',
  'tenant key revoke PREFIX',
  'tenant drop shop',
  'push FILE',
  'schema',
  'transact FILE',
  'snapshot Account/a',
  'rules set demo FILE',
  'rules get demo',
  'rules check demo READ a --sub ada',
  'rules test FILE',
  'token --sub ada',
];

const rules = [{ keys: 'a', allow: ['READ'], when: 'has(auth.sub)' }];
const inputs = {
  'push FILE': 'type Account @model(minimumWriteLevel: LINEARIZABLE) { id: ID! n: Int }',
  'transact FILE': '{"writes":[{"put":{"keyspace":"Account","key":"a","value":{"n":1}}}]}',
  'rules set demo FILE': JSON.stringify(rules),
  'rules test FILE': JSON.stringify({
    rules: { demo: rules },
    cases: [{ name: 'a visitor', key: 'a', operation: 'READ', expect: 'deny' }],
  }),
};

/** The path and type of every member of the JSON that commands print. A null or an array has a path only. */
export async function jsonOutput(edge: Edge): Promise<string[]> {
  const facts: string[] = [];
  let prefix = '';
  const directory = mkdtempSync(join(tmpdir(), 'quorate-surface-'));
  const file = join(directory, 'input');
  for (const line of commandLines) {
    if (line in inputs) writeFileSync(file, inputs[line]);
    const args = line
      .replace('PREFIX', prefix)
      .split(' ')
      .map((arg) => (arg === 'FILE' ? file : arg));
    const { code, out, err } = await runAt(
      edge,
      args[0] === 'export' ? args : [...args, '--json'],
      {
        env: { QUORATE_API_KEY: apiKey },
        ...(args[0] === 'import' && { input: '{"key":"c","value":3}\n' }),
      },
    );
    if (code !== 0) throw new Error(`"quorate ${line}" exited with code ${code}: ${out}${err}`);
    prefix = /qk_[0-9a-f]+/.exec(out)?.[0] ?? prefix;
    const documents = /^[{[]\n/.test(out) ? [out] : out.trimEnd().split('\n');
    const name = line.replace(/ --.*/, '');
    facts.push(...documents.flatMap((text) => describeJson(JSON.parse(text), `${name} `)));
  }
  rmSync(directory, { recursive: true });
  return facts;
}

/** These are null until a gateway has measured them, so only their names are compared. */
const measured = /(Latency\w+|lagMs|\[\]\.(elapsedMs|bytes|requestsPerSecond|reason|openHints))$/;

function describeJson(value: unknown, path: string): string[] {
  if (value === null || measured.test(path)) return [path];
  if (Array.isArray(value))
    return [path, ...value.flatMap((item) => describeJson(item, `${path}[]`))];
  if (typeof value !== 'object') return [`${path}: ${typeof value}`];
  return Object.entries(value).flatMap(([name, inner]) => describeJson(inner, `${path}.${name}`));
}
