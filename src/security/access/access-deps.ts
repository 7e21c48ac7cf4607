import type { Deps } from '../../replication/coordinator/deps.ts';
import type { Directory } from '../../data/metadata/keyspaces/directory.ts';
import type { TimeoutRules } from '../../data/service/request/request-plan.ts';
import type { SessionManager } from '../../data/service/sessions/session-manager.ts';
import type { Signer } from '../../data/service/signing/signer.ts';
import type { Store, StoreLayer } from '../../data/service/store.ts';
import type { TransactionRecords } from '../../data/service/transactions/transaction-records.ts';
import type { OpenWorkspace } from './lookups/lookup-memory.ts';
import type { LookupReader } from './lookups/lookup-reader.ts';

export interface AccessDeps {
  /** Serves the requests that the rules allow, within the tenant's quotas. */
  readonly store: StoreLayer;
  /** Serves the reads that the rules themselves need. Quotas do not apply to them. */
  readonly unlimitedStore: Pick<Store, 'get' | 'getMany' | 'range' | 'find'>;
  readonly directory: Pick<Directory, 'find' | 'findRecent'>;
  /** Reports whether a keyspace is on more replicas than each of its keys. */
  readonly isSpread: (tenant: string, keyspace: string) => Promise<boolean>;
  readonly transactionRecords: Pick<TransactionRecords, 'read'>;
  readonly lookupReader: LookupReader;
  /** Without it, the memory of lookups is not limited. */
  readonly openWorkspace: OpenWorkspace | undefined;
  readonly sessions: SessionManager;
  readonly signer: Signer;
  readonly coordinator: Pick<
    Deps,
    'clock' | 'hybridClock' | 'log' | 'metrics' | 'pageBytes' | 'random'
  >;
  readonly timeouts: TimeoutRules;
  /** Whether a denial lists the rules that were tried. For development only, because it reveals the rules. */
  readonly explainsDenials: boolean;
}
