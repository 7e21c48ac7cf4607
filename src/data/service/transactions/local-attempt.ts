import type { TransactionVerdict } from '../../../replication/transactions/record.ts';

/**
 * An attempt that this gateway runs. Only this gateway can commit it, so until it proposes the commit, it can be read
 * past and aborted without its record.
 */
export class LocalAttempt {
  #state: 'preparing' | 'committing' | TransactionVerdict = 'preparing';
  readonly #aborted = Promise.withResolvers<undefined>();
  readonly #released = Promise.withResolvers<undefined>();

  /** Stays `committing` if the outcome of the commit is unknown. */
  get state(): 'preparing' | 'committing' | TransactionVerdict {
    return this.#state;
  }

  /** Resolves if `abort` succeeds. */
  get aborted(): Promise<undefined> {
    return this.#aborted.promise;
  }

  /** Resolves when this gateway has finished the attempt's intents, or has given up on them. */
  get released(): Promise<undefined> {
    return this.#released.promise;
  }

  /** Does nothing once the commit may have been proposed. */
  abort(): void {
    if (this.#state !== 'preparing') return;
    this.#state = 'aborted';
    this.#aborted.resolve(undefined);
  }

  /** Returns false if the attempt has been aborted. */
  startCommit(): boolean {
    if (this.#state === 'preparing') this.#state = 'committing';
    return this.#state === 'committing';
  }

  markDecided(verdict: TransactionVerdict): void {
    this.#state = verdict;
  }

  markReleased(): void {
    this.#released.resolve(undefined);
  }
}
