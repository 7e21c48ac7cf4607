/** The subset of the Web Storage API needed to persist a session. */
export interface TokenStorage {
  getItem(key: string): string | null;
  setItem(key: string, value: string): void;
  removeItem(key: string): void;
}

export interface SessionTokensOptions {
  /**
   * A token to start from, such as one from server-side rendering.
   *
   * @default A new session.
   */
  readonly token?: string | undefined;
  /**
   * Storage that keeps the session across reloads. Use `sessionStorage`, which is separate for each tab.
   *
   * @default The session is kept in memory.
   */
  readonly storage?: TokenStorage | undefined;
  /**
   * The key in `storage`. Use one per tenant if a page connects to several.
   *
   * @default 'quorate-session'
   */
  readonly storageKey?: string | undefined;
}

/** A gateway accepts 32 tokens in one request. The characters fit as many full ones; older gateways issue longer ones. */
const requestLimits = { tokens: 32, chars: 270_000 };

/**
 * The set of tokens that together cover everything a session has observed.
 *
 * Two concurrent operations both send token T and receive A and B, each covering T and that operation's result. Keeping
 * only the later token would lose the other result. A response therefore replaces only the tokens that its own request
 * sent. The next request sends A and B, and the gateway merges them.
 *
 * Invariants:
 * - A token is only replaced by one that covers it.
 * - The number of response tokens never exceeds the peak number of operations in flight. Any two retained tokens come
 *   from overlapping operations, and pairwise overlapping intervals share a point. Subscription events add one token
 *   each on top of that.
 */
export class SessionTokens {
  readonly #storage: TokenStorage | undefined;
  readonly #storageKey: string;
  readonly #tokens: Set<string>;

  constructor({ token, storage, storageKey = 'quorate-session' }: SessionTokensOptions = {}) {
    this.#storage = storage;
    this.#storageKey = storageKey;
    this.#tokens = new Set([...splitTokens(this.#load()), ...splitTokens(token)]);
  }

  /** All tokens, comma-separated. Empty for a new session. */
  get text(): string {
    return [...this.#tokens].join(',');
  }

  get count(): number {
    return this.#tokens.size;
  }

  /** The oldest tokens that fit in one request, comma-separated. */
  get sendable(): string {
    return this.#oldest().join(',');
  }

  get fitsInRequest(): boolean {
    return this.#oldest().length === this.count;
  }

  #oldest(): readonly string[] {
    let chars = 0;
    // A token that is too long by itself is sent too, so that the gateway rejects it and it is dropped.
    return [...this.#tokens]
      .slice(0, requestLimits.tokens)
      .filter((token, at) => (chars += token.length) <= requestLimits.chars || at < 2);
  }

  /** Replaces the tokens that an operation sent with the token in its response. */
  replace(sent: string, received: string): void {
    for (const token of splitTokens(sent)) this.#tokens.delete(token);
    this.add(received);
  }

  /** Adds a token without replacing any. */
  add(received: string): void {
    for (const token of splitTokens(received)) this.#tokens.add(token);
    this.#save();
  }

  /** Removes the given comma-separated tokens, or all tokens by default. */
  remove(text = this.text): void {
    for (const token of splitTokens(text)) this.#tokens.delete(token);
    this.#save();
  }

  /** Records the session's user. Drops the session if it was stored for a different user before a reload. */
  assignTo(user: string): void {
    const key = `${this.#storageKey}-user`;
    try {
      const previous = this.#storage?.getItem(key) ?? user;
      if (previous !== user) this.remove();
      this.#storage?.setItem(key, user);
    } catch {
      // Without storage, no session survives a reload.
    }
  }

  #load(): string {
    try {
      return this.#storage?.getItem(this.#storageKey) ?? '';
    } catch {
      return ''; // Storage is blocked, so the session stays in memory.
    }
  }

  #save(): void {
    try {
      if (this.#tokens.size === 0) this.#storage?.removeItem(this.#storageKey);
      else this.#storage?.setItem(this.#storageKey, this.text);
    } catch {
      // Storage is full or blocked, so the session stays in memory.
    }
  }
}

function splitTokens(text: string | undefined): string[] {
  return (text ?? '')
    .split(',')
    .map((token) => token.trim())
    .filter((token) => token !== '');
}
