import { ReplicaError } from '../replica.ts';
import { UnreachableError } from './migrate.ts';

/**
 * Runs a replica's migrations once per process. They run again after a failure, or if the database turns out to have
 * been replaced.
 */
export class MigrationGate {
  readonly #migrate: () => Promise<void>;
  #current: Promise<void> | undefined;
  #isDone = false;

  constructor(migrate: () => Promise<void>) {
    this.#migrate = migrate;
  }

  /** Resolves once migrations have run, or rejects with a `ReplicaError`. `force` discards an earlier success. */
  ensureMigrated(force: boolean): Promise<void> {
    if (force && this.#isDone) {
      this.#current = undefined;
      this.#isDone = false;
    }
    this.#current ??= this.#migrate().then(
      () => void (this.#isDone = true),
      (error: unknown) => {
        this.#current = undefined;
        if (error instanceof UnreachableError)
          throw new ReplicaError('DOWN', `unreachable: ${error.reason}`, false);
        const reason = error instanceof Error ? error.message : String(error);
        throw new ReplicaError('DOWN', reason, false);
      },
    );
    return this.#current;
  }
}
