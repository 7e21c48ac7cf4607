import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { gql } from '@apollo/client';
import { describe, expect, test } from '@jest/globals';
import { until, useGateways } from './support.ts';

const bundle = new URL('../../fixtures/client-of-afb2d206/client.js.gz', import.meta.url);
// Its dependencies are this checkout's, as they would be an application's.
const source = gunzipSync(readFileSync(bundle))
  .toString()
  .replace(/ from "(.+)";$/gm, (_, name) => ` from "${import.meta.resolve(name)}";`);
const release = await import(
  `data:text/javascript,${encodeURIComponent(`${source}//# sourceURL=client-of-afb2d206.js`)}`
);

const world = useGateways();

const page = gql`
  query Page($boardId: ID!) {
    tasksByBoard(boardId: $boardId, status: OPEN) {
      nodes {
        title
        votes
      }
    }
    board(id: $boardId) {
      tasks(status: DONE) {
        nodes {
          title
          votes
        }
      }
    }
    tasks(where: { boardId: { eq: $boardId } }) {
      totalCount
    }
  }
`;
const rowsOf = ({ nodes }) => nodes.map(({ title, votes }) => title + votes).join(' ');
/** The open tasks, the finished ones, and the number of all. */
const textOf = (data) =>
  data && [rowsOf(data.tasksByBoard), rowsOf(data.board.tasks), data.tasks.totalCount].join(' | ');
const shows = (view, text) => until(() => expect(textOf(view.data())).toBe(text));
const stored = async ({ boardId }) => textOf(await world.admin(page.loc.source.body, { boardId }));
const vote = { votes: { increment: 1 } };

async function openOld(path) {
  const board = await world.board('abc');
  const tab = await world.open('ada', { path, release });
  const view = tab.watch(page, { boardId: board.boardId });
  await shows(view, 'a0 b0 c0 |  | 3');
  return { board, tab, view, device: tab.device };
}

/** The client polls if its subscriptions are refused. Without responses, only events can change the page. */
async function holdResponses(device) {
  await until(() => expect(device.named('QuoratePage')).not.toEqual([]));
  const responses = Promise.withResolvers();
  device.intercept = () => responses.promise;
  return responses.resolve;
}

/** Leaves the old client an outbox whose first write is already applied. Returns the board once that is sent. */
async function sendFromOld(path, damage?) {
  const board = await world.board('a');
  const tab = await world.open('ada', { path });
  const { device } = tab;
  const held = device.hold('Update');
  void Promise.allSettled([
    tab.update(board.id('a'), vote),
    tab.create({ boardId: board.boardId, title: 'b', rank: 20 }),
  ]);
  await held.arrived;
  tab.close();
  damage?.([...device.rows.values()][0]);
  const old = await world.open('ada', { path, release }, device);
  old.watch(page, { boardId: board.boardId });
  await until(() => expect(device.rows.size).toBe(0));
  return stored(board);
}

describe('controls', () => {
  test('a wrong event makes the page differ from the stored board', async () => {
    const { board, view, device } = await openOld('/graphql');
    const resume = await holdResponses(device);
    for (const socket of device.sockets) {
      const { onmessage } = socket;
      socket.onmessage = ({ data }) => onmessage({ data: data.replaceAll('votes":1', 'votes":7') });
    }
    await board.update('a', vote);
    await shows(view, 'a7 b0 c0 |  | 3');
    expect(await stored(board)).toBe('a1 b0 c0 |  | 3');
    resume();
  });

  test('an outbox that changes its idempotency key votes twice', async () => {
    const changeKey = (row) => {
      row.text = row.text.replace('"quorate0":"', '$&other-');
    };
    expect(await sendFromOld('/graphql', changeKey)).toBe('a2 b0 |  | 2');
  });
});

describe.each(['/graphql', '/app/graphql'])('the client of afb2d206 at %s', (path) => {
  test('keeps a list, a nested list and a count live, and sends an offline edit', async () => {
    const { board, tab, view, device } = await openOld(path);
    await board.add('d', 40);
    await board.update('a', { status: 'DONE' });
    await board.remove('b');
    await shows(view, 'c0 d0 | a0 | 3');

    const resume = await holdResponses(device);
    await board.update('a', vote);
    await board.update('d', vote);
    await shows(view, 'c0 d1 | a1 | 3');
    resume();

    device.disconnect();
    const edit = tab.update(board.id('c'), { status: 'DONE' });
    await shows(view, 'd1 | a1 c0 | 3');
    await board.add('e', 50);
    device.isDown = false;
    await edit;
    await shows(view, 'd1 e0 | a1 c0 | 4');
    expect(await stored(board)).toBe('d1 e0 | a1 c0 | 4');
  });

  test('sends the outbox of this client once', async () => {
    expect(await sendFromOld(path)).toBe('a1 b0 |  | 2');
  });

  test('leaves a cache that this client shows, and an outbox that it sends once', async () => {
    const { board, tab, view, device } = await openOld(path);
    const { boardId } = board;
    // The first vote is applied without a response. The last two updates are stored as a combination.
    const held = device.hold('Update');
    const first = tab.update(board.id('a'), vote);
    await held.arrived;
    device.disconnect();
    held.lose();
    void Promise.allSettled([
      first,
      tab.create({ boardId, title: 'd', rank: 40 }),
      tab.remove(board.id('b')),
      tab.update(board.id('c'), vote),
      tab.update(board.id('c'), { status: 'DONE' }),
    ]);
    await shows(view, 'a1 d0 | c1 | 3');
    await until(() => expect(device.rows.size).toBe(4));
    const cache = JSON.stringify(tab.client.extract());
    tab.close();
    expect(await stored(board)).toBe('a1 b0 c0 |  | 3');

    const next = await world.open('ada', { path }, device);
    next.client.restore(JSON.parse(cache));
    const restored = next.watch(page, { boardId });
    await shows(restored, 'a1 d0 | c1 | 3');
    device.isDown = false;
    await until(() => expect(device.rows.size).toBe(0));
    expect([next.outbox().error, await stored(board)]).toEqual([undefined, 'a1 d0 | c1 | 3']);
    await board.add('e', 50);
    await shows(restored, 'a1 d0 e0 | c1 | 4');
  });
});
