import type { Cell } from '../../../replication/causality/cell.ts';
import type { TransactionAttempt } from '../../../replication/causality/intent.ts';
import type { Topology } from '../../../replication/placement/membership.ts';
import type { Clock } from '../../../base/runtime/clock.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { Signer } from '../../service/signing/signer.ts';
import type { HolderDeps } from '../keyspaces/holders.ts';
import type { LoggedTopology } from './log-coverage.ts';

/** The dependencies of the searches that serve a revert to a time. */
export interface UndoDeps extends HolderDeps {
  readonly clock: Clock;
  readonly signer: Signer;
  /** Reports whether a replica can serve reads. Default: true. */
  readonly canServe?: (replica: string) => boolean;
  /** Default: one in which the sources are the members. */
  readonly topology?: () => Topology;
  /** Decodes a cell of the topology record. */
  readonly topologyIn?: (cell: Cell) => LoggedTopology | undefined;
  /** Returns the key's cell on each primary that responds, by replica. It repairs nothing. */
  readonly cellsOf?: (keyspace: Keyspace, key: string) => Promise<ReadonlyMap<string, Cell>>;
  /** Reports whether an attempt has committed so far. Returns undefined if that cannot be determined. */
  readonly hasCommitted?: (attempt: TransactionAttempt) => Promise<boolean | undefined>;
}
