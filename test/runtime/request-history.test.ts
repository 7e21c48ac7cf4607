import { expect, test } from '@jest/globals';
import { errorSourceOf } from '../../src/api/graphql/error-source.ts';
import {
  historyIntervalMs as intervalMs,
  historyLength,
  RequestHistory,
} from '../../src/base/runtime/request-history.ts';

const startMs = 1_000_000 * intervalMs;

test('a completed interval has its counts and the percentiles of its successes', async () => {
  const history = new RequestHistory();
  for (let ms = 1; ms <= 100; ms += 1) history.addSuccess(ms, startMs + ms);
  for (const code of ['QUORUM_UNAVAILABLE', 'FORBIDDEN', 'LIMIT_EXCEEDED'])
    history.addError(errorSourceOf(code), startMs);
  const open = await history.read(startMs + intervalMs - 1);
  expect(open.samples.filter(({ requests }) => requests > 0)).toEqual([]);
  const { samples } = await history.read(startMs + 2 * intervalMs);
  expect(samples).toHaveLength(historyLength);
  expect(samples.at(-2)).toMatchObject({
    startMs,
    requests: 103,
    serverErrors: 1,
    clientErrors: 2,
  });
  expect(Math.abs(samples.at(-2).latencyP50Ms - 50)).toBeLessThan(2.5);
  expect(Math.abs(samples.at(-2).latencyP99Ms - 99)).toBeLessThan(5);
  expect(samples.at(-1)).toMatchObject({ requests: 0, latencyP50Ms: undefined });
});

test('old intervals are dropped, whether or not new requests arrive', async () => {
  const history = new RequestHistory();
  const count = 3 * historyLength;
  for (let index = 0; index <= count; index += 1)
    history.addSuccess(1, startMs + index * intervalMs);
  expect(history.slices).toHaveLength(historyLength + 1);
  const totalAt = async (index) =>
    (await history.read(startMs + index * intervalMs)).samples.reduce(
      (sum, { requests }) => sum + requests,
      0,
    );
  expect([await totalAt(count), await totalAt(2 * count)]).toEqual([historyLength, 0]);
});

test("the workers' histories are merged, or else the own one is used", async () => {
  const [own, other] = [new RequestHistory(), new RequestHistory()];
  own.addSuccess(1, startMs);
  for (const ms of [80, 80]) other.addSuccess(ms, startMs);
  const latest = async () => {
    const { processes, samples } = await own.read(startMs + intervalMs);
    return [processes, samples.at(-1).requests, samples.at(-1).latencyP50Ms > 70];
  };
  own.shareWith(async () => [own.slices, other.slices]);
  expect(await latest()).toEqual([2, 3, true]);
  own.shareWith(async () => undefined);
  expect(await latest()).toEqual([1, 1, false]);
});
