import { describe, expect, test } from '@jest/globals';
import { createSigner } from '../../../src/data/service/signing/signer.ts';
import {
  decodeFeedCursor,
  encodeFeedCursor,
  type FeedCursor,
  type ResumePoint,
} from '../../../src/data/feed/resume/feed-cursor.ts';

const incarnation = '0b9f3a52-5f0e-4c1e-9d6f-1f2e3d4c5b6a';

describe('feed cursors', () => {
  test('survive a round trip', () => {
    const points = new Map<string, ResumePoint>([
      ['r1', { incarnation, seen: '1000:1005:1000,1003' }],
      [
        'eu, west;2',
        { incarnation, seen: '7:7:', window: { until: '9:12:9,11', seq: 123_456_789 } },
      ],
      ['r3', { sinceMs: 1_800_000_000_123 }],
      ['r4', { incarnation, seen: '99999999999999999999:99999999999999999999:' }],
    ]);
    const cursor: FeedCursor = {
      createdAtMs: 1_800_000_000_000,
      epoch: 41,
      subscribedAtMs: 1_799_999_999_999,
      horizonUs: 1_799_999_999_999_999,
      points,
    };
    expect(decodeFeedCursor(encodeFeedCursor(cursor))).toEqual(cursor);
  });

  test('from older releases decode with epoch 0', () => {
    const text = '2;mzl1a5ts;mzl1a5ts;0;r1,@mzl1a5ts';
    const { epoch, createdAtMs, points } = decodeFeedCursor(text);
    expect([epoch, points]).toEqual([0, new Map([['r1', { sinceMs: createdAtMs }]])]);
  });

  test('fit in 2 KB with twelve busy replicas, including the signature', () => {
    const xip = Array.from({ length: 8 }, (_, n) => 5_000_000_000 + n * 7).join(',');
    const place: ResumePoint = {
      incarnation,
      seen: `5000000000:5000000099:${xip}`,
      window: { until: `5000000000:5000000199:${xip}`, seq: 10 ** 12 },
    };
    const points = new Map(Array.from({ length: 12 }, (_, n) => [`replica-${n}`, place] as const));
    const text = encodeFeedCursor({
      createdAtMs: 1_800_000_000_000,
      epoch: 41,
      subscribedAtMs: 1_800_000_000_000,
      horizonUs: 1_800_000_000_000_000,
      points,
    });
    expect(createSigner(['key']).sign('bookmark', ['tenant'], text).length).toBeLessThan(2048);
  });

  test('truncate a snapshot with many transactions in flight', () => {
    const xids = Array.from({ length: 500 }, (_, n) => 1000 + n * 2);
    const points = new Map([['r1', { incarnation, seen: `1000:3000:${xids.join(',')}` }]]);
    const cursor: FeedCursor = {
      createdAtMs: 1,
      epoch: 1,
      subscribedAtMs: 1,
      horizonUs: 0,
      points,
    };
    const { points: back } = decodeFeedCursor(encodeFeedCursor(cursor));
    expect(back.get('r1')).toEqual({
      incarnation,
      seen: `1000:1048:${xids.slice(0, 24).join(',')}`,
    });
  });
});

test('the time at which a live query goes stale is encoded only if there is one', () => {
  const plain = { createdAtMs: 1, epoch: 2, subscribedAtMs: 3, horizonUs: 4, points: new Map() };
  expect(encodeFeedCursor(plain)).toBe('2.2;1;3;0000000004');
  expect(decodeFeedCursor('2.2;1;3;4')).toEqual(plain);
  const timed = { ...plain, staleAtMs: 1_800_000_000_000 };
  expect(decodeFeedCursor(encodeFeedCursor(timed))).toEqual(timed);
});

test("a cursor's length does not show whether its subscription has seen a write", () => {
  const [none, some] = [0, 1_800_000_000_000_000].map((timeUs) => ({
    ...{ createdAtMs: 1, epoch: 2, subscribedAtMs: 3, points: new Map() },
    ...{ horizonUs: timeUs, unsentUs: timeUs },
  }));
  expect(encodeFeedCursor(none)).toHaveLength(encodeFeedCursor(some).length);
  expect(decodeFeedCursor(encodeFeedCursor(some))).toEqual(some);
});
