import { randomUUID } from 'node:crypto';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { startTestCluster } from '../support/cluster.ts';
import { Quorate } from '../support/quorate.ts';
import { eventually } from '../support/store.ts';
import { mustSend, userToken } from '../support/user-requests.ts';

const inBoard = (name) => fileURLToPath(new URL(`../../examples/board/${name}`, import.meta.url));
const waitMs = 180_000;
const tasksPerBoard = 100;
const quorate = new Quorate();
let cluster;
let gateways;

beforeAll(async () => {
  cluster = await startTestCluster();
  const config = quorate.configure('gateway.json', {
    replicas: cluster.replicas.map(({ id, url }) => ({ id, url })),
    signingKeys: ['a signing key for tests, long enough'],
    listen: { port: 0, host: '127.0.0.1' },
    auth: { anonymousTenant: 'demo' },
    extensions: inBoard('server.ts'),
  });
  gateways = [];
  while (gateways.length < 3) gateways.push(await quorate.serve(config));
  const push = quorate.run(['push', inBoard('schema.graphql'), '--url', gateways[0].origin]);
  expect(await push.ended).toBe(0);
  for (const { url } of gateways)
    await eventually(() => mustSend(url, '{ notes { nodes { id } } }'));
}, waitMs);
afterAll(async () => {
  await quorate.close();
  await cluster?.stop();
});

async function successfulCalls({ origin }) {
  const text = await (await fetch(`${origin}/metrics`)).text();
  return Number(/^quorate_trigger_calls_total\{.*outcome="OK".*\} (\d+)$/m.exec(text)?.[1] ?? 0);
}

/** Waits until the count of a gateway's calls grows, and kills that gateway. */
async function killTriggerRunner() {
  const counts = () => Promise.all(gateways.map(successfulCalls));
  const before = await counts();
  let runner;
  await eventually(async () => {
    const now = await counts();
    runner = gateways.find((_, index) => now[index] >= before[index] + 10);
    expect(runner).toBeDefined();
  }, waitMs);
  gateways = gateways.filter((gateway) => gateway !== runner);
  runner.program.child.kill('SIGKILL');
  await runner.program.ended;
}

test(
  'tasks are numbered 1 to N on each board, although the gateway that runs the trigger is killed twice',
  async () => {
    const token = await userToken(gateways[0].url, { sub: 'ada' });
    let turn = 0;
    const ask = (query, variables) =>
      mustSend(gateways[turn++ % gateways.length].url, query, variables, token);
    const boardIds = [];
    for (const name of ['One', 'Two', 'Three']) {
      const create = `mutation { createBoard(input: { name: "${name}", memberIds: ["ada"] }) { id } }`;
      boardIds.push((await ask(create)).createBoard.id);
    }

    // A request that dies with its gateway is repeated on another one, with the same key.
    const createTask = (boardId, key = randomUUID()) =>
      eventually(
        () =>
          ask(
            'mutation ($input: CreateTaskInput!, $key: String) { createTask(input: $input, idempotencyKey: $key) { id } }',
            { key, input: { boardId, title: 't', assigneeId: 'ada', due: '2030-01-01T00:00:00Z' } },
          ),
        waitMs,
      );
    const createOnEachBoard = (count) =>
      Promise.all(
        [...boardIds, ...boardIds].map(async (boardId) => {
          for (let made = 0; made < count / 2; made++) await createTask(boardId);
        }),
      );
    const read = async (id) =>
      (
        await ask(`{ board(id: "${id}") {
          activeAt
          tasks(first: ${2 * tasksPerBoard}) { nodes { id number _meta { updatedAt } } }
        } }`)
      ).board;
    const allTasks = async () =>
      (await Promise.all(boardIds.map(read))).flatMap(({ tasks }) => tasks.nodes);

    const numbered = [];
    for (let kills = 0; kills < 2; kills++) {
      await Promise.all([createOnEachBoard(tasksPerBoard / 2), killTriggerRunner()]);
      numbered.push(...(await allTasks()).filter(({ number }) => number !== null));
    }

    const oneToN = Array.from({ length: tasksPerBoard }, (_, index) => index + 1);
    for (const id of boardIds) {
      await eventually(async () => {
        const { activeAt, tasks } = await read(id);
        expect(tasks.nodes.map(({ number }) => number).sort((a, b) => a - b)).toEqual(oneToN);
        const times = tasks.nodes.map(({ _meta }) => Date.parse(_meta.updatedAt));
        expect(Date.parse(activeAt)).toBe(Math.max(...times));
      }, waitMs);
      expect(
        await mustSend(gateways[0].url, `{ taskCounter(id: "${id}") { lastNumber } }`),
      ).toEqual({
        taskCounter: { lastNumber: tasksPerBoard },
      });
    }
    const last = new Map((await allTasks()).map(({ id, number }) => [id, number]));
    expect(numbered).not.toEqual([]);
    expect(numbered.filter(({ id, number }) => last.get(id) !== number)).toEqual([]);
  },
  3 * waitMs,
);
