import type { RequestContext } from '../../request-context.ts';

/** Above this number, tokens are merged into one. It leaves room for built-in fields below the limit of 32. */
const maxTokens = 8;

/**
 * Continues an operation's session through any number of sequential or concurrent store calls. It keeps its tokens in
 * `request.outgoing`, so built-in fields continue from them and the response returns them.
 */
export class SessionChain {
  readonly #request: RequestContext;
  /** The token of `@consistency`, until an outgoing token covers it. */
  #directiveToken: string | undefined;
  #hasAdoptedDirective = false;
  #merging: Promise<void> | undefined;
  readonly #concealing = new Map<string, Promise<string>>();

  constructor(request: RequestContext) {
    this.#request = request;
  }

  adoptDirective(token: string | undefined): void {
    if (!this.#hasAdoptedDirective) this.#directiveToken = token;
    this.#hasAdoptedDirective = true;
  }

  /** Returns the tokens that the next call starts from. */
  current(): readonly string[] {
    const { outgoing, preferences } = this.#request;
    const tokens = outgoing.sessions.length > 0 ? outgoing.sessions : [preferences.session];
    return [...tokens, this.#directiveToken].filter((token) => token !== undefined);
  }

  /** Returns the `session` option that covers the tokens. Throws like `joinSessions`. */
  async toOption(tokens: readonly string[]): Promise<string | undefined> {
    if (tokens.length <= 1) return tokens[0];
    const text = tokens.join(',');
    const { store, principal } = this.#request;
    return text.split(',').length > maxTokens ? store.joinSessions(principal, tokens) : text;
  }

  /** Returns an encrypted token that covers `token`, but lists only the keys of `started`. */
  conceal(started: readonly string[], token: string): Promise<string> {
    const { store, principal } = this.#request;
    // The reads of one batch share a token.
    const name = [token, ...started].join(',');
    const concealing =
      this.#concealing.get(name) ??
      store
        .joinSessions(principal, started, { unlisted: token })
        .finally(() => this.#concealing.delete(name));
    this.#concealing.set(name, concealing);
    return concealing;
  }

  /** Records a call's token, which replaces those that it started from. Never rejects: the call has succeeded. */
  async record(started: readonly string[], token: string): Promise<void> {
    this.#replace(started, token);
    if (started.some((candidate) => candidate === this.#directiveToken))
      this.#directiveToken = undefined;
    if (this.#request.outgoing.sessions.length <= maxTokens) return;
    await (this.#merging ??= this.#merge());
  }

  #replace(covered: readonly string[], token: string): void {
    const { outgoing } = this.#request;
    const replaced = new Set([...covered, token]);
    outgoing.sessions = [...outgoing.sessions.filter((other) => !replaced.has(other)), token];
  }

  async #merge(): Promise<void> {
    const { outgoing, store, principal } = this.#request;
    try {
      while (outgoing.sessions.length > maxTokens) {
        const tokens = outgoing.sessions;
        this.#replace(tokens, await store.joinSessions(principal, tokens));
      }
    } catch {
      // The separate tokens are equivalent. The next call merges them first, and fails if it cannot.
    } finally {
      this.#merging = undefined;
    }
  }
}
