import { afterAll, afterEach, beforeAll, expect } from '@jest/globals';
import { updateConsole } from '../../console/build.js';
import {
  axeViolations,
  browserTest,
  hasBrowser,
  launchBrowser,
  openPage,
  overflowPixels,
} from '../support/browser.ts';
import { send } from '../support/edge.ts';
import { startRealEdge } from '../support/real-edge.ts';
import { eventually } from '../support/store.ts';

// The tests share one cluster. The last one kills a replica.

const markup = '<img src=x onerror="document.title=1">';
const big = '9007199254740993';
const schema = `
  type Task @model @allow(to: [READ, UPDATE], when: "value.title == auth.sub")
    @index(name: "byStatus", fields: ["status", "due"]) {
    id: ID!
    title: String! @unique
    status: Status! @default(value: "OPEN")
    due: DateTime
    points: Int
    urgent: Boolean! @default(value: false)
    votes: Int! @counter
    tags: [String!]! @set
  }
  enum Status { OPEN DONE }
  type Book @model @allow(to: [READ], when: "value.owner == auth.sub") {
    id: ID!
    title: String! @searchable
    owner: String!
    status: Status!
    pages: Int
    shelf: BookFilter
  }
  type BookFilter { row: Int }
  type Post @model @allow(to: [READ, CREATE, UPDATE], when: "has(auth.sub)") {
    id: ID! @generated
    title: String!
    status: Status! @immutable
    seats: Int! @counter(min: 0, max: 2)
    rooms: Int! @counter(max: 5)
    authorId: ID! @createdBy
    createdAt: DateTime! @createdAt
    updatedAt: DateTime! @updatedAt
  }`;

let edge;
let browser;
let adminKey;
let opened = [];
beforeAll(async () => {
  await updateConsole();
  edge = await startRealEdge({ limits: { scannedRecords: 40 } });
  if (hasBrowser()) browser = await launchBrowser();
  await run('mutation($s: String!) { pushSchema(sdl: $s) { version } }', { s: schema });
  adminKey = await createKey('ADMIN');
});
afterEach(async () => {
  const pages = opened;
  opened = [];
  for (const { page } of pages) await page.close();
  expect(pages.flatMap(({ blocked, problems }) => [...blocked, ...problems])).toEqual([]);
});
afterAll(async () => {
  await browser?.close();
  await edge.close();
});

async function run(query, variables = {}) {
  const { data, errors } = await send(edge, query, { variables });
  expect(errors).toBeUndefined();
  return data;
}

async function createKey(role) {
  const data = await run(`mutation { createApiKey(tenant: "demo", role: ${role}) { secret } }`);
  return data.createApiKey.secret;
}

const create = (name, settings = '') =>
  run(`mutation { createKeyspace(input: { name: "${name}", ${settings} }) { id } }`);

const put = (keyspace, key, json, options = 'overwrite: true') =>
  run(
    `mutation($k: String!, $v: JSON!) {
      put(keyspace: "${keyspace}", key: $k, value: $v, ${options}) { writeId } }`,
    `{"k": ${JSON.stringify(key)}, "v": ${json}}`,
  );

/** Returns the JSON text of a key's value. */
async function stored(keyspace, key) {
  const query = `{ get(keyspace: "${keyspace}", key: "${key}") { entry { current { value } } } }`;
  return /"value":(.*)}}}}}$/s.exec((await send(edge, query)).text)[1];
}

async function open(path, secret = adminKey) {
  const one = await openPage(browser, edge);
  opened.push(one);
  await one.page.addInitScript((credential) => {
    sessionStorage.setItem('quorate.credential', credential);
    // Disable the fallback poll, so that only a subscription can update the grid.
    globalThis.setInterval = () => 0;
  }, secret);
  await one.page.goto(`${edge.origin}/console#/${path}`);
  return one.page;
}

