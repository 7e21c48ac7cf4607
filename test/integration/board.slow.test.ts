import { execFile } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { axeViolations, hasBrowser, launchBrowser, overflowPixels } from '../support/browser.ts';
import { startTestCluster } from '../support/cluster.ts';
import { runProgram } from '../support/process.ts';
import { Quorate } from '../support/quorate.ts';
import { eventually } from '../support/store.ts';
import { mustSend, send, userToken } from '../support/user-requests.ts';

const path = (name) => fileURLToPath(new URL(`../../${name}`, import.meta.url));
const board = path('examples/board');
const waitMs = 60_000;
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
    extensions: join(board, 'server.ts'),
  });
  gateways = [await quorate.serve(config), await quorate.serve(config)];
  const push = quorate.run(['push', join(board, 'schema.graphql'), '--url', gateways[0].origin]);
  expect([await push.ended, push.output()]).toEqual([0, expect.stringContaining('version 1')]);
  for (const { url } of gateways)
    await eventually(() => mustSend(url, '{ notes { nodes { id } } }'));
});
afterAll(async () => {
  await quorate.close();
  await cluster?.stop();
});

test('the components have no cache, subscription or retry code (control: the Apollo example does)', () => {
  const glue =
    /\b(cache|optimisticResponse|subscri\w+|refetchQueries|pollInterval|idempotencyKey)\b/;
  const files = readdirSync(join(board, 'src')).filter((name) => !name.includes('.generated.'));
  expect(files).toContain('board.tsx');
  expect(files.filter((name) => glue.test(readFileSync(join(board, 'src', name), 'utf8')))).toEqual(
    [],
  );
  expect(readFileSync(path('examples/apollo/main.ts'), 'utf8')).toMatch(glue);
});

test('the generated types are up to date', async () => {
  const env = {
    PATH: process.env.PATH,
    QUORATE_URL: gateways[0].origin,
    JITI_ALIAS: JSON.stringify({
      'quorate-client/codegen': path('packages/client/src/codegen.ts'),
    }),
  };
  const args = [path('node_modules/.bin/graphql-codegen'), '--check'];
  const { stdout } = await promisify(execFile)(process.execPath, args, { cwd: board, env });
  expect(stdout).toContain('Generate to src/api.generated.ts');
  const check = quorate.run(['check', join(board, 'schema.graphql'), '--print-types']);
  expect([await check.ended, check.output()]).toEqual([
    0,
    readFileSync(join(board, 'server.generated.ts'), 'utf8'),
  ]);
});

