import { expect } from '@jest/globals';
import { browserTest, openMenu } from '../support/browser.ts';
import {
  button,
  click,
  expectAccessible,
  field,
  hasFocus,
  link,
  see,
  setUpConsole,
} from '../support/console.ts';

const { open, newTenant } = setUpConsole();

browserTest('an empty tenant shows the first step to every role, on every page', async () => {
  const tenant = await newTenant();
  const page = await tenant.open('', 'OPERATOR');
  await link(page, 'Create a keyspace').waitFor();
  await expectAccessible(page, 'empty');
  for (const title of ['Keys', 'Conflicts', 'Write', 'Indexes', 'Rules', 'Levels']) {
    await link(await openMenu(page), title).click();
    await page.getByRole('heading', { name: title, level: 1 }).waitFor();
    await link(page, 'Create a keyspace').waitFor();
  }
  const reader = await tenant.open('keyspaces?create=true', 'READER');
  await see(reader, 'requires the ADMIN role');
  expect(await link(reader, 'Connect an application').getAttribute('href')).toBe('#/connect');
  expect(await link(reader, 'Create a keyspace').count()).toBe(0);
});

browserTest('a keyspace is created, configured and dropped', async () => {
  const tenant = await newTenant();
  const stored = () =>
    tenant.run(
      '{ keyspaces { name conflicts defaultTtlSeconds maxSiblings replicationFactor targetReplicationFactor } }',
    );
  const page = await tenant.open('');
  await link(page, 'Create a keyspace').click();
  await field(page, 'Name').fill('create');
  await field(page, 'Concurrent writes').selectOption('MERGE');
  await field(page, 'Default TTL (seconds)').fill('3600');
  await page.getByText('Advanced').click();
  await field(page, 'Maximum versions per key').fill('5000');
  await page.getByText('Advanced').click();
  await click(page, 'Create keyspace');
  await see(page.getByRole('alert'), 'must be an integer from 1 to 1000');
  expect(await hasFocus(field(page, 'Maximum versions per key'))).toBe(true);
  await expectAccessible(page, 'create');
  await field(page, 'Maximum versions per key').fill('50');
  await click(page, 'Create keyspace');
  await button(page, 'Edit settings').waitFor();
  expect(await stored()).toMatchObject([
    { name: 'create', conflicts: 'MERGE', defaultTtlSeconds: 3600, maxSiblings: 50 },
  ]);
  await expectAccessible(page, 'keyspace');
  await click(page, 'Edit settings');
  await field(page, 'Default TTL (seconds)').fill('');
  await field(page, 'Copies').fill('2');
  await click(page, 'Save settings');
  await see(page, 'No expiry');
  const [saved] = await stored();
  expect(saved.defaultTtlSeconds).toBeNull();
  expect(saved.targetReplicationFactor ?? saved.replicationFactor).toBe(2);
  await click(page, 'Drop keyspace');
  await field(page, 'Type “create” to confirm').fill('creat');
  expect(await button(page, 'Drop keyspace and data').isDisabled()).toBe(true);
  await expectAccessible(page, 'drop');
  await field(page, 'Type “create” to confirm').fill('create');
  await page.keyboard.press('Enter');
  await see(page, 'No models or keyspaces yet');
  expect(await stored()).toEqual([]);
});

browserTest("a save keeps another admin's changes, and asks before it replaces one", async () => {
  const tenant = await newTenant();
  await tenant.create('name: "carts"');
  const update = (input) =>
    tenant.run(`mutation { updateKeyspace(name: "carts", input: { ${input} }) { id } }`);
  const stored = () => tenant.run('{ keyspaces { defaultTtlSeconds maxSiblings } }');
  const page = await tenant.open('keyspaces/carts');
  await click(page, 'Edit settings');
  await field(page, 'Default TTL (seconds)').fill('60');
  await update('defaultTtlSeconds: 90, maxSiblings: 7');
  await click(page, 'Save settings');
  await see(page.getByRole('alert'), 'Default TTL (seconds) is now 90; you entered 60.');
  expect(await stored()).toEqual([{ defaultTtlSeconds: 90, maxSiblings: 7 }]);
  await expectAccessible(page, 'concurrent');
  await update('maxSiblings: 8');
  await click(page, 'Replace their changes');
  await see(page, 'Saved.');
  expect(await stored()).toEqual([{ defaultTtlSeconds: 60, maxSiblings: 8 }]);
});

