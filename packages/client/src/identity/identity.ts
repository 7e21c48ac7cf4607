import { asError, IdentityError } from '../errors.ts';
import { grantsOf, ownerOf } from './credential-owner.ts';

type MaybePromise<T> = T | Promise<T>;

export interface IdentityOptions {
  /**
   * Returns a name for the signed-in user and their tenant, such as `() => auth.user?.id`, or undefined when signed
   * out. When the name changes, the client drops the previous user's data.
   *
   * @default `connect` derives the name from the credential; `quorateLink` assumes a single user.
   */
  readonly identity?: (credential: string | undefined) => MaybePromise<string | undefined>;
  /**
   * The interval, in milliseconds, at which an idle client checks for a new user or token.
   *
   * @default 500
   */
  readonly identityCheckMs?: number;
}

export type Credential = string | (() => MaybePromise<string | undefined>);

/** One user of a client, compared by reference. The name is undefined until the first credential arrives. */
export interface User {
  name: string | undefined;
  /** Whether the user has the USER role, according to the last response that revealed it. */
  isRestricted?: boolean;
}

/** The result of one credential check. */
export interface Login {
  readonly user: User;
  readonly credential: string | undefined;
}

export type IdentityEvent =
  | { readonly type: 'switched'; readonly previous: User }
  /** The same user has a new or first credential. */
  | { readonly type: 'renewed' }
  /** The same restricted user's token has different claims, so the user's access may have changed. */
  | { readonly type: 'claimsChanged' }
  /** The pending writes of this user must never be sent. */
  | { readonly type: 'discarded'; readonly user: User };

const credentialTimeoutMs = 30_000;
/** Limits reconnects if an application puts a claim that always changes into its tokens. */
const minClaimsChangeGapMs = 5_000;
const anonymous = ownerOf(undefined);

/**
 * Tracks which user is signed in to a client. The socket, session, cache and outbox each belong to one `User`.
 *
 * Hooks may use an instance from another release's `quorate/apollo`, so member names must be stable.
 */
export class Identity {
  /** Whether the application supplied a function that can reveal a change of user. */
  readonly isTracked: boolean;
  readonly #credential: Credential | undefined;
  readonly #nameOf: NonNullable<IdentityOptions['identity']>;
  readonly #users = new Map<string, User>();
  readonly #listeners = new Set<(event: IdentityEvent) => void>();
  #login: Login = { user: { name: undefined }, credential: undefined };
  #lastNamed: User | undefined;
  /** Set by `signOut`. This user stays signed out even if the application still returns their token. */
  #blocked: { name: string | undefined } | undefined;
  /** The credential whose claims were last compared, and their fingerprint. */
  #claims: { readonly login: Login; readonly grants: string } | undefined;
  #claimsChangedAt = -Infinity;
  #isAsync = false;
  #started = 0;
  #applied = 0;
  #inFlight = 0;
  #timer: ReturnType<typeof setInterval> | undefined;

  constructor(options: IdentityOptions & { readonly credential?: Credential | undefined } = {}) {
    const { credential, identity, identityCheckMs = 500 } = options;
    this.#credential = credential;
    this.#nameOf = identity ?? ownerOf;
    this.isTracked = typeof credential === 'function' || identity !== undefined;
    if (this.isTracked) this.#timer = Identity.#poll(new WeakRef(this), identityCheckMs);
  }

  /** Starts polling. The timer keeps neither the client nor the process alive. */
  static #poll(reference: WeakRef<Identity>, intervalMs: number): ReturnType<typeof setInterval> {
    const timer = setInterval(() => {
      const identity = reference.deref();
      if (!identity) clearInterval(timer);
      else if (identity.#started > 0 && identity.#inFlight === 0) void identity.tryCheck();
    }, intervalMs);
    (timer as unknown as { unref?: () => void }).unref?.();
    return timer;
  }

  get user(): User {
    return this.#login.user;
  }

  /** The credential of the last check. */
  get credential(): string | undefined {
    return this.#login.credential;
  }

  get isSignedOut(): boolean {
    return this.#blocked !== undefined;
  }

  /** Whether the application's functions return promises, which delays detecting a change of user. */
  get isAsync(): boolean {
    return this.#isAsync;
  }

  /** Whether a rejected credential may be replaced later. */
  get canRenew(): boolean {
    return this.isTracked ? this.user.name !== anonymous : this.#credential === undefined;
  }

