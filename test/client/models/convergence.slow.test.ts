import { expect, test } from '@jest/globals';
import { seededRandom } from '../../../src/base/runtime/random.ts';
import { until, useGateways } from './support.ts';

const world = useGateways();
const statuses = ['OPEN', 'DONE'];
const rowsOf = (data) =>
  data?.tasksByBoard.nodes.map(({ title, votes, tags }) => [title, votes, tags.toSorted()]);
const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

/** Two users edit one board while responses are delayed and lost, and their connections drop. */
async function run(seed, options) {
  const random = seededRandom(seed);
  const below = (limit) => Math.floor(random.next() * limit);
  const pick = (list) => list[below(list.length)];
  const board = await world.board('abcd');
  const { boardId } = board;
  const titles = [...'abcd'];
  const tabs = [await world.open('ada', options), await world.open('bob', options)];
  const views = tabs.flatMap((tab) =>
    statuses.map((status) => ({ status, list: tab.column({ boardId, status }) })),
  );
  const paged = tabs[0].column({ boardId, first: 2 });
  await Promise.all(views.map(({ status, list }) => list.shows(status === 'OPEN' ? 'abcd' : '')));
  await paged.shows('ab');
  const votes = new Map();
  const edits = [
    (tab, title) => tab.update(board.id(title), { status: pick(statuses) }),
    (tab, title) => tab.update(board.id(title), { rank: below(50) }),
    (tab, title) =>
      tab.update(board.id(title), { tags: { [pick(['add', 'remove'])]: [pick(['p', 'q'])] } }),
    async (tab, title) => {
      await tab.update(board.id(title), { votes: { increment: 1 } });
      votes.set(title, (votes.get(title) ?? 0) + 1);
    },
    (tab) => {
      const title = `n${titles.length}`;
      titles.push(title);
      return tab.create({ id: board.id(title), boardId, title, rank: below(50) });
    },
    (tab, title) => below(2) === 0 && tab.remove(board.id(title)),
  ];
  for (const { device } of tabs)
    device.intercept = async () => {
      await pause(below(40));
      if (below(8) === 0) throw new TypeError('fetch failed');
    };
  const failures = [];
  const pending = [];
  for (let step = 0; step < 50; step++) {
    const tab = pick(tabs);
    if (below(12) === 0) tab.device.disconnect();
    else if (below(2) === 0) tab.device.isDown = false;
    const edit = Promise.resolve(pick(edits)(tab, pick(titles)));
    pending.push(edit.catch((error) => failures.push(error.errors?.[0].extensions.code ?? error)));
    await pause(below(50));
  }
  for (const { device } of tabs)
    Object.assign(device, { isDown: false, intercept: () => undefined });
  await Promise.all(pending);
  expect(failures.filter((code) => code !== 'NOT_FOUND')).toEqual([]);
  const stored = async () =>
    Object.fromEntries(
      await Promise.all(
        statuses.map(async (status) => [status, rowsOf(await board.column(status))]),
      ),
    );
  return { views, paged, votes, stored };
}

test.each([1, 2, 3])('two clients converge on the stored records (seed %i)', async (seed) => {
  const { views, paged, votes, stored } = await run(seed);
  await until(async () => {
    const columns = await stored();
    for (const { status, list } of views) expect(rowsOf(list.data())).toEqual(columns[status]);
    const page = rowsOf(paged.data());
    expect(page).toEqual(columns.OPEN.slice(0, Math.max(2, page.length)));
    for (const [title, count] of Object.values(columns).flat())
      expect([title, count]).toEqual([title, votes.get(title) ?? 0]);
  });
});

test('control: without subscriptions, they do not', async () => {
  const { views, stored } = await run(1, { models: { live: false } });
  const columns = await stored();
  expect(views.map(({ list }) => rowsOf(list.data()))).not.toEqual(
    views.map(({ status }) => columns[status]),
  );
});