const button = (scope, name) => scope.getByRole('button', { name, exact: true });
const click = (scope, name) => button(scope, name).click();
const see = (scope, text) => scope.getByText(text).first().waitFor();
const field = (page, name) => page.getByRole('dialog').getByLabel(new RegExp(`^${name}`));
const hasFocus = (locator) => locator.evaluate((element) => element === document.activeElement);
const editor = (page) => page.locator('.cell-editor > *');
const rowOf = (page, key) =>
  page.getByRole('row').filter({ has: page.getByRole('link', { name: key, exact: true }) });
const cell = (page, key, position) => rowOf(page, key).locator('td:not(.select)').nth(position);
const sortBy = (page, label) =>
  page.getByRole('columnheader', { name: label }).getByRole('button').click();

const expectKeys = (page, keys) =>
  eventually(async () =>
    expect(await page.locator('[aria-busy=false] tbody th a').allInnerTexts()).toEqual(keys),
  );

const expectCells = (page, key, texts) =>
  eventually(async () =>
    expect(await rowOf(page, key).locator('.cell').allInnerTexts()).toEqual(texts),
  );

async function type(page, key, position, text) {
  await cell(page, key, position).press('Enter');
  await editor(page).fill(text);
}

async function save(page) {
  await editor(page).press('Enter');
  await editor(page).waitFor({ state: 'detached' });
}

async function addFilter(page, path, input, value) {
  await click(page, 'Add filter');
  await field(page, 'Field').selectOption(path);
  await field(page, input).fill(value);
  await page.keyboard.press('Enter');
}

async function addCondition(page, path, condition, enter = async () => undefined) {
  await click(page, 'Add filter');
  await field(page, 'Field').selectOption(path);
  await field(page, 'Condition').selectOption(condition);
  await enter(field(page, 'Value'));
  await click(page, 'Apply filter');
}

async function viewAs(page, user) {
  await click(page, 'View as user');
  await field(page, 'User ID').fill(user);
  await click(page, 'Start viewing');
}

async function expectRefusal(page, name, text) {
  await page
    .locator('.field')
    .filter({ has: page.getByLabel(new RegExp(`^${name}`)) })
    .getByText(text)
    .waitFor();
  expect(await field(page, name).getAttribute('aria-invalid')).toBe('true');
  expect(await hasFocus(field(page, name))).toBe(true);
}

/** Checks the page with axe, and for overflow, on a narrow dark screen and a wide light one. */
async function expectAccessible(page, name) {
  for (const [width, colorScheme] of [
    [390, 'dark'],
    [1400, 'light'],
  ]) {
    await page.setViewportSize({ width, height: 900 });
    await page.emulateMedia({ colorScheme, reducedMotion: 'reduce' });
    const folder = process.env['SCREENSHOTS'];
    if (folder) await page.screenshot({ path: `${folder}/${name}-${width}.png` });
    expect([width, await axeViolations(page), await overflowPixels(page)]).toEqual([width, [], 0]);
  }
}

browserTest('adds, edits and deletes a row with the keyboard', async () => {
  const page = await open('data/demo');
  await see(page, 'No rows yet');
  await button(page, 'Add row').press('Enter');
  await page.getByRole('dialog').waitFor();
  for (const [text, key] of [
    ['ada', 'Tab'],
    ['id', 'Tab'],
    [big, 'Enter'],
  ]) {
    await page.keyboard.type(text);
    await page.keyboard.press(key);
  }
  await expectCells(page, 'ada', [big]);
  await click(page, 'Add field');
  await field(page, 'Field name').fill('city');
  await page.keyboard.press('Enter');
  await expectCells(page, 'ada', [big, 'missing']);
  await page.getByRole('link', { name: 'ada' }).focus();
  for (const key of ['ArrowRight', 'ArrowRight', 'Enter']) await page.keyboard.press(key);
  await editor(page).fill('Bergen');
  await page.keyboard.press('Escape');
  await eventually(async () => expect(await hasFocus(cell(page, 'ada', 1))).toBe(true));
  await type(page, 'ada', 1, '{"name": ');
  await page.keyboard.press('Enter');
  await see(page, 'Invalid JSON');
  await editor(page).fill('Oslo');
  await save(page);
  expect(await stored('demo', 'ada')).toBe(`{"id":${big},"city":"Oslo"}`);
  for (const key of ['End', 'Enter']) await page.keyboard.press(key);
  await see(page.getByRole('dialog'), 'Oslo');
  await put('demo', 'ada', '{"city":"Paris"}');
  await click(page, 'Delete row');
  await see(page.getByRole('dialog'), 'Paris');
  await click(page, 'Delete anyway');
  await see(page, 'No rows yet');
});

