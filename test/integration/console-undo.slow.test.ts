import { expect } from '@jest/globals';
import { browserTest } from '../support/browser.ts';
import {
  button,
  click,
  expectAccessible,
  field,
  link,
  see,
  setUpConsole,
} from '../support/console.ts';
import { eventually } from '../support/store.ts';

// The tests share one cluster. The last one kills replicas.
const { run, open, newTenant, cluster } = setUpConsole({ shared: false });

const schema = `
  type Board @model {
    id: ID!  name: String! @unique  color: String  votes: Int! @counter  tags: [String!]! @set
    ownerId: ID @createdBy  createdAt: DateTime! @createdAt  updatedAt: DateTime! @updatedAt
  }
  type Task @model @index(name: "byBoard", fields: ["boardId"]) {
    id: ID!  boardId: ID!  board: Board @belongsTo(field: "boardId", onDelete: CASCADE)
  }
  type Pin @model { id: ID!  boardId: ID!  board: Board @belongsTo(field: "boardId", mustExist: true) }`;

const then = '2020-01-02T03:04:05.000Z';
const launch = {
  name: 'Launch',
  color: 'red',
  votes: 3,
  tags: ['a', 'b'],
  ownerId: 'ada',
  createdAt: then,
  updatedAt: then,
};

async function setUp(sdl = schema) {
  const tenant = await newTenant();
  await tenant.push(sdl);
  const at = (keyspace, key) => `keyspace: "${keyspace}", key: "${key}"`;
  const get = async (keyspace, key) =>
    (
      await tenant.run(
        `{ get(${at(keyspace, key)}, consistency: ALL) { entry { current { value expiresAt context } } } }`,
      )
    ).entry.current;
  const write = async (name, keyspace, key, rest = '', variables = {}) => {
    const { context } = await get(keyspace, key);
    return tenant.run(
      `mutation ${'value' in variables ? '($value: JSON!)' : ''} { ${name}(${at(keyspace, key)}, context: "${context}" ${rest}) { writeId } }`,
      variables,
    );
  };
  return {
    ...tenant,
    get,
    valueOf: async (keyspace, key) => (await get(keyspace, key)).value,
    put: (keyspace, key, value, rest = '') =>
      write('put', keyspace, key, `value: $value ${rest}`, { value }),
    remove: (keyspace, key) => write('delete', keyspace, key),
  };
}

/** Opens the dialog for the oldest version whose value has this text. */
async function choose(page, text) {
  const version = page
    .locator('.history li', { hasText: text })
    .filter({ hasText: 'replaced' })
    .last();
  await version.locator('summary').press('Enter');
  await button(version, 'Restore this version').press('Enter');
  const dialog = page.getByRole('dialog');
  await dialog.locator('[aria-busy=false]').waitFor();
  return dialog;
}

async function restore(page) {
  await click(page, 'Restore');
  await see(page.getByRole('status'), 'Restored');
}

const changesIn = async (dialog) =>
  Promise.all(
    (await dialog.locator('tbody tr').all()).map((row) => row.locator('th, td').allInnerTexts()),
  );

browserTest('a damaged record returns, unless it has changed since it was shown', async () => {
  const tenant = await setUp();
  await tenant.put('Board', 'launch', launch);
  const update = (input) =>
    tenant.run(`mutation { updateBoard(id: "launch", input: { ${input} }) { id } }`);
  await update('name: "Oops", votes: { increment: 4 }, tags: { add: ["c"], remove: ["a"] }');
  const page = await tenant.open('data/Board');
  await link(page, 'launch').click();
  const dialog = await choose(page, 'Launch');
  expect(await changesIn(dialog)).toEqual([
    ['name', '"Oops"', '"Launch"'],
    ['votes', '7', '3'],
    ['tags', '["b","c"]', '["a","b"]'],
  ]);
  await expectAccessible(page, 'restore');
  await update('color: "blue"');
  await click(page, 'Restore');
  await see(dialog.getByRole('alert'), 'Nothing was restored');
  expect(await changesIn(dialog)).toContainEqual(['color', '"blue"', '"red"']);
  expect(await tenant.valueOf('Board', 'launch')).toMatchObject({ name: 'Oops', color: 'blue' });
  await restore(page);
  expect(await tenant.valueOf('Board', 'launch')).toEqual({
    ...launch,
    updatedAt: expect.not.stringMatching(then),
  });
  await expectAccessible(page, 'record');
  await page.reload();
  await see(await choose(page, then), 'already has this value');
});