  /**
   * Adds a listener and returns a function that removes it. Listeners run synchronously, possibly while React renders.
   */
  subscribe(listener: (event: IdentityEvent) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Reads the credential and switches to its user. Rethrows errors from the application's functions. */
  check(): MaybePromise<Login> {
    const sequence = ++this.#started;
    const source = this.#credential;
    const login = andThen(typeof source === 'function' ? source() : source, (token) => {
      // Auth libraries also report a missing token as null or an empty string.
      const credential = token ? token : undefined;
      return andThen(this.#nameOf(credential), (name) =>
        this.#apply(sequence, name ?? anonymous, credential),
      );
    });
    if (!(login instanceof Promise)) return login;
    this.#isAsync = true;
    this.#inFlight++;
    return withTimeout(login).finally(() => this.#inFlight--);
  }

  /** Like `check`, but returns undefined and keeps the current user if the credential is unavailable. */
  tryCheck(): MaybePromise<Login | undefined> {
    try {
      const login = this.check();
      return login instanceof Promise ? login.catch(() => undefined) : login;
    } catch {
      return undefined;
    }
  }

  /** Returns the current credential of `user`. Throws IdentityError if that user is not signed in. */
  async credentialOf(user: User): Promise<string | undefined> {
    const login = await this.check();
    const rejection = this.refusalFor(user);
    if (rejection) throw rejection;
    return login.credential;
  }

  get hasUser(): boolean {
    return !this.isSignedOut && this.user.name !== anonymous;
  }

  /** Returns an error if `user` cannot send requests now. */
  refusalFor(user: User): IdentityError | undefined {
    if (this.#blocked)
      return new IdentityError(
        'The client is signed out. Provide another credential, or call signIn(client).',
      );
    return user === this.user
      ? undefined
      : new IdentityError('The operation was canceled because the signed-in user changed.');
  }

  /** Returns the user whose writes were discarded, if any. */
  signOut(discardWrites: boolean): User | undefined {
    // The application may have removed its token already.
    const user = this.hasUser ? this.user : (this.#lastNamed ?? this.user);
    const isAnonymous = !this.isTracked && this.#credential === undefined;
    const discarded = discardWrites || isAnonymous ? user : undefined;
    if (discarded) this.#emit({ type: 'discarded', user });
    if (!this.#blocked) {
      this.#blocked = { name: this.user.name };
      this.#applied = ++this.#started;
      this.#switchTo({ user: { name: undefined }, credential: undefined });
    }
    void this.tryCheck();
    return discarded;
  }

  async signIn(): Promise<void> {
    const wasSignedOut = this.isSignedOut;
    this.#blocked = undefined;
    if (wasSignedOut) this.#switchTo({ user: { name: undefined }, credential: undefined });
    await this.check();
  }

  /** Handles `session.reset()`, which is the only signal of a new user when the identity is not tracked. */
  sessionForgotten(): void {
    if (this.isTracked || this.#credential !== undefined) return void this.tryCheck();
    const previous = this.user;
    this.#emit({ type: 'discarded', user: previous });
    this.#switchTo({ user: { name: previous.name }, credential: undefined });
  }

  stop(): void {
    clearInterval(this.#timer);
  }

  #apply(sequence: number, name: string, credential: string | undefined): Login {
    // A slow call must not restore a user who has since signed out.
    if (sequence < this.#applied) return this.#login;
    this.#applied = sequence;
    const previousLogin = this.#login;
    if (this.#blocked && (this.#blocked.name ??= name) === name) return previousLogin;
    const isFirst =
      previousLogin.user.name === undefined && !this.#blocked && !this.#users.has(name);
    this.#blocked = undefined;
    if (isFirst) previousLogin.user.name = name;
    const user =
      previousLogin.user.name === name ? previousLogin.user : (this.#users.get(name) ?? { name });
    this.#users.set(name, user);
    if (name !== anonymous) this.#lastNamed = user;
    if (user !== previousLogin.user) this.#switchTo({ user, credential });
    else if (isFirst || credential !== previousLogin.credential) {
      this.#login = { user, credential };
      this.#emit({ type: 'renewed' });
    }
    this.#compareClaims();
    return this.#login;
  }

  /** Emits `claimsChanged`. A change that comes too soon after the previous one is emitted by a later check. */
  #compareClaims(): void {
    const [previous, login] = [this.#claims, this.#login];
    if (previous?.login === login) return;
    const grants = grantsOf(login.credential);
    const hasChanged = previous?.login.user === login.user && previous.grants !== grants;
    // A response that is still in flight may yet show that the claims matter.
    if (hasChanged && !login.user.isRestricted) return;
    if (hasChanged && Math.abs(Date.now() - this.#claimsChangedAt) < minClaimsChangeGapMs) return;
    this.#claims = { login, grants };
    if (!hasChanged) return;
    this.#claimsChangedAt = Date.now();
    this.#emit({ type: 'claimsChanged' });
  }

  #switchTo(login: Login): void {
    const previous = this.user;
    this.#login = login;
    this.#emit({ type: 'switched', previous });
  }

  #emit(event: IdentityEvent): void {
    for (const listener of [...this.#listeners]) listener(event);
  }
}

/** Calls `next` with the value, synchronously unless the value is a promise. */
export function andThen<T, U>(
  value: MaybePromise<T>,
  next: (value: T) => MaybePromise<U>,
): MaybePromise<U> {
  const isPromise = typeof (value as { then?: unknown } | null | undefined)?.then === 'function';
  return isPromise ? Promise.resolve(value).then(next) : next(value as T);
}

function withTimeout(login: Promise<Login>): Promise<Login> {
  return new Promise((resolve, reject) => {
    const message = `The credential function did not return within ${credentialTimeoutMs} ms.`;
    const timer = setTimeout(() => reject(new Error(message)), credentialTimeoutMs);
    void login
      .then(resolve, (error: unknown) => reject(asError(error)))
      .then(() => clearTimeout(timer));
  });
}