browserTest('shows values truthfully, and hostile text as text', async () => {
  await create('mixed');
  await put('mixed', markup, JSON.stringify({ a: markup, [markup]: 'x\u202ey' }));
  await put('mixed', 'conflict', '{"a":1}');
  await put('mixed', 'conflict', '{"a":2}', '');
  await put('mixed', 'expiring', '{"a":"null"}', 'ttlSeconds: 7200');
  await put('mixed', 'null', '{"a":null}');
  await put('mixed', 'scalar', '1e400');
  const page = await open('data/mixed', await createKey('READER'));
  await expectCells(page, markup, [markup, '"x\\u202ey"', '']);
  await expectCells(page, 'conflict', ['2 or 1', 'missing', '']);
  await expectCells(page, 'expiring', ['"null"', 'missing', '']);
  await expectCells(page, 'null', ['null', 'missing', '']);
  await expectCells(page, 'scalar', ['', '', '1e400']);
  await see(rowOf(page, 'conflict'), '2 versions');
  await see(rowOf(page, 'expiring'), 'in 2 h');
  await sortBy(page, 'Value');
  await see(page, 'An ADMIN can create one');
  expect(await page.locator('img').count()).toBe(0);
  expect(await page.getByRole('button', { name: /^(Add row|Edit|Delete)/ }).count()).toBe(0);
  await expectAccessible(page, 'values');
  await page.getByRole('link', { name: 'scalar' }).click();
  await page.getByRole('link', { name: 'Show in the data grid' }).click();
  await expectKeys(page, ['scalar']);
});

browserTest('sorts and filters all pages through indexes, and stays live', async () => {
  await create('orders');
  const keys = Array.from({ length: 30 }, (_, n) => `order-${10 + n}`);
  const order = (n) =>
    JSON.stringify({ owner: n % 10 ? 'bob' : 'ada', total: 100 - n, paid: n % 3 === 0 });
  await Promise.all(keys.map((key, n) => put('orders', key, order(n))));
  await put('orders', 'unpriced', '{"owner":"eve"}');
  const page = await open('data/orders');
  await expectKeys(page, keys.slice(0, 25));
  await sortBy(page, 'total no index');
  await see(page, 'The sort order is not applied');
  await click(page, 'Create index byTotal');
  await expectKeys(page, ['unpriced', ...keys.toReversed().slice(0, 24)]);
  await click(page, 'Next');
  await expectKeys(page, keys.toReversed().slice(24));
  await sortBy(page, 'total');
  await expectKeys(page, keys.slice(0, 25));
  await page.goBack();
  await expectKeys(page, ['unpriced', ...keys.toReversed().slice(0, 24)]);
  await page.goForward();
  await expectKeys(page, keys.slice(0, 25));
  await expectAccessible(page, 'sorted');
  await addFilter(page, '/total', 'Before', '73');
  await expectKeys(page, ['order-38', 'order-39']);
  await page.reload();
  await expectKeys(page, ['order-38', 'order-39']);
  await type(page, 'order-39', 0, 'typed so far');
  await put('orders', 'new', '{"total":72.5}');
  await put('orders', 'order-38', '{"total":1}');
  await expectKeys(page, ['new', 'order-39', 'order-38']);
  await put('orders', 'order-39', '{"owner":"bob","total":500}');
  await see(page, 'The row is no longer on this page');
  expect([await editor(page).inputValue(), await hasFocus(editor(page))]).toEqual([
    'typed so far',
    true,
  ]);
  await save(page);
  await expectKeys(page, ['new', 'order-38']);
  expect(await stored('orders', 'order-39')).toBe('{"owner":"typed so far","total":500}');
  await addFilter(page, '/owner', 'owner equals', 'ada');
  await see(page, 'This needs an index on owner, then total');
  await expectKeys(page, []);
});

