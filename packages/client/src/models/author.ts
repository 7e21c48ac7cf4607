import { urlOf } from '../endpoints.ts';
import { subjectOf } from '../identity/credential-owner.ts';
import type { Identity, User } from '../identity/identity.ts';
import type { TokenStorage } from '../links/session-tokens.ts';

export interface AuthorDeps {
  readonly identity: Identity;
  readonly user: User;
  readonly url: string;
  readonly storage: TokenStorage | undefined;
}

/**
 * Predicts who a gateway takes one user to be, for `@generated` IDs and `@createdBy`. The token usually shows that. It does
 * not if a proxy replaces the credential, or if the token has another role, so a gateway's correction overrides it.
 */
export class Author {
  readonly #deps: AuthorDeps;
  #corrected: string | undefined;
  #fromToken = '';

  constructor(deps: AuthorDeps) {
    this.#deps = deps;
  }

  /** The JSON text of `[iss, sub]` for a signed-in USER, and otherwise empty. */
  get id(): string {
    const { identity, user } = this.#deps;
    if (identity.user === user) this.#fromToken = subjectOf(identity.credential);
    this.#corrected ??= this.#load();
    return this.#corrected ?? (user.isRestricted === false ? '' : this.#fromToken);
  }

  get sub(): unknown {
    const { id } = this;
    return id === '' ? null : (JSON.parse(id) as unknown[])[1];
  }

  correct(id = this.id): void {
    if (id === this.id) return;
    this.#corrected = id;
    try {
      this.#deps.storage?.setItem(this.#storageKey, id);
    } catch {
      // The next page's first creation is corrected again.
    }
  }

  #load(): string | undefined {
    try {
      return this.#deps.storage?.getItem(this.#storageKey) ?? undefined;
    } catch {
      return undefined;
    }
  }

  get #storageKey(): string {
    return `quorate-author ${urlOf('main', this.#deps.url)} ${this.#deps.user.name ?? ''}`;
  }
}
