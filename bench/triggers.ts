/** Measures what a trigger costs the writes, how soon it runs, and the heap beside a large backlog. */
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { putAll, startGateway } from './datasets/setup.ts';
import { filler } from './harness/load.ts';
import { valueBytes, type Options } from './harness/options.ts';
import { post } from './harness/post.ts';
import { repeat } from './harness/repeat.ts';
import { runParts } from './harness/run-parts.ts';
import { median, whole } from './harness/table.ts';
import { compare, type Case } from './models/rounds.ts';

const clients = 32;
const title = filler(valueBytes);
const extensions = fileURLToPath(new URL('triggers/server.ts', import.meta.url));
/** The number of times that the heap is measured while the backlog grows, and again while it drains. */
const heapSamples = 5;
const patienceMs = 300_000;

const sdl = `
  type Watched @model { id: ID! @generated title: String! sentAtMs: Float }
  type Unwatched @model { id: ID! @generated title: String! sentAtMs: Float }
  type Timed @model { id: ID! @generated title: String! sentAtMs: Float }
  type Held @model { id: ID! title: String! }`;

/** Starts a gateway with the schema. `ask` returns the field `it`, and throws for any error. */
async function open(options: Options, settings = {}) {
  const gateway = await startGateway(options, { settings });
  const ask = async <Result>(query: string, variables = {}): Promise<Result> => {
    const reply = await post(gateway.origin, { query, variables });
    if (reply.includes('"errors"')) throw new Error(`${query} failed: ${reply.slice(0, 500)}`);
    return (JSON.parse(reply) as { data: { it: Result } }).data.it;
  };
  await ask('mutation ($sdl: String!) { pushSchema(sdl: $sdl) { version } }', { sdl });
  return {
    gateway,
    ask,
    create: (model: string) =>
      ask(`mutation ($input: Create${model}Input!) { create${model}(input: $input) { id } }`, {
        input: { title, sentAtMs: Date.now() },
      }),
    calls: () => ask<number>('{ it: calls }'),
    [Symbol.asyncDispose]: () => gateway.stop(),
  };
}

type App = Awaited<ReturnType<typeof open>>;

async function waitFor(what: string, isDone: () => Promise<boolean>, everyMs = 10): Promise<void> {
  const untilMs = performance.now() + patienceMs;
  while (!(await isDone())) {
    if (performance.now() > untilMs) throw new Error(`gave up waiting for ${what}`);
    await sleep(everyMs);
  }
}

/** A round lasts until its last handler has run, so work that is left over counts too. */
async function createWatched(app: App, seconds: number) {
  const [before, startMs] = [await app.calls(), performance.now()];
  const load = await repeat(() => app.create('Watched'), clients, seconds);
  await waitFor('the handlers', async () => (await app.calls()) >= before + load.requests);
  return { ...load, perSecond: (1_000 * load.requests) / (performance.now() - startMs) };
}

async function rates(options: Options): Promise<void> {
  await using plain = await open(options);
  await using app = await open(options, { extensions });
  const baseline = 'no triggers';
  const caseOf = (name: string, { gateway }: App, run: Case['run']): Case => ({
    ...{ name, running: gateway, operation: 'put', keys: 0, run },
    baseline: name === baseline ? undefined : baseline,
  });
  const createUnwatched = (own: App) => (seconds: number) =>
    repeat(() => own.create('Unwatched'), clients, seconds);
  console.log('Aim: creations with a trigger that does nothing reach 0.9 of those without');
  const cases = [
    caseOf(baseline, plain, createUnwatched(plain)),
    caseOf('a trigger on another model', app, createUnwatched(app)),
    caseOf('a trigger on this model', app, (seconds) => createWatched(app, seconds)),
  ];
  await compare(cases, { ...options, seconds: 3 * options.seconds });
}

async function delay(options: Options): Promise<void> {
  await using app = await open(options, { extensions });
  await createWatched(app, options.warmUpSeconds);
  const count = 50 * options.rounds;
  for (let turn = 0; turn < count; turn += 1) {
    await app.create('Timed');
    // The pauses vary, so that the writes do not keep step with the reads of the logs.
    await sleep((turn * 37) % 100);
  }
  const read = () => app.ask<number[]>('{ it: delaysMs }');
  await waitFor('the handlers', async () => (await read()).length >= count);
  const delaysMs = (await read()).toSorted((a, b) => a - b);
  console.log('Aim: the median time from sending a write to its handler is under 100 ms');
  const p99 = delaysMs[Math.ceil(0.99 * delaysMs.length) - 1];
  console.table([{ writes: count, 'median ms': median(delaysMs), 'p99 ms': p99 }]);
}

async function backlog(options: Options, { records }: { records: number }): Promise<void> {
  await using app = await open(options, { extensions });
  await createWatched(app, options.warmUpSeconds);
  const before = await app.calls();
  const rows: object[] = [];
  const sample = async (phase: string, waiting: number) => {
    const bytes = await app.ask<number>('{ it: heapBytes }');
    rows.push({ phase, backlog: waiting, 'heap MiB': Math.round(bytes / 1_048_576) });
  };
  const reported = async () => {
    const query = '{ it: tenant { jobs { backlog } } }';
    const { jobs } = await app.ask<{ jobs: { backlog: number | null }[] }>(query);
    return jobs.reduce((sum, job) => sum + (job.backlog ?? 0), 0);
  };
  const marks = Array.from({ length: heapSamples }, (_, at) =>
    Math.round((records * (at + 1)) / heapSamples),
  );
  await sample('before', 0);
  for (const [step, mark] of marks.entries()) {
    const from = marks[step - 1] ?? 0;
    const keys = Array.from({ length: mark - from }, (_, at) => String(from + at));
    await putAll(
      app.gateway,
      'Held',
      keys.map((key) => ({ key, value: { title } })),
    );
    await waitFor('the backlog', async () => (await reported()) >= mark, 250);
    await sample('growing', await reported());
  }
  const startMs = performance.now();
  await app.ask('mutation { release }');
  const handled = async () => (await app.calls()) - before;
  for (const mark of marks) {
    await waitFor('the handlers', async () => (await handled()) >= mark, 50);
    await sample('draining', Math.max(0, records - (await handled())));
  }
  const seconds = (performance.now() - startMs) / 1_000;
  await waitFor('an empty backlog', async () => (await reported()) === 0, 250);
  console.log(`Aim: the heap does not grow with a backlog of ${whole(records)} records`);
  console.table(rows);
  console.log(`It drained in ${seconds.toFixed(1)} s, with ${whole(await handled())} calls.`);
}

await runParts({ rates, delay, backlog }, { records: 100_000 });