browserTest('a typed form applies defaults, and shows refusals at the field', async () => {
  await run('mutation { createTask(input: { id: "ada", title: "ada" }) { id } }');
  const page = await open('data/Task');
  await click(page, 'Add row');
  await click(page, 'Save');
  await expectRefusal(page, 'title', 'This field is required');
  await field(page, 'title').fill('ada');
  await field(page, 'points').fill('1.5');
  await field(page, 'due').fill('2027-03-09T14:30');
  await field(page, 'tags').fill('api\ndocs');
  await click(page, 'Save');
  await expectRefusal(page, 'points', 'Int cannot represent');
  await field(page, 'points').fill('3');
  await click(page, 'Save');
  await expectRefusal(page, 'title', 'Row "ada" already has this value');
  await expectAccessible(page, 'form');
  await field(page, 'title').fill('Write the post');
  await click(page, 'Save');
  const [, id] = /Added (\S+)\./.exec(await page.getByText(/^Added /).innerText());
  await type(page, id, 5, '7');
  await save(page);
  await cell(page, id, 1).dblclick();
  await editor(page).selectOption('DONE');
  await save(page);
  expect(JSON.parse(await stored('Task', id))).toEqual({
    ...{ title: 'Write the post', status: 'DONE', due: '2027-03-09T14:30:00.000Z', points: 3 },
    ...{ urgent: false, votes: 7, tags: ['api', 'docs'] },
  });
  await expectAccessible(page, 'typed');
  await click(page, `Delete ${id}`);
  await click(page, 'Delete row');
  await expectKeys(page, ['ada']);
});

browserTest('filters a model with inputs of its fields’ types', async () => {
  await run(
    `mutation { createTask(input: { id: "due", title: "due", due: "2027-03-09T14:30:00Z" }) { id } }`,
  );
  const page = await open('data/Task');
  await addCondition(page, '/status', 'equals');
  await expectRefusal(page, 'Value', 'Enter a value.');
  await field(page, 'Value').selectOption('OPEN');
  await click(page, 'Apply filter');
  await expectKeys(page, ['ada', 'due']);
  await addCondition(page, '/points', 'is at least', (value) => value.fill('many'));
  await expectRefusal(page, 'Value', 'Enter a number');
  await field(page, 'Field').selectOption('/due');
  await field(page, 'Condition').selectOption('is at or after');
  await field(page, 'Value').fill('2027-03-09T00:00');
  await expectAccessible(page, 'filter');
  await click(page, 'Apply filter');
  await expectKeys(page, ['due']);
  await addCondition(page, '/due', 'is null or missing');
  await expectKeys(page, ['ada']);
});

