import { randomUUID } from 'node:crypto';
import { valueBytes, type Options } from '../harness/options.ts';
import { compare, type Case } from './rounds.ts';
import type { Running, Template } from '../harness/contender.ts';
import { send } from '../harness/fill.ts';
import { filler, keyAt, userAt } from '../harness/load.ts';
import { post } from '../harness/post.ts';
import { median } from '../harness/table.ts';
import { putAll, signIn, startGateway, writerSecrets } from '../datasets/setup.ts';

const users = 100;
const records = 2_000;
/** Keeps a document under the limit of 1,000 tokens. */
const updatesPerRequest = 40;
export const roundTripMs = 80;

/** Both models let only the owner write. A `Task`'s owner cannot change, so its rule needs no consensus. */
const sdl = `
  type Task @model
    @allow(to: [CREATE], when: "has(auth.sub)")
    @allow(to: [READ, UPDATE], when: "value.ownerId == auth.sub") {
    id: ID! @generated
    ownerId: ID! @createdBy
    title: String!
  }
  type Plain @model
    @allow(to: [CREATE], when: "newValue.ownerId == auth.sub")
    @allow(to: [READ], when: "value.ownerId == auth.sub")
    @allow(to: [UPDATE], when: "value.ownerId == auth.sub && newValue.ownerId == auth.sub") {
    id: ID!
    ownerId: ID!
    title: String!
  }`;

type Model = 'Task' | 'Plain';

function pushSchema({ origin }: Running): Promise<void> {
  const query = 'mutation ($sdl: String!) { pushSchema(sdl: $sdl) { version } }';
  return send(origin, 0, { query, variables: { sdl } });
}

/** Compares the rate of a USER's update with an API key's. Updates have an idempotency key, as the client's do. */
export async function compareUpdates(options: Options): Promise<void> {
  await using running = new AsyncDisposableStack();
  const gateway = running.adopt(await startGateway(options), (item) => item.stop());
  await pushSchema(gateway);
  for (const model of ['Task', 'Plain'] as const) await preload(gateway, model);
  const [apiKeys, tokens] = [writerSecrets(users), await signIn(gateway, users)];
  const caller = (model: Model, secrets: readonly string[]): Running => {
    const put = updateTemplate(
      `mutation ($k: ID!, $title: String!, $once: String) { update${model}(id: $k, input: { title: $title }, idempotencyKey: $once, consistency: QUORUM) { ${model.toLowerCase()} { key: id title } } }`,
    );
    return { ...gateway, operations: { put }, secrets };
  };
  const cases = [
    updateCase('API key', caller('Task', apiKeys)),
    updateCase('USER', caller('Task', tokens), 'API key'),
    updateCase('API key, no directives', caller('Plain', apiKeys), 'API key'),
    updateCase('USER, no directives', caller('Plain', tokens), 'USER'),
  ];
  await compare(cases, options);
}

/** Record n belongs to user n modulo `users`. */
async function preload(gateway: Running, model: Model): Promise<void> {
  const items = Array.from({ length: records }, (_, number) => ({
    key: keyAt(number),
    value: { ownerId: userAt(number % users), title: keyAt(number) + filler(valueBytes) },
  }));
  await putAll(gateway, model, items);
  // An import can leave a consensus version, which makes the first update more costly than that of a created record.
  const requests = Map.groupBy(items, (_, number) => Math.floor(number / updatesPerRequest));
  const update = ({ key }: { key: string }): string =>
    `${key}: update${model}(id: "${key}", input: { title: "${key}" }) { id }`;
  await Promise.all(
    Array.from(requests.values(), (batch) =>
      send(gateway.origin, 0, { query: `mutation { ${batch.map(update).join(' ')} }` }),
    ),
  );
}

function updateCase(name: string, running: Running, baseline?: string): Case {
  return {
    name: `update, ${name}`,
    operation: 'put',
    running,
    keys: records,
    baseline: baseline && `update, ${baseline}`,
  };
}

