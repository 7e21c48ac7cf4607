import type { PlacedKey } from '../../coordinator/plan.ts';
import type { Receipt } from '../../coordinator/receipt.ts';
import type { Keyspace } from '../keyspaces/keyspace.ts';
import type { Entry } from '../store.ts';

export interface EntryRead {
  readonly entry: Entry;
  readonly receipt: Receipt;
}

export interface KeyInKeyspace {
  readonly keyspace: Keyspace;
  readonly key: string;
}

export interface LocatedKey extends KeyInKeyspace {
  readonly placed: PlacedKey;
}
