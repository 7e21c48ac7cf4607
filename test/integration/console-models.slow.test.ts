import { expect } from '@jest/globals';
import { browserTest, openMenu } from '../support/browser.ts';
import { button, click, expectAccessible, field, see, setUpConsole } from '../support/console.ts';
import { eventually } from '../support/store.ts';

const { newTenant } = setUpConsole();

const range = (length) => Array.from({ length }, (_, index) => index);

/** Counts the page's function calls during `action`. Unlike a time, the count does not depend on the machine. */
async function countCalls(page, action) {
  const session = await page.context().newCDPSession(page);
  await session.send('Profiler.enable');
  await session.send('Profiler.startPreciseCoverage', { callCount: true });
  // Only functions that are compiled from now on are counted.
  await page.reload();
  const measure = async (step) => {
    await session.send('Profiler.takePreciseCoverage');
    await step();
    const { result } = await session.send('Profiler.takePreciseCoverage');
    const own = result.filter(({ url }) => url.includes('/console/'));
    return own
      .flatMap(({ functions }) => functions)
      .reduce((sum, { ranges }) => sum + ranges[0].count, 0);
  };
  return action(measure);
}

/** Reports whether the middle of an element is on the screen, and not under another one. */
const isUncovered = (locator) =>
  locator.evaluate((element) => {
    const { x, y, width, height } = element.getBoundingClientRect();
    return element.contains(document.elementFromPoint(x + width / 2, y + height / 2));
  });

browserTest('the home page leads to models, and then shows their records', async () => {
  const tenant = await newTenant();
  const page = await tenant.open('', 'OPERATOR');
  await see(page, 'No models or keyspaces yet');
  expect(await page.getByRole('main').getByRole('link').allInnerTexts()).toEqual([
    'Define models',
    'Create a keyspace',
    'Connect an application',
  ]);
  const titles = await (await openMenu(page)).getByRole('link').allInnerTexts();
  expect(titles.slice(0, 7)).toEqual([
    'Data',
    'Models',
    'Rules',
    'Indexes',
    'Connect',
    'Keyspaces',
    'Keys',
  ]);
  await expectAccessible(page, 'home');
  await tenant.create('name: "Archive"');
  await tenant.push('type Task @model { id: ID! title: String }');
  await page.reload();
  await page.getByRole('grid', { name: 'Rows of Task' }).waitFor();
  await field(page, 'Model or keyspace').click();
  expect(await page.getByRole('listbox').getByRole('option').allInnerTexts()).toEqual([
    'Task',
    'Archive',
  ]);
});

browserTest('the home page takes an operator to the cluster during an outage', async () => {
  const page = await (await newTenant()).open('', 'OPERATOR');
  await see(page, 'No models or keyspaces yet');
  await page.route('**/graphql', (route) => {
    if (!/query Keyspace(s|Names)\b/.test(route.request().postData())) return route.fallback();
    const errors = [{ message: 'Too few replicas.', extensions: { code: 'QUORUM_UNAVAILABLE' } }];
    return route.fulfill({ json: { errors } });
  });
  await page.reload();
  await page.getByRole('heading', { name: 'All 3 replicas are responding' }).waitFor();
});

browserTest('a wide screen shows all eight fields of a usual model', async () => {
  const tenant = await newTenant();
  await tenant.push(`enum Status { TODO DOING DONE }
    type Task @model {
      id: ID! @generated  title: String!  status: Status!  due: Date  points: Int  votes: Int! @counter
      tags: [String!]! @set  ownerId: ID! @createdBy  boardId: ID!
    }`);
  const titles = [
    'Book the venue',
    'Write the announcement and send it to everyone on the list',
    'Order the badges',
    'Record the demo',
    'Invite the speakers',
    'Update the price list',
    'Test the sign-up form',
    'Print the posters',
  ];
  for (const [index, title] of titles.entries()) {
    const value = {
      title,
      status: ['TODO', 'DOING', 'DONE'][index % 3],
      due: `2027-03-1${index}`,
      points: 1 + (index % 5),
      votes: (index * 7) % 11,
      tags: [['event'], ['web'], []][index % 3],
      ownerId: ['ada', 'ben'][index % 2],
      boardId: `019a3f2c7b10-${'5e'.repeat(16)}`,
    };
    const key = `019a3f2d${index}c4e-${'7d'.repeat(16)}`;
    await tenant.run(
      'mutation ($key: String!, $value: JSON!) { put(keyspace: "Task", key: $key, value: $value) { writeId } }',
      { key, value },
    );
  }
  const page = await tenant.open('data/Task');
  await see(page, '8 rows on this page');
  await expectAccessible(page, 'grid');
  const cells = await page.locator('tbody tr:first-child .cell').all();
  expect(await Promise.all(cells.map(isUncovered))).toEqual(range(8).map(() => true));
});

