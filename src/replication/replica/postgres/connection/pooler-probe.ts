import { systemClock } from '../../../../base/runtime/clock.ts';

export interface ProbedClient {
  /** The backend that served its first statement. */
  readonly backend: string;
  currentBackend(): Promise<string>;
}

const pollMs = 100;
const rounds = 3;

/**
 * Detects a pooler in transaction or statement mode, without changing any session state.
 *
 * Two clients take turns asking which backend serves them. With session pooling each keeps its own. Any other pooler
 * gives one backend to both clients, or moves a client to another backend.
 *
 * `opening` rejects if the pool has no backend for the second client. That is no sign of sharing: a transaction pooler
 * would have handed over the backend of the idle first client.
 */
export async function sharesBackends(
  first: ProbedClient,
  opening: Promise<ProbedClient>,
): Promise<boolean> {
  const opened = opening.catch(() => undefined);
  let second: ProbedClient | 'opening' | undefined;
  // Keep querying on the first client, because a connection that is silent while opening is dropped.
  do {
    const delay = systemClock.sleep(pollMs, opened).then(() => 'opening' as const);
    second = await Promise.race([opened, delay]);
    if ((await first.currentBackend()) !== first.backend) return true;
  } while (second === 'opening');
  if (second === undefined) return false;
  if (second.backend === first.backend) return true;
  for (let round = 0; round < rounds; round += 1) {
    // The second client asks twice, so that a round-robin pool cannot stay in step with the turns.
    for (const client of [second, second, first])
      if ((await client.currentBackend()) !== client.backend) return true;
  }
  return false;
}