browserTest(
  'a deleted record is found by its ID, and returns with its author, times and expiry',
  async () => {
    const tenant = await setUp();
    await tenant.put('Board', "ada's board", launch, 'ttlSeconds: 3600');
    const before = await tenant.get('Board', "ada's board");
    await tenant.remove('Board', "ada's board");
    const page = await tenant.open('data/Board');
    await click(page, 'History');
    await field(page, 'ID').fill("ada's board");
    await page.keyboard.press('Enter');
    const dialog = await choose(page, 'Launch');
    await see(dialog, 'records of Task');
    expect(await dialog.locator('.copyable pre').innerText()).toMatch(
      /^quorate restore --revert --to \d{4}-[\d:.T-]+Z --keyspace Board --key 'ada'\\''s board' --with-children$/,
    );
    await expectAccessible(page, 'restore-deleted');
    const sent = page.waitForRequest((one) => one.postData()?.includes('compareAndSet'));
    await restore(page);
    expect((await sent).postData()).toContain('keepChildren: true');
    const after = await tenant.get('Board', "ada's board");
    expect(after.value).toEqual(launch);
    expect(Math.abs(Date.parse(after.expiresAt) - Date.parse(before.expiresAt))).toBeLessThan(
      60_000,
    );
    await link(page, 'All records of Board').click();
    await click(page, "Delete ada's board");
    await click(page, 'Delete row');
    await link(page, 'Restore it from its history').click();
    await see(page, 'Deleted or expired');
  },
);

browserTest('a taken unique value and a missing parent are explained', async () => {
  const tenant = await setUp();
  await tenant.put('Board', 'launch', launch);
  for (const model of ['Task', 'Pin']) await tenant.put(model, 'child', { boardId: 'launch' });
  await tenant.remove('Pin', 'child');
  await tenant.remove('Task', 'child');
  const page = await tenant.open('data/Task/child');
  await choose(page, 'launch');
  await tenant.remove('Board', 'launch');
  await click(page, 'Restore');
  await see(page.getByRole('alert'), 'is deleted, so onDelete would delete this record');
  const pin = await tenant.open('data/Pin/child');
  await see((await choose(pin, 'launch')).getByRole('alert'), 'must exist');
  await tenant.put('Board', 'other', launch);
  await link(page.getByRole('dialog'), 'Board launch').click();
  await link(page, 'All records of Board').waitFor();
  await choose(page, 'Launch');
  await click(page, 'Restore');
  await see(page.getByRole('alert'), 'The other key is other');
  await expectAccessible(page, 'restore-unique');
  for (const [model, key] of [
    ['Task', 'child'],
    ['Pin', 'child'],
    ['Board', 'launch'],
  ])
    expect(await tenant.valueOf(model, key)).toBeNull();
});

browserTest('an old value is fitted to the current model, or refused', async () => {
  const note = (fields) => `type Note @model { id: ID! ${fields} }`;
  const tenant = await setUp(note('text: String  gone: Int'));
  for (const text of ['short', 'much too long']) await tenant.put('Note', 'n', { text, gone: 1 });
  await tenant.remove('Note', 'n');
  await tenant.push(
    note('body: String @renamed(from: "text") @check(maxLength: 5)  rank: Int! @default(value: 4)'),
    true,
  );
  const page = await tenant.open('data/Note/n');
  await choose(page, 'too long');
  await click(page, 'Restore');
  await see(page.getByRole('alert'), /Field "body".*5 characters/);
  await see(page.getByRole('alert'), 'no longer fits');
  await expectAccessible(page, 'restore-misfit');
  await click(page, 'Cancel');
  expect(await changesIn(await choose(page, 'short'))).toEqual([
    ['body', 'missing', '"short"'],
    ['rank', 'missing', '4'],
  ]);
  await restore(page);
  expect(await tenant.valueOf('Note', 'n')).toEqual({ text: 'short' });
});