browserTest(
  'each of 50 fields is reachable, and an action leaves the other cells alone',
  async () => {
    const tenant = await newTenant();
    const names = range(50).map((index) => `field${index}`);
    await tenant.push(
      `type Wide @model { id: ID! ${names.map((name) => `${name}: String`).join(' ')} }`,
    );
    const inputs = range(50).map((row) => ({
      id: `row${10 + row}`,
      ...Object.fromEntries(names.map((name) => [name, `${name} of ${10 + row}`])),
    }));
    await tenant.run(
      'mutation ($inputs: [CreateWideInput!]!) { createWides(inputs: $inputs) { count } }',
      { inputs },
    );
    const page = await tenant.open('data/Wide');
    const cell = (name) => page.locator('td', { hasText: `${name} of 10` });
    const calls = await countCalls(page, async (measure) => {
      await see(page, /\d\d rows on this page/);
      const counts = [];
      for (const count of [1, 2, 3])
        counts.push(
          await measure(async () => {
            await page.locator(`[aria-label="Select row1${count}"]`).check();
            await see(page, new RegExp(`${count} rows? selected`));
          }),
        );
      // A refresh in the background can add to any one count.
      return Math.min(...counts);
    });
    // Rendering a cell takes hundreds of calls.
    expect(calls / (await page.locator('.cell').count())).toBeLessThan(100);
    for (const width of [390, 1400]) {
      await page.setViewportSize({ width, height: 900 });
      for (const name of ['field49', 'field0', 'field25']) {
        await click(page, 'Go to field');
        await page.locator('dialog select').selectOption(name);
        await click(page, 'Go');
        await eventually(async () =>
          expect(await page.locator(':focus').innerText()).toContain(name),
        );
        expect([
          width,
          name,
          await isUncovered(cell(name)),
          await isUncovered(page.locator('a[title=row10]')),
        ]).toEqual([width, name, true, true]);
      }
    }
    for (const key of ['ArrowDown', 'ArrowRight', 'Enter']) await page.keyboard.press(key);
    await page.locator('.cell-editor > *').fill('edited');
    await page.keyboard.press('Enter');
    await see(page, 'Saved row10');
    await page.locator('td', { hasText: 'edited' }).waitFor();
    expect(await tenant.run('{ wide(id: "row10") { field26 } }')).toEqual({ field26: 'edited' });
  },
);

const longSchema = range(100)
  .map(
    (index) =>
      `type Model${index} @model {\n  id: ID!\n${range(7)
        .map((at) => `  field${at}: [String!]! @set\n`)
        .join('')}}\n`,
  )
  .join('');

/** Playwright's `fill` enters a text line by line. */
const paste = (editor, text) =>
  editor.evaluate((input, value) => {
    input.focus();
    input.value = value;
    input.dispatchEvent(new Event('input'));
  }, text);

browserTest('the outline moves to a model, also in a file with errors', async () => {
  const page = await (await newTenant()).open('models');
  const editor = field(page, 'Schema (GraphQL SDL)');
  const outline = page.getByRole('navigation', { name: 'Outline' });
  const sdl = longSchema
    .slice(0, longSchema.indexOf('type Model12'))
    .replace('}', '')
    .replace('Model3 @model', 'Model3 @model(');
  await paste(editor, sdl);
  await click(page, 'Preview changes');
  await page.locator('.line-number.invalid').first().waitFor();
  expect(await outline.getByRole('button').allInnerTexts()).toEqual(
    range(12).map((index) => `Model${index}`),
  );
  for (const width of [390, 1400]) {
    await page.setViewportSize({ width, height: 900 });
    for (const name of ['Model7', 'Model1']) {
      await button(outline, name).press('Enter');
      expect(await page.locator(':focus').evaluate((input) => input.selectionStart)).toBe(
        sdl.indexOf(`${name} `),
      );
      const { y } = await page
        .locator('.code-lines code', { hasText: `type ${name} @` })
        .boundingBox();
      expect([width, name, y > 40 && y < 200, await isUncovered(button(outline, name))]).toEqual([
        width,
        name,
        true,
        true,
      ]);
    }
  }
  await page.keyboard.type('New');
  await button(outline, 'NewModel1').waitFor();
  await expectAccessible(page, 'outline');
});

browserTest('a keystroke in 1,000 lines highlights only its own line', async () => {
  const tenant = await newTenant();
  const page = await tenant.open('models');
  const editor = field(page, 'Schema (GraphQL SDL)');
  const lines = page.locator('.code-lines code');
  const [first, ...later] = await countCalls(page, async (measure) => {
    await editor.waitFor();
    const calls = [await measure(() => paste(editor, longSchema))];
    await editor.evaluate((input) => input.setSelectionRange(30, 30));
    for (const key of ['x', 'Enter']) calls.push(await measure(() => page.keyboard.press(key)));
    return calls;
  });
  expect(await lines.allTextContents()).toEqual((await editor.inputValue()).split('\n'));
  for (const calls of later) expect(calls).toBeLessThan(first / 10);
});
