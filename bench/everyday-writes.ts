/** Measures upserts, batches and private fields, each beside the operation that it should keep up with. */
import { randomUUID } from 'node:crypto';
import { signIn, startGateway } from './datasets/setup.ts';
import type { Running } from './harness/contender.ts';
import { filler, userAt } from './harness/load.ts';
import { valueBytes, type Options } from './harness/options.ts';
import { post } from './harness/post.ts';
import { repeat } from './harness/repeat.ts';
import { runParts } from './harness/run-parts.ts';
import { compare, type Case } from './models/rounds.ts';
import { roundTripMs, summarize } from './models/writes.ts';

const [batchSize, pageSize] = [500, 50];
const text = filler(valueBytes);

const sdl = `
  type Mark @model
    @allow(to: [CREATE], when: "newValue.userId == auth.sub")
    @allow(to: [READ, UPDATE], when: "value.userId == auth.sub") {
    id: ID! @generated(from: ["userId", "issueId"])
    userId: ID! @createdBy
    issueId: ID! @immutable
    note: String!
  }
  type Line @model { id: ID! title: String! amount: Int! }
  type Person @model @allow(to: [READ]) { id: ID! name: String! email: String }
  type Member @model @allow(to: [READ]) {
    id: ID!
    name: String!
    email: String @allow(to: [READ], when: "key == auth.sub")
  }`;

interface Written {
  readonly id: string;
  readonly receipt: { readonly level: string };
}

/** Starts a gateway with the schema. `ask` returns the field `it`, and throws for any error, also of one record. */
async function open(options: Options, variant?: Parameters<typeof startGateway>[1]) {
  const gateway = await startGateway(options, variant);
  const ask = async <Result>(query: string, variables = {}, token?: string): Promise<Result> => {
    const reply = await post(gateway.origin, { query, variables }, token);
    if (reply.includes('"message"')) throw new Error(`${query} failed: ${reply.slice(0, 500)}`);
    return (JSON.parse(reply) as { data: { it: Result } }).data.it;
  };
  await ask('mutation ($sdl: String!) { pushSchema(sdl: $sdl) { version } }', { sdl });
  const [token] = await signIn(gateway, 1);
  /** A user's write of one mark, with an idempotency key as the client sends. It must run at its own level. */
  const writeMark = async (action: 'upsert' | 'update', id: string, level: string) => {
    const target = action === 'upsert' ? 'input: { issueId: $id,' : 'id: $id, input: {';
    const query = `mutation ($id: ID!, $once: String!) { it: ${action}Mark(${target} note: $once }, idempotencyKey: $once, consistency: ${level}) { id receipt { level } } }`;
    const written = await ask<Written>(query, { id, once: randomUUID() }, token);
    if (written.receipt.level !== level)
      throw new Error(`${action}Mark ran at ${written.receipt.level}`);
    return written;
  };
  return { gateway, ask, token, writeMark, [Symbol.asyncDispose]: () => gateway.stop() };
}

type App = Awaited<ReturnType<typeof open>>;
type Send = (turn: number) => Promise<unknown>;

/** Returns a case for each request. The first is the baseline of the others. */
function casesOf(running: Running, clients: number, requests: Record<string, Send>): Case[] {
  const [baseline] = Object.keys(requests);
  let turn = 0;
  return Object.entries(requests).map(([name, send]) => ({
    name,
    running,
    operation: 'put',
    keys: 0,
    baseline: name === baseline ? undefined : baseline,
    run: (seconds) => repeat(() => send(turn++), clients, seconds),
  }));
}

async function upserts(app: App, options: Options): Promise<void> {
  const ids: string[] = [];
  while (ids.length < 1_000) {
    const issues = Array.from({ length: 20 }, (_, at) => String(ids.length + at));
    const marks = await Promise.all(issues.map((id) => app.writeMark('upsert', id, 'QUORUM')));
    ids.push(...marks.map(({ id }) => id));
  }
  console.log('Aim: an upsert with a derived ID reaches 0.9 of an update');
  const cases = casesOf(app.gateway, 32, {
    update: (turn) => app.writeMark('update', ids[turn % ids.length], 'QUORUM'),
    'upsert, existing': (turn) => app.writeMark('upsert', String(turn % ids.length), 'QUORUM'),
    'upsert, new': (turn) => app.writeMark('upsert', `new-${turn}`, 'QUORUM'),
  });
  await compare(cases, options);
}