browserTest.each(['SIBLINGS', 'MERGE', 'LAST_WRITE_WINS'])(
  'a plain key returns in a %s keyspace',
  async (conflicts) => {
    const tenant = await setUp();
    await tenant.create(`name: "plain", conflicts: ${conflicts}`);
    await tenant.put('plain', 'k', 'brief', 'ttlSeconds: 1');
    await eventually(async () => expect(await tenant.valueOf('plain', 'k')).toBeNull());
    await tenant.put('plain', 'k', { first: 1 });
    await tenant.put('plain', 'k', { second: 2 }, 'ttlSeconds: 3600');
    const page = await tenant.open('keys/plain/k');
    await see(await choose(page, 'brief'), 'has expired');
    await click(page, 'Close');
    const dialog = await choose(page, 'first');
    expect(await dialog.getByText('no compare-and-set').count()).toBe(
      conflicts === 'LAST_WRITE_WINS' ? 1 : 0,
    );
    await tenant.put('plain', 'k', 'third', 'ttlSeconds: 3600');
    await click(page, 'Restore');
    await see(dialog.getByRole('alert'), 'Nothing was restored');
    await see(dialog, '"third"');
    await restore(page);
    expect(await tenant.get('plain', 'k')).toMatchObject({ value: { first: 1 }, expiresAt: null });
  },
);

browserTest(
  'the command that the dialog shows brings back a record with its children',
  async () => {
    const tenant = await setUp();
    await tenant.put('Board', 'launch', launch);
    await tenant.put('Task', 'book', { boardId: 'launch' });
    // The command cannot tell the writes of one millisecond apart.
    const writtenMs = Date.now();
    await eventually(() => expect(Date.now()).toBeGreaterThan(writtenMs + 50));
    await tenant.remove('Board', 'launch');
    await eventually(async () => expect(await tenant.valueOf('Task', 'book')).toBeNull());
    const dialog = await choose(await tenant.open('data/Board/launch'), 'Launch');
    const command = await dialog.locator('.copyable pre').innerText();
    expect(await tenant.command(command.split(' ').slice(1))).toMatchObject({ code: 0 });
    expect(await tenant.valueOf('Board', 'launch')).toEqual(launch);
    expect(await tenant.valueOf('Task', 'book')).toEqual({ boardId: 'launch' });
  },
);

browserTest(
  'a version returns with the concurrent write that was merged with it',
  async () => {
    await run('mutation { createKeyspace(input: { name: "merged", conflicts: MERGE }) { id } }');
    const target = 'keyspace: "merged", key: "k"';
    const put = (rest) =>
      eventually(() => run(`mutation { put(${target}, ${rest}) { writeId } }`), 60_000);
    const read = async () =>
      (await run(`{ get(${target}, consistency: ALL) { entry { current { value context } } } }`))
        .entry.current;
    await put('value: { base: 0 }, consistency: ALL');
    for (const id of ['replica-2', 'replica-3']) await cluster().kill(id);
    await put('value: { left: 1 }, consistency: ONE');
    await cluster().kill('replica-1');
    for (const id of ['replica-2', 'replica-3']) await cluster().restart(id);
    await put('value: { right: 2 }, consistency: QUORUM');
    await cluster().restart('replica-1');
    const merged = { base: 0, left: 1, right: 2 };
    await eventually(async () => expect((await read()).value).toEqual(merged), 60_000);
    await put(`value: { damaged: 3 }, context: "${(await read()).context}", consistency: ALL`);
    const page = await open('keys/merged/k');
    await see(await choose(page, '"left"'), 'together with the concurrent writes');
    await restore(page);
    expect((await read()).value).toEqual(merged);
  },
  180_000,
);