browserTest('filters, sorts and counts a model without indexes, up to the scan limit', async () => {
  const ids = Array.from({ length: 45 }, (_, n) => `book-${10 + n}`);
  const add = (from, to) =>
    Promise.all(
      ids.slice(from, to).map((id, at) => {
        const n = from + at;
        const book = { title: `${n % 10 ? 'Atlas' : 'The "Post"'} ${n}`, pages: 100 - n };
        const rest = { owner: n < 10 ? 'ada' : 'bob', status: 'OPEN', shelf: { row: n } };
        return put('Book', id, JSON.stringify({ ...book, ...rest }));
      }),
    );
  const expectTotal = (text) =>
    page.locator('.grid-total').getByText(text, { exact: true }).waitFor();
  const header = (name) => page.getByRole('columnheader', { name });
  await add(0, 30);
  const page = await open('data/Book');
  await expectTotal('30 rows');
  await header('pages').getByRole('button').press('Enter');
  await expectKeys(page, ids.slice(5, 30).toReversed());
  expect(await header('pages').getAttribute('aria-sort')).toBe('ascending');
  await click(page, 'Next');
  await expectKeys(page, ids.slice(0, 5).toReversed());

  await addCondition(page, '/title', 'contains', async (value) => {
    await value.fill('"post"');
    await field(page, 'Ignore case').check();
  });
  await addCondition(page, '/status', 'is one of', () => field(page, 'OPEN').check());
  await page.reload();
  await expectKeys(page, ['book-30', 'book-20', 'book-10']);
  await expectTotal('3 matching rows');
  await type(page, 'book-20', 0, 'Renamed');
  await save(page);
  await expectKeys(page, ['book-30', 'book-10']);
  await expectTotal('2 matching rows');
  await run(`mutation { updateBook(id: "book-21", input: { title: "A \\"POST\\"" }) { id } }`);
  await expectKeys(page, ['book-30', 'book-21', 'book-10']);
  await expectTotal('3 matching rows');
  await click(page, 'Sort');
  await field(page, 'Field').selectOption('/shelf/row');
  await click(page, 'Apply sort order');
  await expectKeys(page, ['book-10', 'book-21', 'book-30']);
  await expectAccessible(page, 'counted');

  await add(30, 45);
  // The model is now beyond the scan limit, so only an index can count the matches.
  await page.goto(`${edge.origin}/console#/data/Book`);
  await addCondition(page, '/title', 'has the words', (value) => value.fill('RÉNAM'));
  await expectKeys(page, ['book-20']);
  await run('mutation { updateBook(id: "book-22", input: { title: "On renaming" }) { id } }');
  await expectKeys(page, ['book-20', 'book-22']);
  await expectTotal('2 matching rows');

  await page.goto(`${edge.origin}/console#/data/Book?eq/owner=ada&sort=/pages`);
  await see(page, 'The sort order is not applied');
  await see(page, 'The rows are not counted');
  await see(page, /^@index\(.*"owner", "pages"/);
  await expectKeys(page, ids.slice(0, 10));
  await expectAccessible(page, 'limit');

  await page.goto(`${edge.origin}/console#/data/Book?starts/id=book-1&gt/pages=97`);
  await expectTotal('3 matching rows');
  await viewAs(page, 'bob');
  await expectTotal('0 matching rows');
  await expectKeys(page, []);
});

browserTest('a user sees and edits only what the rules allow', async () => {
  await create(
    'notes',
    'rules: [{ keys: "**", allow: [READ, UPDATE], when: "value.owner == auth.sub && (newValue == null || newValue.owner == auth.sub)" }]',
  );
  await put('notes', 'mine', '{"owner":"ada","text":"a"}');
  await put('notes', 'theirs', '{"owner":"bob","secret":"b"}');
  const page = await open('data/notes');
  await expectKeys(page, ['mine', 'theirs']);
  await viewAs(page, 'ada');
  await expectKeys(page, ['mine']);
  await expectCells(page, 'mine', ['ada', 'a']);
  await type(page, 'mine', 1, 'edited');
  await save(page);
  await type(page, 'mine', 0, 'bob');
  await page.keyboard.press('Enter');
  await see(page, 'FORBIDDEN');
  expect(await editor(page).inputValue()).toBe('bob');
  expect(await stored('notes', 'mine')).toBe('{"owner":"ada","text":"edited"}');
});

browserTest(
  'a user’s edit of a record never replaces a change that they have not seen',
  async () => {
    const update = (input) => run(`mutation { updateTask(id: "eve", input: { ${input} }) { id } }`);
    await run('mutation { createTask(input: { id: "eve", title: "eve", points: 1 }) { id } }');
    await run('mutation { createTask(input: { id: "hidden", title: "hidden" }) { id } }');
    const page = await open('data/Task');
    await viewAs(page, 'eve');
    await expectKeys(page, ['eve']);
    await type(page, 'eve', 3, '2');
    await update('votes: { increment: 5 }');
    await save(page);
    await see(page, 'Someone else’s changes to the row were kept');
    await type(page, 'eve', 3, '3');
    await update('points: 9');
    const refusal = page.waitForResponse(async (response) =>
      (await response.text()).includes('"CONFLICT"'),
    );
    await editor(page).press('Enter');
    await refusal;
    await see(page, 'Current value of points: 9');
    await button(page, 'Save').waitFor();
    expect(JSON.parse(await stored('Task', 'eve'))).toMatchObject({ points: 9, votes: 5 });
  },
);

browserTest('leaves protected fields to the gateway, and shows every failing field', async () => {
  const page = await open('data/Post');
  const add = async () => {
    await click(page, 'Save');
    await page.getByRole('dialog').waitFor({ state: 'detached' });
    return /Added (\S+)\./.exec(await page.getByText(/^Added /).innerText())[1];
  };
  const startRow = async (note) => {
    await click(page, 'Add row');
    await see(page, note);
    expect(await field(page, '(ID|createdAt|updatedAt)').count()).toBe(0);
    await field(page, 'title').fill('first');
    await field(page, 'status').selectOption('DONE');
  };
  await startRow('The gateway sets the ID, createdAt, and updatedAt.');
  await click(page, 'Save');
  await expectRefusal(page, 'authorId', 'This field is required');
  await field(page, 'authorId').fill('bob');
  expect(JSON.parse(await stored('Post', await add()))).toMatchObject({ authorId: 'bob' });

  await viewAs(page, 'ada');
  await startRow('The gateway sets the ID, authorId, createdAt, and updatedAt.');
  const id = await add();
  const created = JSON.parse(await stored('Post', id));
  await cell(page, id, 1).press('Enter');
  await see(page, 'Cannot edit status. This field is set when the row is created');
  expect(await editor(page).count()).toBe(0);

  await click(page, `Edit ${id}`);
  for (const name of ['status', 'authorId', 'createdAt', 'updatedAt'])
    expect([name, await field(page, name).isEditable()]).toEqual([name, false]);
  await field(page, 'title').fill('second');
  await field(page, 'seats').fill('3');
  await field(page, 'rooms').fill('6');
  await click(page, 'Save');
  await expectRefusal(page, 'seats', 'Must be at most 2.');
  await see(page, 'Must be at most 5.');
  await expectAccessible(page, 'protected');
  await field(page, 'seats').fill('2');
  await field(page, 'rooms').fill('0');
  // This moves `updatedAt`, which must not count as a clash.
  await run(`mutation { updatePost(id: "${id}", input: { rooms: { increment: 1 } }) { id } }`);
  await click(page, 'Save');
  await see(page, 'Someone else’s changes to the row were kept');
  expect(JSON.parse(await stored('Post', id))).toEqual({
    ...created,
    title: 'second',
    authorId: 'ada',
    seats: 2,
    rooms: 1,
    updatedAt: expect.not.stringMatching(created.updatedAt),
  });
});

browserTest('two users edit one row while a replica is dead', async () => {
  await create('shared');
  await put('shared', 'row', '{"a":1,"b":1}');
  await edge.cluster.kill('replica-2');
  const [ada, bob] = [await open('data/shared'), await open('data/shared')];
  await type(ada, 'row', 0, '2');
  await type(bob, 'row', 1, '3');
  await save(ada);
  await see(bob, 'This row changed while you were editing');
  await save(bob);
  await expectCells(ada, 'row', ['2', '3']);
  await type(ada, 'row', 0, 'from Ada');
  await type(bob, 'row', 0, 'from Bob');
  await save(ada);
  const refusal = bob.waitForResponse(async (response) =>
    (await response.text()).includes('"applied":false'),
  );
  await editor(bob).press('Enter');
  await refusal;
  await see(bob, 'Current value of a: from Ada');
  await button(bob, 'Save').waitFor();
  expect(await stored('shared', 'row')).toBe('{"a":"from Ada","b":3}');
  await expectAccessible(bob, 'clash');
  await click(bob, 'Replace with my edit');
  await expectCells(ada, 'row', ['from Bob', '3']);
});

browserTest("a model's rules point to the schema instead of failing to save", async () => {
  const page = await open('rules/Task');
  await see(page, 'Edit its @allow directives');
  await click(page, 'Private data');
  await see(page, 'Unsaved draft');
  expect(await button(page, 'Save rules').getAttribute('aria-disabled')).toBe('true');
});
