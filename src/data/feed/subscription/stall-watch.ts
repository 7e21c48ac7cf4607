import type { Cancel, Clock } from '../../../base/runtime/clock.ts';
import { majority } from '../../../replication/placement/quorum.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { policies } from '../../metadata/policies.ts';
import type { Holders } from '../keyspaces/holders.ts';
import type { FeedLevel } from './feed-level.ts';

/** A tail that has only lost its connection is back within this time. */
const checkMs = 2_000;

/** Notices when a subscription reaches too few replicas to deliver changes, and when that ends. */
export class StallWatch {
  isStalled = false;
  readonly #clock: Clock;
  readonly #isHealthy: () => boolean;
  readonly #onChange: () => void;
  #cancel: Cancel | undefined;

  constructor(clock: Clock, isHealthy: () => boolean, onChange: () => void) {
    this.#clock = clock;
    this.#isHealthy = isHealthy;
    this.#onChange = onChange;
  }

  /** Call it whenever the subscription may have lost a replica. */
  check(delayMs = checkMs): void {
    if (this.#cancel || this.#isHealthy()) return;
    this.#cancel = this.#clock.after(delayMs, () => {
      const wasStalled = this.isStalled;
      this.#cancel = undefined;
      this.isStalled = !this.#isHealthy();
      this.check();
      if (this.isStalled !== wasStalled) this.#onChange();
    });
  }

  close(): void {
    this.#cancel?.();
  }
}

export function canMintTwice({ conflicts, replication }: Keyspace): boolean {
  return policies[conflicts].mintsDots && replication !== 'LEADER';
}

/**
 * Returns whether the live replicas can confirm a change of each key. At ONE, they must include one of each majority,
 * and one of any two that may have minted attempts of the same write (see `AttemptLinker`).
 */
export function reachesEnough(
  { replicas, groups, layouts }: Holders,
  { level, keyspace }: { readonly level: FeedLevel; readonly keyspace: Keyspace },
  isLive: (replica: string) => boolean,
): boolean {
  if (replicas.every(isLive)) return true;
  const mints = canMintTwice(keyspace);
  const regional = level === 'EACH_QUORUM' ? layouts.flat(2).map((one) => one.replicas) : [];
  return [...groups, ...regional].every((group) => {
    const followed = group.filter((id) => replicas.includes(id));
    const [all, live] = [followed.length, followed.filter(isLive).length];
    if (level === 'ONE') return all - live < Math.min(majority(all), mints ? 2 : Infinity);
    return live >= (level === 'ALL' ? all : majority(all));
  });
}