function updateTemplate(query: string): Template {
  const variables = { k: '{{key}}', title: '{{value}}{{unique}}', once: '{{unique}}' };
  return {
    path: '/graphql',
    headers: { authorization: 'Bearer {{secret}}' },
    body: JSON.stringify({ query, variables }),
    answer: { pair: '"key":"([^"]+)","title":"([^"]+)"' },
  };
}

interface Timed {
  readonly id: string;
  readonly level: string;
  readonly ms: number;
}

/** Measures the latency of a USER's writes at LOCAL_QUORUM in one of two regions, one request at a time. */
export async function measureRegions(options: Options): Promise<void> {
  await using running = new AsyncDisposableStack();
  const regions = { names: ['eu', 'us'], roundTripMs };
  const gateway = running.adopt(await startGateway(options, { regions }), (item) => item.stop());
  await pushSchema(gateway);
  const [token = ''] = await signIn(gateway, 1);
  const createAndUpdate = async (model: Model) => {
    // Without `@generated`, the client chooses the ID, so that it can create the record offline.
    const own = model === 'Plain' && { id: randomUUID(), ownerId: userAt(0) };
    const create = await timeWrite(gateway, token, { model, input: { ...own, title: 'new' } });
    const { id } = create;
    const update = await timeWrite(gateway, token, { model, id, input: { title: 'changed' } });
    return { create, update };
  };
  const warmUpEndMs = performance.now() + 1_000 * options.warmUpSeconds;
  while (performance.now() < warmUpEndMs) await createAndUpdate('Task');
  const rows: Record<string, object> = {};
  for (const [model, label, count] of [
    ['Task', 'USER', 50 * options.rounds],
    ['Plain', 'USER, no directives', 5 * options.rounds],
  ] as const) {
    const samples: Awaited<ReturnType<typeof createAndUpdate>>[] = [];
    while (samples.length < count) samples.push(await createAndUpdate(model));
    for (const action of ['create', 'update'] as const)
      rows[`${action}, ${label}`] = summarize(samples.map((sample) => sample[action]));
  }
  console.log(`LOCAL_QUORUM, with regions ${roundTripMs} ms apart`);
  console.table(rows);
}

/** Creates a record, or updates the one with `id`. Throws if the write fails. */
async function timeWrite(
  { origin }: Running,
  token: string,
  { model, id, input }: { model: Model; id?: string; input: object },
): Promise<Timed> {
  const rest = 'input: $input, idempotencyKey: $once, consistency: LOCAL_QUORUM';
  const query =
    id === undefined
      ? `mutation ($input: Create${model}Input!, $once: String) { result: create${model}(${rest}) { id receipt { level } } }`
      : `mutation ($id: ID!, $input: Update${model}Input!, $once: String) { result: update${model}(id: $id, ${rest}) { id receipt { level } } }`;
  const startMs = performance.now();
  const text = await post(origin, { query, variables: { id, input, once: randomUUID() } }, token);
  const ms = performance.now() - startMs;
  const { data } = JSON.parse(text) as {
    data?: { result: { id: string; receipt: { level: string } } } | null;
  };
  if (!data) throw new Error(`cannot write a ${model}: ${text.slice(0, 500)}`);
  return { id: data.result.id, level: data.result.receipt.level, ms };
}

/** A write that took less than a round trip cannot have waited for a far replica. */
export function summarize(samples: readonly Timed[]): object {
  const latencies = samples.map(({ ms }) => ms);
  return {
    'median ms': Number(median(latencies).toFixed(1)),
    'max ms': Number(Math.max(...latencies).toFixed(1)),
    'under a round trip': `${latencies.filter((ms) => ms < roundTripMs).length} of ${samples.length}`,
    'ran at': [...new Set(samples.map(({ level }) => level))].join(', '),
  };
}
