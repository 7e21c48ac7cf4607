/** A stored value. The rules read `owner`; `writer` is the user who really sent it. */
export interface Note {
  readonly id: number;
  readonly owner: string;
  readonly writer: string;
}

export interface KeyRef {
  readonly keyspace: string;
  readonly key: string;
}

/** A key that a response or an event revealed, with its live values. */
export interface Shown extends KeyRef {
  readonly notes: readonly Note[];
}

/** A put, or a delete if `note` is null. */
export interface Change extends KeyRef {
  readonly note: Note | null;
}

export const requestKinds = [
  'get',
  'range',
  'find',
  'subscription',
  'put',
  'delete',
  'transact',
] as const;

/** One request of an end user. A user sends one request at a time, apart from subscriptions. */
export interface UserRequest {
  readonly user: string;
  readonly kind: (typeof requestKinds)[number];
  /** The arguments, for messages. */
  readonly subject: string;
  /** The decision that the rules require. `either` is for deleting a key that may be missing, under a rule on `value`. */
  readonly expected: 'allow' | 'deny' | 'either';
  /** Whether the request names another user's data. If it is allowed, the rules must hide that data. */
  readonly isForeign: boolean;
  /** The key of a `get`. */
  readonly read?: KeyRef;
  readonly changes: readonly Change[];
  /** `fail` and `denied` certainly had no effect. */
  status: 'ok' | 'denied' | 'fail' | 'unknown';
  readonly shown: Shown[];
}

/** Returns the user in a key of the form `users/{user}/…`. */
export function ownerOf(key: string): string | undefined {
  return key.split('/')[1];
}

export function nameOf({ keyspace, key }: KeyRef): string {
  return `${keyspace}/${key}`;
}
