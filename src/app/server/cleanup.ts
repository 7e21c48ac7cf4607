/** Releases resources in the reverse order of their creation. Node.js 22 has no `AsyncDisposableStack`. */
export class Cleanup {
  readonly #tasks: (() => Promise<void> | void)[] = [];
  #finished: Promise<void> | undefined;

  readonly defer = (task: () => Promise<void> | void): void => {
    this.#tasks.push(task);
  };

  get hasStarted(): boolean {
    return this.#finished !== undefined;
  }

  /** Runs every task once, even if some fail, and then rejects with the first error. Later calls share the result. */
  readonly run = (): Promise<void> => (this.#finished ??= this.#runAll());

  async #runAll(): Promise<void> {
    const errors: unknown[] = [];
    for (const task of this.#tasks.toReversed())
      await Promise.resolve()
        .then(task)
        .catch((error: unknown) => errors.push(error));
    if (errors.length > 0) throw errors[0];
  }
}
