import type { Load } from './load.ts';
import { median } from './table.ts';

/** Lets each client send one request after another, for a load that `wrk` cannot generate. */
export async function repeat(
  send: () => Promise<unknown>,
  clients: number,
  seconds: number,
): Promise<Load> {
  const startMs = performance.now();
  const latencies: number[] = [];
  const client = async (): Promise<void> => {
    for (let nowMs = startMs; nowMs < startMs + 1_000 * seconds; nowMs = performance.now()) {
      await send();
      latencies.push(performance.now() - nowMs);
    }
  };
  await Promise.all(Array.from({ length: clients }, client));
  const requests = latencies.length;
  const perSecond = (1_000 * requests) / (performance.now() - startMs);
  return { requests, perSecond, p50Ms: median(latencies), p99Ms: NaN };
}
