import type { FetchRequest } from './fetch-request.ts';

/** Tracks the requests that Yoga is serving, so that shutdown can wait for them. */
export class OpenRequests {
  readonly #requests = new Set<FetchRequest>();
  readonly #streams = new Set<FetchRequest>();
  #allowsStreams = true;
  #isAccepting = true;

  get isAccepting(): boolean {
    return this.#isAccepting;
  }

  add(request: FetchRequest): void {
    this.#requests.add(request);
    request.onClose(() => this.#requests.delete(request));
  }

  addStream(request: FetchRequest): void {
    this.#streams.add(request);
    request.onClose(() => this.#streams.delete(request));
    if (!this.#allowsStreams) interrupt(request);
  }

  isStream(request: FetchRequest): boolean {
    return this.#streams.has(request);
  }

  /** Drops event streams without `complete`, so that their clients subscribe again at another gateway. */
  endStreams(): void {
    this.#allowsStreams = false;
    this.#streams.forEach(interrupt);
  }

  /** Stops accepting requests, and resolves when the open ones have finished. */
  async drain(): Promise<void> {
    this.#isAccepting = false;
    const closed = (request: FetchRequest) => new Promise<void>((done) => request.onClose(done));
    await Promise.all([...this.#requests].map(closed));
  }

  forceClose(): void {
    this.#requests.forEach(interrupt);
  }
}

function interrupt(request: FetchRequest): void {
  request.node?.response.destroy();
  request.close();
}
