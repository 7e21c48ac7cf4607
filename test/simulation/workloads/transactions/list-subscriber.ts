import type { Lists, Read } from '../../checkers/transactions/list-append.ts';
import { GatewayKilled } from '../../world/gateway.ts';
import { StoreError } from '../../../../src/base/errors.ts';
import { caller } from '../writer.ts';
import { nameOf } from './driver.ts';
import { toList } from './list-client.ts';
import { valueOf, type SimulatedDriver } from './simulated-driver.ts';

/** Follows one keyspace, and logs every event as a read. After a gap or a kill, it starts over with a snapshot. */
export class ListSubscriber {
  readonly #driver: SimulatedDriver;
  readonly #reads: Read[];
  readonly #keyspace: string;
  readonly #level: 'ONE' | 'QUORUM';
  readonly #latest = new Map<string, readonly number[]>();

  constructor(
    driver: SimulatedDriver,
    reads: Read[],
    { keyspace, level }: { keyspace: string; level: 'ONE' | 'QUORUM' },
  ) {
    this.#driver = driver;
    this.#reads = reads;
    this.#keyspace = keyspace;
    this.#level = level;
  }

  /** Runs for as long as the world does. */
  async listen(): Promise<never> {
    for (;;) {
      await this.#follow().catch((error: unknown) => {
        const isFault = error instanceof GatewayKilled || error instanceof StoreError;
        if (!isFault) this.#driver.report(`a subscription failed: ${String(error)}`);
      });
      await this.#driver.sleep(100);
    }
  }

  /** Returns a message for each key whose last event differs from its final state. */
  compare(final: Lists): readonly string[] {
    return Object.entries(final).flatMap(([key, list]) => {
      const latest = this.#latest.get(key) ?? [];
      if (!key.startsWith(`${this.#keyspace}/`) || String(latest) === String(list)) return [];
      return [
        `the feed at ${this.#level} ends with ${key} = [${latest.join(' ')}], not [${list.join(' ')}]`,
      ];
    });
  }

  async #follow(): Promise<void> {
    const [gateway, keyspace] = [this.#driver.gateway(), this.#keyspace];
    const args = { keyspace, consistency: this.#level, snapshot: true };
    const events = await gateway.ask(() => gateway.feed.subscribe(caller, args));
    this.#latest.clear();
    for (;;) {
      const { done, value: event } = await gateway.ask(() => events.next());
      if (done || event.__typename === 'FeedGap') return void events.return?.();
      if (event.__typename !== 'EntryChanged') continue;
      const key = nameOf({ keyspace, key: event.entry.key });
      const list = toList(valueOf(event.entry));
      const end = this.#driver.tick();
      const name = `the feed at ${this.#level} (${(end / 1e6).toFixed(1)} ms)`;
      this.#latest.set(key, list);
      this.#reads.push({ name, lists: { [key]: list }, guarantee: 'local', start: 0, end });
    }
  }
}
