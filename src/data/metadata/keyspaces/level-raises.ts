/** Keeps transactions out of a keyspace until its last ordinary write has ended. See docs/internals/transactions.md. */
import { StoreError } from '../../../base/errors.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import { keyspaceCacheMs } from './directory.ts';
import type { Keyspace } from './keyspace.ts';
import { waitUntilLoaded, type PropagationDeps } from './propagation.ts';

interface LevelRaiseDeps extends PropagationDeps {
  readonly coordinator: Pick<Deps, 'clock' | 'log'>;
  readonly timeouts: { readonly requestMaxMs: number };
}

export class LevelRaises {
  readonly #deps: LevelRaiseDeps;
  readonly #spreading = new Set<string>();

  constructor(deps: LevelRaiseDeps) {
    this.#deps = deps;
  }

  /** Starts to bring a raised level to every gateway, unless that has been done. */
  readonly spread = (keyspace: Keyspace): void => {
    const { tenant, name, storageName, levelRaise } = keyspace;
    if (!levelRaise || levelRaise.effectiveAtMs !== undefined) return;
    const id = `${tenant}/${storageName}/${levelRaise.version}`;
    if (this.#spreading.has(id)) return;
    this.#spreading.add(id);
    const { coordinator, directory, timeouts } = this.#deps;
    void waitUntilLoaded(this.#deps, [keyspace])
      .then(() =>
        directory.scheduleRaise(keyspace, coordinator.clock.nowMs() + timeouts.requestMaxMs),
      )
      .catch((error: unknown) => {
        const reason = error instanceof Error ? error.message : String(error);
        coordinator.log.warn(
          { tenant, keyspace: name, reason },
          'failed to spread a raised minimumWriteLevel; the next transaction will retry',
        );
      })
      .finally(() => this.#spreading.delete(id));
  };

  isEffective({ levelRaise }: Keyspace): boolean {
    const { clock } = this.#deps.coordinator;
    return !levelRaise || (levelRaise.effectiveAtMs ?? Infinity) <= clock.nowMs();
  }

  /** Throws CONTENDED while an ordinary write can still arrive. `action` completes the sentence "Cannot …". */
  check(keyspace: Keyspace, action: string): void {
    if (this.isEffective(keyspace)) return;
    // The gateway that raised the level may have died, or a replica may have been down.
    this.spread(keyspace);
    const { coordinator, timeouts } = this.#deps;
    const { name, levelRaise } = keyspace;
    const atMs = levelRaise?.effectiveAtMs;
    const retryAfterMs = Math.ceil(
      atMs === undefined
        ? keyspaceCacheMs + timeouts.requestMaxMs
        : atMs - coordinator.clock.nowMs(),
    );
    const condition = atMs === undefined ? ', if every replica responds' : '';
    const message = `Cannot ${action} yet: minimumWriteLevel of keyspace "${name}" has been raised, and weaker writes may still be running. Retry in ${Math.ceil(retryAfterMs / 1_000)} s${condition}.`;
    throw new StoreError('CONTENDED', message, { retryAfterMs });
  }
}
