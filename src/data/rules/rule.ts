export const operations = ['READ', 'CREATE', 'UPDATE', 'DELETE'] as const;

export type Operation = (typeof operations)[number];

/** An access rule, as it is written and stored. See docs/reference/rules.md. */
export interface Rule {
  /** A key pattern, such as `users/{user}/**`. */
  readonly keys: string;
  readonly allow: readonly Operation[];
  /** A CEL condition. A rule without one applies to every USER, including visitors who have not signed in. */
  readonly when?: string | undefined;
}

/** The claims of a user's token, which rules see as `auth`. Empty for a visitor who has not signed in. */
export type Claims = Readonly<Record<string, unknown>>;
