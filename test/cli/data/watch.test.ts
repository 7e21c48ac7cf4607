import { afterAll, beforeAll, expect, test } from '@jest/globals';
import { parseEvents } from '../../../src/app/cli/data/event-stream.ts';
import { StoreError } from '../../../src/base/errors.ts';
import { systemClock } from '../../../src/base/runtime/clock.ts';
import { startMemoryEdge, type MemoryEdge } from '../../support/edge.ts';
import { runAt } from '../../support/command.ts';

/** After an abort, `fetch` opens a spare connection. The gateway closes it after this idle time. */
const requestTimeoutMs = 500;
let edge: MemoryEdge;
let memory: MemoryEdge['memory'];
beforeAll(async () => {
  edge = await startMemoryEdge({ requestTimeoutMs });
  ({ memory } = edge);
});
afterAll(async () => {
  await systemClock.sleep(4 * requestTimeoutMs);
  await edge.close();
});

/** Starts a watch in the background. `until(n)` resolves once it has printed n lines. */
function watching(words, at = {}) {
  const lines = [];
  let wake = () => undefined;
  const ended = runAt(edge, ['watch', ...words], {
    ...at,
    onPrint: (text) => {
      lines.push(...text.trimEnd().split('\n'));
      wake();
    },
  });
  const until = async (count) => {
    while (lines.length < count) await new Promise((resolve) => (wake = resolve));
    return lines;
  };
  return { until, ended };
}

test('prints changes as they happen and resumes after a gateway restart', async () => {
  const { until, ended } = watching(['demo', '--count', '2']);
  await until(1); // The bookmark confirms the subscription.
  await runAt(edge, ['put', 'demo', 'k', '9007199254740993']);
  const [, first = ''] = await until(2);
  expect(first).toContain('"key":"k"');
  expect(first).toContain('"value":9007199254740993');

  const port = Number(new URL(edge.origin).port);
  await edge.close();
  edge = await startMemoryEdge(
    { store: memory.store, changes: memory.feed, requestTimeoutMs },
    port,
  );
  const [, , bookmark = ''] = await until(3);
  expect(bookmark).toContain('FeedBookmark');
  await runAt(edge, ['put', 'demo', 'k', '2']);
  const [, , , second = ''] = await until(4);
  expect(second).toContain('"value":2');
  expect(await ended).toMatchObject({ code: 0, err: expect.stringContaining('Reconnecting') });
});

test('prints one line per change on a terminal', async () => {
  const { until, ended } = watching(['demo', 'shown', '--count', '1'], { columns: 80 });
  while (memory.listeners() === 0) await new Promise((resolve) => setTimeout(resolve, 10));
  void runAt(edge, ['put', 'demo', 'shown', '"\u202eAda"']);
  const [line] = await until(1);
  expect(line).toMatch(/^2\d{3}-.* UTC {2}shown {2}"\\u202eAda"$/);
  await ended;
});

test('exits on a non-retryable error', async () => {
  const words = ['watch', 'demo', 'k', '--prefix', 'a'];
  await expect(runAt(edge, words)).rejects.toThrow('KEY cannot be used with --prefix');
  const refusal = new StoreError('KEYSPACE_NOT_FOUND', 'There is no keyspace "nowhere"');
  const refusing = { ...memory.feed, subscribe: () => Promise.reject(refusal) };
  const another = await startMemoryEdge({ changes: refusing, requestTimeoutMs });
  await expect(runAt(another, ['watch', 'nowhere'])).rejects.toThrow('There is no keyspace');
  await another.close();
});

test('parses events at any chunk boundary', async () => {
  const text = ':\n\nevent: next\ndata: {"a":\ndata: "ä"}\n\nevent: complete\ndata: \n\n';
  const bytes = Buffer.from(text);
  for (let size = 1; size <= bytes.length; size++) {
    const chunks = Array.from({ length: Math.ceil(bytes.length / size) }, (_, index) =>
      bytes.subarray(index * size, (index + 1) * size),
    );
    const events = await Array.fromAsync(parseEvents(chunks));
    expect(events).toEqual([
      { name: 'next', data: '{"a":\n"ä"}' },
      { name: 'complete', data: '' },
    ]);
  }
});

test.each([[{}], [{ columns: 80 }]])('an indented value is one line: %j', async (at) => {
  const key = `indented-${at.columns}`;
  while (memory.listeners() > 0) await systemClock.sleep(5);
  const { ended } = watching(['demo', key, '--count', '1'], at);
  while (memory.listeners() === 0) await systemClock.sleep(5);
  await runAt(edge, ['put', 'demo', key, '{\r\n  "a": [\n    1.50\n  ]\n}']);
  expect((await ended).out).toMatch(/indented-.*\{ ?"a": \[ ?1\.50 ?\] ?\}.*\n$/);
});