describe('the rules', () => {
  const tokens = {};
  const day = '"2030-01-01T00:00:00Z"';
  const write = (field) => `mutation { ${field} { id } }`;
  const as = (user, query) => mustSend(gateways[0].url, query, {}, tokens[user]);
  const codeOf = async (user, query) =>
    (await send(gateways[0].url, query, {}, tokens[user])).errors?.[0].extensions.code;
  const newTask = (boardId, assigneeId, more = '') =>
    `createTask(input: { title: "t", due: ${day}, boardId: "${boardId}", assigneeId: "${assigneeId}" ${more} })`;
  const newTransfer = (boardId, more = '') =>
    `createTransfer(input: { boardId: "${boardId}", direction: IN, title: "t" ${more} })`;
  const newNote = (more = '') => `createNote(input: { text: "n" ${more} })`;
  const lists = ['boards', 'tasks', 'transfers', 'notes'];
  const allIds = `{ ${lists.map((name) => `${name} { nodes { id _meta { revision } } }`).join(' ')} }`;
  /** Waits until the trigger has nothing left to write. */
  const triggered = () =>
    eventually(async () => {
      const query =
        '{ tasks { nodes { boardId numberedOn board { activeAt } _meta { updatedAt } } } }';
      for (const task of (await as('admin', query)).tasks.nodes) {
        expect(task.numberedOn).toBe(task.boardId);
        expect(Date.parse(task.board.activeAt)).toBeGreaterThanOrEqual(
          Date.parse(task._meta.updatedAt),
        );
      }
    }, waitMs);

  // Olga owns "team" and "own". Max is a member of "team". Sam owns only "other". Only an administrator chooses IDs.
  beforeAll(async () => {
    for (const [sub, boards] of Object.entries({
      olga: ['team', 'own'],
      max: [],
      sam: ['other'],
    })) {
      tokens[sub] = await userToken(gateways[0].url, { sub });
      await as(sub, write(`createUser(input: { id: "${sub}", name: "${sub}" })`));
      await as('admin', write(newNote(`id: "${sub}", ownerId: "${sub}"`)));
      for (const id of boards) {
        const input = `{ id: "${id}", name: "b", ownerId: "${sub}", memberIds: ["${sub}"] }`;
        await as('admin', write(`createBoard(input: ${input})`));
        await as('admin', write(newTask(id, sub, `id: "${id}"`)));
        await as(sub, write(newTransfer(id)));
      }
    }
    await as('olga', write('updateBoard(id: "team", input: { memberIds: { add: ["max"] } })'));
    await triggered();
  });

  test('show each user only their boards and notes', async () => {
    const counts = async (user) =>
      Object.values(await as(user, allIds)).map(({ nodes }) => nodes.length);
    expect(await counts('olga')).toEqual([2, 2, 2, 1]);
    expect(await counts('max')).toEqual([1, 1, 1, 1]);
    const olgas = `{
      note(id: "olga") { id }
      tasksByAssignee(assigneeId: "olga") { nodes { id } }
      boardsByMember(memberIds: "olga") { nodes { id } }
    }`;
    const none = { nodes: [] };
    expect(await as('sam', olgas)).toEqual({
      note: null,
      tasksByAssignee: none,
      boardsByMember: none,
    });
    expect((await as('olga', olgas)).tasksByAssignee.nodes).toHaveLength(2);
  });

  test('let every list of the app read an index', async () => {
    const query = readFileSync(join(board, 'src/operations.graphql'), 'utf8');
    const variables = { me: 'olga', boardId: 'team', status: 'TODO' };
    const indexes = {
      MyBoards: ['byBoard', 'byMember'],
      BoardTasks: ['byBoard'],
      MyOpenTasks: ['byAssignee'],
      RecentTransfers: ['byBoard'],
      MyNotes: ['byOwner'],
    };
    for (const [operationName, expected] of Object.entries(indexes)) {
      const response = await fetch(gateways[0].url, {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify({ query, operationName, variables, extensions: { plan: true } }),
      });
      const { errors, extensions } = await response.json();
      expect(errors).toBeUndefined();
      expect(new Set(extensions.plan.map(({ index }) => index))).toEqual(new Set(expected));
    }
  });

  test('reject writes outside a user’s boards, and change nothing', async () => {
    const before = await mustSend(gateways[0].url, allIds);
    const rejected = [
      ['sam', 'updateBoard(id: "team", input: { memberIds: { add: ["sam"] } })', 'NOT_FOUND'],
      [
        'sam',
        'updateTask(id: "team", input: { boardId: "other", assigneeId: "sam" })',
        'NOT_FOUND',
      ],
      ['sam', 'deleteTask(id: "team")', 'NOT_FOUND'],
      ['sam', 'deleteNote(id: "olga")', 'NOT_FOUND'],
      ['sam', 'updateTask(id: "other", input: { boardId: "team", assigneeId: "olga" })'],
      ['sam', 'createBoard(input: { id: "team", name: "b", memberIds: ["sam"] })'],
      ['sam', 'createBoard(input: { name: "b", ownerId: "olga", memberIds: ["sam"] })'],
      ['sam', newTask('team', 'olga')],
      ['sam', newTransfer('team')],
      ['sam', newNote('ownerId: "olga"')],
      ['sam', newNote(`createdAt: ${day}`)],
      ['sam', 'updateUser(id: "olga", input: { name: "nobody" })'],
      ['sam', 'updateUser(id: "sam", input: { name: "ölga" })', 'BAD_USER_INPUT'],
      ['sam', 'updateUser(id: "sam", input: { name: "Olga" })', 'UNIQUE_VIOLATION'],
      ['sam', 'updateUser(id: "sam", input: { name: "olga" })', 'UNIQUE_VIOLATION'],
      ['max', 'updateBoard(id: "team", input: { memberIds: { add: ["sam"] } })'],
      ['max', 'updateBoard(id: "team", input: { ownerId: "max" })', 'BAD_USER_INPUT'],
      ['max', 'updateTask(id: "team", input: { assigneeId: "sam" })'],
      ['max', newTask('team', 'sam')],
      ['max', newTransfer('team', 'userId: "olga"')],
      ['max', newTask('team', 'max', 'number: 7')],
      ['max', 'updateTask(id: "team", input: { number: 7 })'],
      ['max', 'updateTask(id: "team", input: { numberedOn: "own" })'],
      ['olga', `updateBoard(id: "team", input: { activeAt: ${day} })`],
      ['olga', 'createTaskCounter(input: { id: "new", lastNumber: 7 })'],
      ['olga', 'deleteBoard(id: "team")'],
      ['olga', 'updateBoard(id: "team", input: { memberIds: { remove: ["olga"] } })'],
    ];
    const codes = [];
    for (const [user, field] of rejected) codes.push([field, await codeOf(user, write(field))]);
    const expected = ([, field, code = 'FORBIDDEN']) => [field, code];
    expect(codes).toEqual(rejected.map(expected));
    expect(await mustSend(gateways[0].url, allIds)).toEqual(before);
  });

  test('let a move happen completely or not at all', async () => {
    const move = (logTo) => `mutation @transaction {
      updateTask(id: "team", input: { boardId: "own" }) { id }
      out: ${newTransfer('team')} { id }
      in: ${newTransfer(logTo)} { id }
    }`;
    const state = async () => {
      const { task, transfers } = await as(
        'olga',
        '{ task(id: "team") { boardId } transfers { nodes { id } } }',
      );
      return [task.boardId, transfers.nodes.length];
    };
    expect(await codeOf('olga', move('other'))).toBe('FORBIDDEN');
    expect(await state()).toEqual(['team', 2]);
    await as('olga', move('own'));
    expect(await state()).toEqual(['own', 4]);
  });

  test('show the new number of a moved task, and hide which board gave it', async () => {
    await triggered();
    const query = '{ moved: task(id: "team") { number numberedOn } task(id: "own") { number } }';
    expect(await as('olga', query)).toEqual({
      moved: { number: 2, numberedOn: null },
      task: { number: 1 },
    });
  });
});

