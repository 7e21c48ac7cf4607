import type { PlacedKey } from '../../../replication/coordinator/plan.ts';
import type { Receipt } from '../../../replication/coordinator/receipt.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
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