browserTest('the picker and the list search, and the choice carries over', async () => {
  const tenant = await newTenant();
  for (let index = 10; index < 65; index++) await tenant.create(`name: "space-${index}"`);
  const page = await tenant.open('indexes');
  const picker = page.getByRole('combobox', { name: 'Keyspace' });
  await picker.click();
  await see(page, 'Showing 50 of 55');
  await expectAccessible(page, 'picker');
  await picker.pressSequentially('nothing');
  await see(page, 'No keyspace has this name.');
  await picker.press('Escape');
  await page.getByText('No keyspace has this name.').waitFor({ state: 'detached' });
  expect(await picker.inputValue()).toBe('space-10');
  await picker.fill('E-6');
  await picker.press('ArrowUp');
  await picker.press('Enter');
  await page.locator('nav a[href="#/rules/space-64"]').waitFor();
  await picker.click();
  await page.getByRole('option', { name: 'space-12' }).click();
  await page.locator('nav a[href="#/rules/space-12"]').waitFor();
  await page.setViewportSize({ width: 390, height: 900 });
  await link(await openMenu(page), 'Rules').click();
  await page.getByRole('heading', { name: 'Rules', level: 1 }).waitFor();
  expect(await picker.inputValue()).toBe('space-12');
  await page.getByRole('navigation').waitFor({ state: 'hidden' });
  await link(await openMenu(page), 'Keyspaces').click();
  await page.getByRole('searchbox').fill('-6');
  await see(page, '5 of 55 keyspaces');
  await openMenu(page);
  await expectAccessible(page, 'list');
});

browserTest('a keyspace from the configuration says so', async () => {
  const page = await open('keyspaces/demo');
  await see(page, 'configuration lists this keyspace');
  const tenant = await newTenant();
  await tenant.create('name: "demo"');
  expect(await tenant.run('{ keyspaces { configured } }')).toEqual([{ configured: false }]);
});

browserTest('a schema is previewed, pushed, corrected and removed', async () => {
  const tenant = await newTenant();
  const page = await tenant.open('models');
  const editor = field(page, 'Schema (GraphQL SDL)');
  await click(page, 'Start from an example');
  await click(page, 'Preview changes');
  await see(page, 'Create model Task.');
  await see(page, `For tenant ${tenant.name} at ${new URL(page.url()).origin}`);
  await page
    .getByRole('list', { name: 'Writes that change' })
    .getByText('Task', { exact: true })
    .waitFor();
  expect(await tenant.run('{ pushedSchema { version } }')).toBeNull();
  await click(page, 'Push schema');
  await see(page, 'Pushed version 1');
  await page
    .getByRole('list', { name: 'Levels of writes' })
    .getByText('Task', { exact: true })
    .waitFor();
  await expectAccessible(page, 'writes');
  await link(page, 'Keyspace of Task').click();
  await see(page, 'This keyspace stores a model');
  expect(await button(page, 'Drop keyspace').count()).toBe(0);
  await link(page, 'Models page').click();
  const sdl = await editor.inputValue();
  await editor.fill(sdl.replace('title: String', 'title: Strin'));
  await click(page, 'Preview changes');
  await click(page, 'Line 14, column 10');
  expect(await editor.evaluate((input) => input.selectionStart)).toBe(sdl.indexOf('String'));
  expect(await page.locator('.line-number.invalid').allInnerTexts()).toEqual(['14']);
  await expectAccessible(page, 'problems');
  await editor.fill(
    `${sdl} type Note @model @allow(to: [READ], when: "value.n") { id: ID! n: Int }`,
  );
  await click(page, 'Preview changes');
  await see(page, '1 warning');
  await expectAccessible(page, 'warnings');
  await editor.fill('');
  await click(page, 'Preview changes');
  await see(page, 'Breaking');
  expect(await button(page, 'Push schema').isDisabled()).toBe(true);
  await expectAccessible(page, 'plan');
  await page.getByRole('checkbox', { name: /can break clients/ }).check();
  await click(page, 'Push schema');
  await see(page, 'No models yet');
  expect(await tenant.run('{ keyspaces { name storesModel } }')).toEqual([
    { name: 'Task', storesModel: false },
  ]);
});

