import { expect, test } from '@jest/globals';
import { FeedMemory } from '../../src/data/feed/feed-memory.ts';
import { LogReader, mergeLogs } from '../../src/data/feed/resume/log-reader.ts';
import { warmUp } from '../../src/data/feed/resume/warm-up.ts';
import { chain, changeOf } from './support.ts';

const selector = { tenant: 't', storageName: 'k', from: '', to: undefined };
const [from, to] = ['1:1:', '9:9:'].map((seen) => ({ incarnation: 'i', seen }));
/** Each change takes about 2,700 bytes, and a page has 16. */
const log = chain('a', Array(50).fill('x'.repeat(1_000))).map((cell, n) =>
  changeOf('key', cell, n + 1),
);
const session = {
  async read({ window }) {
    const changes = structuredClone(log.slice(window?.seq ?? 0).slice(0, 16));
    const more = changes.length === 16;
    return { kind: 'page', changes, more, position: more ? changes.at(-1).position : to };
  },
};

test.each([0, 5_000, 30_000, 1_000_000])(
  'readers that share %i bytes stay within them, and deliver every change once',
  async (maxBytes) => {
    const memory = new FeedMemory(maxBytes);
    const delivered = { a: [], b: [], c: [] };
    const readers = Object.keys(delivered).map(
      (replica) => new LogReader({ replica, session, selector, from, to, memory }),
    );
    const onChange = async (replica, { position }) => {
      await new Promise(setImmediate);
      expect(memory.bytes).toBeLessThanOrEqual(maxBytes + 3 * 4 * 2_702);
      return delivered[replica].push(position.window.seq) > 0;
    };
    await mergeLogs(readers, onChange, (_, error) => {
      throw error;
    });
    const all = log.map((_, n) => n + 1);
    expect([delivered, memory.bytes]).toEqual([{ a: all, b: all, c: all }, 0]);
  },
);

test.each([
  ['that found nothing trusts its whole window', true, false],
  ['that had no room trusts nothing up to now', false, true],
])('a warm-up %s', async (_, complete, isPastNow) => {
  const nowMs = 1_000_000;
  let horizonUs;
  const seen = { raiseHorizon: (timeUs) => (horizonUs = timeUs) };
  await warmUp({
    ...{ selector, seen, clock: { nowMs: () => nowMs }, createdAtMs: nowMs, horizonUs: () => 0 },
    progress: { resumePoint: from },
    limits: { warmUpWindowMs: 15_000, retentionMs: Infinity },
    readRecent: async () => ({ changes: [], complete }),
  });
  expect(horizonUs >= nowMs * 1_000).toBe(isPastNow);
});
