import { afterAll, afterEach, beforeAll, expect, jest, test } from '@jest/globals';
import { runAt } from '../support/command.ts';
import { post } from '../support/post.ts';
import { startRealEdge, type RealEdge } from '../support/real-edge.ts';
import { eventually, openStore } from '../support/store.ts';

const me = { tenant: 'demo' };
const hourMs = 3_600_000;
const trueNow = Date.now.bind(Date);
let edge: RealEdge;
const stores = [];

beforeAll(async () => {
  edge = await startRealEdge({}, { shared: true });
}, 60_000);
afterEach(async () => {
  jest.restoreAllMocks();
  await Promise.all(stores.splice(0).map((one) => one.close()));
});
afterAll(() => edge.close());

function gateway(aheadMs: number, replicas = edge.cluster.replicas) {
  stores.push(openStore(replicas, { aheadMs }));
  return stores.at(-1);
}

const acquire = ({ store }, key) =>
  store.compareAndSet(
    me,
    { keyspace: 'demo', key, expect: { absent: true }, value: '1', ttlSeconds: 600 },
    {},
  );

async function query(text: string) {
  const { data, errors } = JSON.parse(
    (await post(edge, { body: JSON.stringify({ query: text }) })).text,
  );
  expect(errors).toBeUndefined();
  return data;
}

test.each([
  [0, hourMs],
  [-hourMs, 0],
])(
  'a lock taken at skew %d is still held at skew %d, from the first request on',
  async (holderMs, rivalMs) => {
    const key = `lock ${holderMs}`;
    expect((await acquire(gateway(holderMs), key)).applied).toBe(true);
    expect((await acquire(gateway(rivalMs), key)).applied).toBe(false);
  },
);

test('a later write beats an earlier one from a gateway that is ahead', async () => {
  const what = { keyspace: 'profiles', key: 'k' };
  const [ahead, right] = [gateway(hourMs), gateway(0)];
  await ahead.store.put(me, { ...what, value: '1' }, { level: 'ALL' });
  // Stamps are only accurate to a round trip, so wait until the other gateway's clock has passed this one.
  const stampMs = ahead.deps.hybridClock.latestStampUs / 1_000;
  await eventually(async () => expect(right.deps.clock.nowMs()).toBeGreaterThan(stampMs));
  await right.store.put(me, { ...what, value: '2' }, { level: 'ALL' });
  const { entry } = await ahead.store.get(me, what, { level: 'ALL' });
  expect(entry.live.map(({ value }) => value)).toEqual(['2']);
});

test('a new gateway whose clock disagrees with the only reachable database rejects requests', async () => {
  const [first, ...others] = edge.cluster.replicas;
  const missing = others.map((one) => ({ ...one, url: new URL('/missing', one.url).href }));
  const skewed = gateway(hourMs, [first, ...missing]);
  await expect(
    skewed.store.get(me, { keyspace: 'demo', key: 'k' }, { level: 'ONE' }),
  ).rejects.toMatchObject({
    code: 'QUORUM_UNAVAILABLE',
  });
  await eventually(async () =>
    expect(skewed.store.cluster().replicas[0].reason).toContain(
      "differs from the only reachable replica's clock",
    ),
  );
});

test.each([1, -1])(
  'a gateway whose clock steps by %d h keeps the time and shows the skew',
  async (hours) => {
    const key = `stepped ${hours}`;
    const put = `mutation { put(keyspace: "demo", key: "${key}", value: 1, ttlSeconds: 600, consistency: QUORUM) {
    entry { current { expiresAt } } } }`;
    jest.spyOn(Date, 'now').mockImplementation(() => trueNow() + hours * hourMs);
    const { expiresAt } = (await query(put)).put.entry.current;
    expect(Math.round((Date.parse(expiresAt) - trueNow()) / hourMs) + 0).toBe(0);
    const read = await query(
      `{ get(keyspace: "demo", key: "${key}") { entry { current { value } } } }`,
    );
    expect(read.get.entry.current.value).toBe(1);
    const body = JSON.stringify({
      query: '{ __typename }',
      extensions: { quorate: { time: true } },
    });
    const { time } = JSON.parse((await post(edge, { body })).text).extensions.quorate;
    expect(Math.round((time - trueNow()) / hourMs) + 0).toBe(0);

    const report = JSON.parse((await runAt(edge, ['status', '--json'])).out);
    expect(report.clockSkewMs / hourMs).toBeCloseTo(hours);
    expect((await runAt(edge, ['status'])).out).toMatch(
      /The gateway's clock is \d+\.\d s (ahead of|behind) the median/,
    );
    await eventually(async () => {
      const metrics = await (await fetch(`${edge.origin}/metrics`)).text();
      expect(Number(/^quorate_clock_skew_seconds (.*)$/m.exec(metrics)?.[1]) / 3_600).toBeCloseTo(
        hours,
      );
      const { cluster } = await query('{ cluster { replicas { clockSkewMs } } }');
      expect(cluster.replicas.map(({ clockSkewMs }) => Math.abs(clockSkewMs ?? NaN) < 500)).toEqual(
        [true, true, true],
      );
    });
  },
);