(hasBrowser() ? describe : describe.skip)('two users on two gateways', () => {
  let browser;
  let server;
  let ada;
  let ben;
  const problems = [];
  /** Everything that Ben's gateway sends to his browser. */
  const sentToBen = [];

  const press = (page, name) => page.getByRole('button', { name, exact: true }).press('Enter');
  const region = (page, name) => page.getByRole('region', { name });
  const titles = (page, name) => region(page, name).locator('.title').allInnerTexts();
  const counts = (page) => page.locator('.column h2 small').allInnerTexts();
  const boardNames = (page) => page.locator('nav li').allTextContents();
  const saved = (page) => page.getByText('All changes saved').waitFor();
  const until = (check) => eventually(check, waitMs);

  async function enter(scope, label, text) {
    await scope.getByLabel(label).fill(text);
    await scope.getByLabel(label).press('Enter');
  }

  async function edit(page, title, { Title, Due, ...choices }) {
    await press(page.getByRole('main'), title);
    const dialog = page.getByRole('dialog');
    if (Title) await dialog.getByLabel('Title').fill(Title);
    if (Due) await dialog.getByLabel('Due').fill(Due);
    for (const [name, label] of Object.entries(choices))
      await dialog.getByRole('combobox', { name }).selectOption({ label });
    await press(dialog, choices.Board ? 'Move' : 'Save');
    await dialog.waitFor({ state: 'detached' });
  }

  async function expectColumns(expected) {
    for (const page of [ada, ben]) {
      const shown = () =>
        Promise.all(['To do', 'In progress', 'Done'].map((name) => titles(page, name)));
      await until(async () => expect(await shown()).toEqual(expected));
      const totals = expected.map(({ length }) => length);
      await until(async () => {
        expect(await counts(page)).toEqual(totals.map(String));
        expect(await boardNames(page)).toContain(`Launch ${totals[0] + totals[1]} open`);
      });
      await saved(page);
    }
  }

  async function open(origin, received = []) {
    const page = await browser.newPage({ viewport: { width: 1400, height: 900 } });
    page.setDefaultTimeout(waitMs);
    page.on('pageerror', (error) => problems.push(error.message));
    page.on('websocket', (socket) =>
      socket.on('framereceived', ({ payload }) => received.push(payload)),
    );
    page.on('response', async (response) => {
      if (response.url().endsWith('/graphql')) received.push(await response.text().catch(() => ''));
    });
    await page.goto(origin);
    return page;
  }

  beforeAll(async () => {
    const args = [
      'board',
      join(quorate.directory, 'board'),
      ...gateways.map(({ origin }) => origin),
    ];
    server = runProgram('test/support/serve-example.ts', args, { QUORATE_URL: gateways[0].origin });
    browser = await launchBrowser();
    const [, first, second] = await server.waitForOutput(/serving (\S+) (\S+) \n/, 120_000);
    [ada, ben] = [await open(first), await open(second, sentToBen)];
  });
  afterAll(async () => {
    await browser?.close();
    server?.child.kill();
  });

  // Each test continues from the previous one.
  test('choose unique names and share a board', async () => {
    await press(ada, 'Sign in as Ada');
    await press(ben, 'Sign in as Ben');
    await enter(ada, 'Choose a user name', 'ada');
    await ada.getByRole('heading', { name: 'Welcome, ada' }).waitFor();
    await enter(ben, 'Choose a user name', 'ADA');
    await ben.getByText('That name is taken.').waitFor();
    expect(await axeViolations(ben)).toEqual([]);
    await enter(ben, 'Choose a user name', 'ben');
    await ben.getByText('No boards yet.').waitFor();

    await enter(ada, 'New board', 'Secret plans');
    await ada.getByRole('heading', { name: 'Secret plans' }).waitFor();
    await enter(region(ada, 'To do'), 'Add task', 'Secret task');
    await enter(ada, 'Add note', 'Secret note');
    await enter(ada, 'New board', 'Launch');
    await ada.getByRole('heading', { name: 'Launch' }).waitFor();
    await enter(ada, 'Add member', 'Ben');
    for (const [index, title] of ['Design', 'Build', 'Test', 'Hire'].entries()) {
      await enter(region(ada, 'To do'), 'Add task', title);
      await edit(ada, title, { Due: `2020-01-0${index + 1}` });
    }
    await expectColumns([['Design', 'Build', 'Test', 'Hire'], [], []]);
    for (const page of [ada, ben]) {
      const numbers = () => region(page, 'To do').locator('.number').allInnerTexts();
      await until(async () => expect((await numbers()).sort()).toEqual(['#1', '#2', '#3', '#4']));
      await page.getByText('Last active').waitFor();
    }
  });

  test('lose no edit while a replica is killed and one of them is offline', async () => {
    await Promise.all([
      cluster.kill(cluster.replicas[0].id),
      press(ada, 'Start Design'),
      edit(ben, 'Test', { Assignee: 'ben' }),
    ]);
    await expectColumns([['Build', 'Test', 'Hire'], ['Design'], []]);

    await ben.context().setOffline(true);
    await edit(ben, 'Build', { Title: 'Build it' });
    await enter(region(ben, 'To do'), 'Add task', 'Ship');
    await press(ben, 'Finish Design');
    await ben.getByText('Offline. 3 changes are saved on this device.').waitFor();
    expect(await titles(ben, 'Done')).toEqual(['Design']);
    await until(async () => expect(await counts(ben)).toEqual(['4', '0', '1']));
    await edit(ada, 'Build', { Assignee: 'ben', Due: '2020-01-09' });
    await edit(ada, 'Hire', { Board: 'Secret plans' });
    await saved(ada);
    await ben.context().setOffline(false);

    const columns = [['Test', 'Build it', 'Ship'], [], ['Design']];
    await expectColumns(columns);
    await until(async () => {
      expect(await titles(ben, 'My open tasks')).toEqual(['Test', 'Build it', 'Ship']);
      expect(await titles(ada, 'My open tasks')).toEqual(['Hire', 'Secret task']);
      expect(await boardNames(ada)).toEqual(['Launch 3 open', 'Secret plans 2 open']);
    });
    await ben.getByText('ada moved Hire to another board').waitFor();
    await ben.reload();
    await expectColumns(columns);
    for (const page of [ada, ben])
      expect(await page.getByRole('alert').allInnerTexts()).toEqual([]);
  });

  test('find no accessibility violations, on a desktop or a phone', async () => {
    expect(await axeViolations(ada)).toEqual([]);
    await ada.setViewportSize({ width: 390, height: 844 });
    await ada.emulateMedia({ colorScheme: 'dark' });
    expect([await overflowPixels(ada), await axeViolations(ada)]).toEqual([0, []]);
    await press(ada.getByRole('main'), 'Ship');
    await ada.getByRole('dialog').waitFor();
    expect(await axeViolations(ada)).toEqual([]);
    await ada.keyboard.press('Escape');
    await until(async () => expect(await ada.locator(':focus').innerText()).toBe('Ship'));
  });

  test('see nothing private, and nothing of a board after leaving it', async () => {
    await press(ada, 'Remove ben');
    await ben.getByText('No boards yet.').waitFor();
    await ben.getByText('Nothing is assigned to you.').waitFor();
    expect(await ben.locator('body').innerText()).not.toMatch(/Launch|Build it/);
    expect(await ada.locator('body').innerText()).toMatch(
      /Secret plans.*Secret task.*Secret note/s,
    );
    expect(sentToBen.join()).toContain('Build it');
    expect(sentToBen.join()).not.toContain('Secret');

    await press(ada, 'Sign out');
    await press(ada, 'Sign in as Ben');
    await ada.getByText('No notes.').waitFor();
    expect(await ada.content()).not.toContain('Secret');
    expect(problems).toEqual([]);
  });
});