browserTest(
  'long rules wrap, and the colors, numbers and problems stay with their text',
  async () => {
    const page = await (await newTenant()).open('models');
    const editor = field(page, 'Schema (GraphQL SDL)');
    const condition = `${"auth.sub in get('Note', id).a || ".repeat(12)}'<b>${'x'.repeat(150)}' == id`;
    const rules = `\t@allow(to: [READ], when: "${condition}") # 漢字 😀\n`.repeat(8);
    const sdl = `type Note @model\n${rules}{ id: ID!\n\n${'a: Int, '.repeat(30)} ? }\n`;
    await editor.fill(sdl);
    const copy = page.locator('.code-lines');
    expect(await copy.locator('code').allTextContents()).toEqual(sdl.split('\n'));
    // Both layers have the same number of rows at every width.
    const mismatches = await editor.evaluate((input) => {
      const box = input.parentElement;
      const widths = Array.from({ length: 60 }, (_, step) => 300 + step * 7.3).filter((width) => {
        box.style.width = `${width}px`;
        input.style.height = '0';
        const { scrollHeight, scrollWidth, clientWidth } = input;
        return scrollHeight !== box.clientHeight || scrollWidth > clientWidth;
      });
      box.style.width = input.style.height = '';
      return widths;
    });
    expect(mismatches).toEqual([]);
    await click(page, 'Preview changes');
    await click(page, 'Line 12, column 242');
    expect(await editor.evaluate((input) => input.selectionStart)).toBe(sdl.indexOf('?'));
    expect(await copy.locator('.invalid, mark').allTextContents()).toEqual(['12', '?']);
    const { y } = await copy.locator('mark').boundingBox();
    expect(y > 0 && y < 900).toBe(true);
    await page.keyboard.press('Tab');
    expect(await hasFocus(button(page, 'Preview changes'))).toBe(true);
    // axe measures the contrast only of text that is neither inert nor covered.
    await editor.fill('type A @b(c: 1, when: "has(d) || e") # f');
    await editor.evaluate((input) => {
      input.style.display = 'none';
      input.previousElementSibling.inert = false;
    });
    await expectAccessible(page, 'colors');
  },
);

browserTest('a push does not replace a concurrent one, and edits outlive the page', async () => {
  const tenant = await newTenant();
  const note = (fields) => `type Note @model { id: ID! ${fields} }`;
  await tenant.push(note('a: Int'));
  const page = await tenant.open('models');
  const editor = field(page, 'Schema (GraphQL SDL)');
  await editor.fill(note('a: Int mine: Int'));
  await click(page, 'Preview changes');
  await button(page, 'Push schema').waitFor();
  const theirs = `${note('a: Int theirs: Int')} # <img src=x>`;
  await tenant.push(theirs);
  await click(page, 'Push schema');
  await see(page, 'Someone else pushed version 2');
  expect(await tenant.run('{ pushedSchema { sdl } }')).toEqual({ sdl: theirs });
  await link(page, 'Keyspace of Note').click();
  await link(page, 'Models page').click();
  await see(page, theirs);
  expect(await editor.inputValue()).toContain('mine');
  await click(page, 'Continue with my text');
  await editor.fill(note('a: Int theirs: Int mine: Int'));
  await click(page, 'Preview changes');
  await click(page, 'Push schema');
  await see(page, 'Pushed version 3');
  const reader = await tenant.open('models', 'READER');
  await see(reader, 'mine');
  expect(await reader.getByRole('textbox').count()).toBe(0);
});

browserTest('an earlier version is loaded and pushed, and a job shows its progress', async () => {
  const tenant = await newTenant();
  const first = 'type Note @model { id: ID! a: Int }';
  await tenant.push(first);
  await tenant.push(`${first} # second`);
  const page = await tenant.open('models');
  const editor = field(page, 'Schema (GraphQL SDL)');
  await page.getByText('History', { exact: true }).click();
  await click(page, 'Load version 1');
  await see(page, 'with unpushed edits');
  expect(await editor.inputValue()).not.toContain('second');
  await click(page, 'Preview changes');
  await click(page, 'Push schema');
  await button(page, 'Load version 2').waitFor();
  await editor.fill('my edits');
  expect(await button(page, 'Load version 2').isDisabled()).toBe(true);
  await click(page, 'Discard edits');
  await tenant.run(
    'mutation { pushSchema(force: true, sdl: "type Note @model { id: ID! @generated a: Int }") { version } }',
  );
  await page.getByRole('cell', { name: 'Prepare the records of Note' }).waitFor();
  await expectAccessible(page, 'history and jobs');
});