async function regions(options: Options): Promise<void> {
  await using app = await open(options, { regions: { names: ['eu', 'us'], roundTripMs } });
  const upsert = async (issue: string) => {
    const startMs = performance.now();
    const { id, receipt } = await app.writeMark('upsert', issue, 'LOCAL_QUORUM');
    return { id, level: receipt.level, ms: performance.now() - startMs };
  };
  await repeat(() => upsert(randomUUID()), 1, options.warmUpSeconds);
  const rows: Record<string, object> = {};
  for (const name of ['upsert, new', 'upsert, existing']) {
    const samples = [];
    while (samples.length < 25 * options.rounds) samples.push(await upsert(String(samples.length)));
    rows[name] = summarize(samples);
  }
  console.log(`Aim: an upsert at LOCAL_QUORUM does not wait for a region ${roundTripMs} ms away`);
  console.table(rows);
}

async function batches(app: App, options: Options): Promise<void> {
  const inputs = Array.from({ length: batchSize }, (_, amount) => ({ title: text, amount }));
  const put = (idempotencyKey?: string) =>
    app.ask(
      'mutation ($items: [PutItem!]!) { putMany(keyspace: "Line", items: $items) { results { key error { message } } } }',
      { items: inputs.map((value) => ({ key: randomUUID(), value, idempotencyKey })) },
    );
  const create = (once?: string) =>
    app.ask(
      'mutation ($inputs: [CreateLineInput!]!, $once: String) { createLines(inputs: $inputs, idempotencyKey: $once) { results { id error { message } } } }',
      { inputs, once },
    );
  const pairs: Record<string, () => Promise<unknown>>[] = [
    { putMany: () => put(), createLines: () => create() },
    { 'putMany, keyed': () => put(randomUUID()), 'createLines, keyed': () => create(randomUUID()) },
  ];
  console.log(`Aim: createXs of ${batchSize} reaches 0.8 of putMany`);
  await compare(
    pairs.flatMap((pair) => casesOf(app.gateway, 2, pair)),
    options,
  );
  for (const [name, send] of pairs.flatMap((pair) => Object.entries(pair))) {
    const before = await countStatements(app.gateway);
    await send();
    console.log(`${name}: ${(await countStatements(app.gateway)) - before} statements`);
  }
}

async function countStatements({ origin }: Running): Promise<number> {
  const metrics = await (await fetch(`${origin}/metrics`)).text();
  const series = metrics.matchAll(/^quorate_batch_size_count.* (\d+)$/gm);
  return series.reduce((sum, [, count]) => sum + Number(count), 0);
}

async function fields(app: App, options: Options): Promise<void> {
  const inputs = Array.from({ length: pageSize }, (_, at) => ({
    id: userAt(at),
    name: text,
    email: `${userAt(at)}@example.com`,
  }));
  await app.ask(
    'mutation ($a: [CreatePersonInput!]!, $b: [CreateMemberInput!]!) { createPeople(inputs: $a) { count } createMembers(inputs: $b) { count } }',
    { a: inputs, b: inputs },
  );
  const list = (field: string, shown: number) => async () => {
    const query = `{ it: ${field}(first: ${pageSize}) { nodes { id name email } } }`;
    const { nodes } = await app.ask<{ nodes: { email: string | null }[] }>(query, {}, app.token);
    if (nodes.length !== pageSize || nodes.filter(({ email }) => email).length !== shown)
      throw new Error(`the list of ${field} is wrong`);
  };
  console.log(`Aim: a list of ${pageSize} with a hidden field reaches 0.9 of one without`);
  const lists = { list: list('people', pageSize), 'list, hidden field': list('members', 1) };
  await compare(casesOf(app.gateway, 32, lists), options);
}

async function rates(options: Options): Promise<void> {
  await using app = await open(options);
  await fields(app, options);
  await upserts(app, options);
  // A second has only a few batches.
  await batches(app, { ...options, seconds: 2 * options.seconds });
}

await runParts({ rates, regions });
