/** A keyspace in which the keys under `users/{user}/` belong to that user. */
export interface OwnedKeyspace {
  readonly name: string;
  /** Whether the rules decide by the key's name or by the stored value. */
  readonly decidesBy: 'key' | 'value';
  /** Whether every write is LINEARIZABLE, which transactions require. */
  readonly usesConsensus: boolean;
  readonly settings: object;
}

export const ownedKeyspaces: readonly OwnedKeyspace[] = [
  { name: 'user-notes', decidesBy: 'key', usesConsensus: false, settings: {} },
  {
    name: 'user-ledgers',
    decidesBy: 'key',
    usesConsensus: true,
    settings: { replication: 'LEADER' },
  },
  {
    name: 'user-drafts',
    decidesBy: 'value',
    usesConsensus: true,
    settings: { minimumWriteLevel: 'LINEARIZABLE', defaultWriteLevel: 'LINEARIZABLE' },
  },
];

export const byOwner = { name: 'byOwner', fields: ['/owner'] };

const keys = 'users/{user}/**';
const everything = ['READ', 'CREATE', 'UPDATE', 'DELETE'];

export const ownerRules = {
  key: [{ keys, allow: everything, when: 'auth.sub == user' }],
  value: [
    { keys, allow: ['READ', 'DELETE'], when: 'value.owner == auth.sub' },
    // The name is checked too, so that a deleted key cannot change owners.
    { keys, allow: ['CREATE'], when: 'auth.sub == user && newValue.owner == auth.sub' },
    { keys, allow: ['UPDATE'], when: 'value.owner == auth.sub && newValue.owner == auth.sub' },
  ],
};

/** The control: every user who has signed in may do everything. */
export const looseRules = [{ keys, allow: everything, when: 'has(auth.sub)' }];

export function prefixOf(user: string): string {
  return `users/${user}/`;
}
