import { describe, expect, test } from '@jest/globals';
import {
  detectorLimits,
  observe,
  probeSent,
  shouldProbe,
  initialHealth,
  type Observation,
  type ReplicaHealth,
} from '../../src/replication/placement/failure-detector.ts';

const response = (atMs: number, latencyMs = 1): Observation => ({ ok: true, atMs, latencyMs });
const timeout = (atMs: number): Observation => ({ ok: false, atMs, fault: 'TIMEOUT' });
const refusal = (atMs: number): Observation => ({ ok: false, atMs, fault: 'REFUSED' });
const broken = (atMs: number): Observation => ({ ok: false, atMs, fault: 'DOWN' });
const after = (...observations: Observation[]): ReplicaHealth =>
  observations.reduce(observe, initialHealth);

describe('the failure detector', () => {
  test('marks a replica SUSPECT after one timeout, and DOWN after three', () => {
    expect(initialHealth.state).toBe('UP');
    expect(after(timeout(1)).state).toBe('SUSPECT');
    expect(after(timeout(1), timeout(2)).state).toBe('SUSPECT');
    expect(after(timeout(1), timeout(2), timeout(3)).state).toBe('DOWN');
  });

  test('marks a replica DOWN immediately if its connection is refused', () => {
    expect(after(broken(1)).state).toBe('DOWN');
  });

  test('clears suspicion on the first response', () => {
    const health = after(timeout(1), timeout(2), response(3));
    expect(health.state).toBe('UP');
    expect(observe(observe(health, timeout(4)), timeout(5)).state).toBe('SUSPECT');
  });

  test('never marks a replica DOWN that responds, even with errors', () => {
    const noes = Array.from({ length: 10 }, (_, at) => refusal(at));
    expect(after(...noes).state).toBe('SUSPECT');
    expect(after(timeout(1), timeout(2), refusal(3), timeout(4)).state).toBe('SUSPECT');
    expect(after(broken(1), refusal(2)).state).toBe('SUSPECT');
  });

  test('allows one probe at a time', () => {
    const down = after(broken(1_000));
    expect(shouldProbe(down, 1_050)).toBe(false);
    expect(shouldProbe(down, 1_100)).toBe(true);
    const probing = probeSent(down, 1_100);
    expect(shouldProbe(probing, 1_500)).toBe(false);
    expect(observe(probing, response(1_500)).state).toBe('UP');
  });

  test('does not probe a replica that still receives calls', () => {
    expect(shouldProbe(initialHealth, 1)).toBe(false);
    expect(shouldProbe(after(timeout(1)), 10_000)).toBe(false);
  });

  test('doubles the delay after every failed probe, up to one second', () => {
    let health = after(broken(0));
    let nowMs = 0;
    const waits: number[] = [];
    for (let probe = 0; probe < 7; probe++) {
      waits.push(health.probeNotBeforeMs - nowMs);
      nowMs = health.probeNotBeforeMs;
      health = observe(probeSent(health, nowMs), timeout(nowMs));
    }
    expect(waits).toEqual([100, 200, 400, 800, 1_000, 1_000, 1_000]);
  });

  test('does not postpone probes for timeouts of earlier calls', () => {
    const down = after(timeout(1), timeout(2), timeout(3));
    const later = Array.from({ length: 50 }, (_, at) => timeout(4 + at)).reduce(observe, down);
    expect(later.probeNotBeforeMs).toBe(down.probeNotBeforeMs);
  });

  test('sends another probe if the previous one never completes', () => {
    const probing = probeSent(after(broken(0)), 100);
    expect(shouldProbe(probing, 99 + detectorLimits.probeTimeoutMs)).toBe(false);
    expect(shouldProbe(probing, 100 + detectorLimits.probeTimeoutMs)).toBe(true);
  });

  test("tracks a moving average of successful calls' latency across an outage", () => {
    expect(initialHealth.latencyMs).toBeUndefined();
    expect(after(response(1, 10)).latencyMs).toBe(10);
    expect(after(response(1, 10), response(2, 20)).latencyMs).toBeCloseTo(12);
    expect(after(response(1, 10), broken(2), response(3, 10)).latencyMs).toBe(10);
    expect(after(response(1, 10), timeout(2)).latencyMs).toBe(10);
  });
});
