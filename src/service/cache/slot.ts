import type { Keyspace } from '../keyspaces/keyspace.ts';
import type { Charged } from './byte-budget.ts';

/** The time at which a read began. It shows everything that was acknowledged before then. */
export interface ReadStart {
  readonly monotonicMs: number;
  readonly wallMs: number;
}

export interface Stored<T> {
  readonly value: T;
  readonly start: ReadStart;
  /** The wall time at which a version in the value expires. The value is not served from then on. */
  readonly expiresAtMs: number;
}

export interface Flight<T> {
  readonly start: ReadStart;
  /** Resolves with undefined if the read fails. */
  readonly result: Promise<Stored<T> | undefined>;
}

/**
 * The cached result of one read, and the latest read in flight that will replace it. A removed slot is never used
 * again, so a read that was in flight during a local write has nowhere to store its result.
 */
export class Slot<T> implements Charged {
  readonly keyspace: Keyspace;
  readonly tenant: string;
  readonly name: string;
  stored: Stored<T> | undefined;
  flight: Flight<T> | undefined;
  /** For a page: the position in the keyspace's write log up to which no write concerns it. */
  logPosition = 0;
  isRemoved = false;
  readonly #detach: () => void;

  constructor(keyspace: Keyspace, name: string, detach: () => void) {
    this.keyspace = keyspace;
    this.tenant = keyspace.tenant;
    this.name = name;
    this.#detach = detach;
  }

  /** Returns false if the keyspace has been recreated, restored or changed since, or its indexes have. */
  isFor({ storageName, version, indexVersion }: Keyspace): boolean {
    const own = this.keyspace;
    return (
      own.storageName === storageName &&
      own.version === version &&
      own.indexVersion === indexVersion
    );
  }

  onRemove(): void {
    if (this.isRemoved) return;
    this.isRemoved = true;
    this.#detach();
  }
}
