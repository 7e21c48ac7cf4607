import { hash } from 'node:crypto';
import {
  parseTransactionWriteId,
  parseWriteName,
  type WriteName,
} from '../../../replication/causality/write-id.ts';
import { intentOf } from '../../../replication/causality/cell.ts';
import type { PlacedKey, Plan } from '../../../replication/coordinator/plan.ts';
import { awaitVersion } from '../../../replication/coordinator/unknown-outcome/await-version.ts';
import { agreeOnDocument } from '../../../replication/coordinator/find/agreement.ts';
import { read } from '../../../replication/coordinator/read/read.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import {
  resolveAcknowledged,
  resolveWithAllReplicas,
} from '../../../replication/coordinator/unknown-outcome/locate-write.ts';
import {
  resolveOrFence,
  type UncertainWrite,
  type Resolution,
} from '../../../replication/coordinator/unknown-outcome/resolve.ts';
import type { LwwVerdict } from '../../../replication/coordinator/unknown-outcome/lww-verdict.ts';
import { resolveLww } from '../../../replication/coordinator/unknown-outcome/resolve-lww.ts';
import { badInput, errorTable, StoreError } from '../../../base/errors.ts';
import { checkKey } from '../../metadata/keyspaces/key-checks.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import type { Directory } from '../../metadata/keyspaces/directory.ts';
import { SystemRecords, type Records } from '../../metadata/system/system-records.ts';
import type { LevelName } from '../../metadata/levels.ts';
import { majority } from '../../../replication/placement/quorum.ts';
import { refName } from '../../../replication/replica/cell-ref.ts';
import { policies } from '../../metadata/policies.ts';
import {
  levelNamesWhere,
  resolveLevel,
  withLevel,
  requestTimes,
  type TimeoutRules,
} from '../request/request-plan.ts';
import { withOptions } from '../call.ts';
import type { Call, ClientReceipt, WriteRef } from '../store.ts';
import { mayNeedAgreement } from '../indexes/index-lookup.ts';
import type { Intents } from '../transactions/intents.ts';
import { resolveTransaction } from '../transactions/resolve-transaction.ts';
import { noOperation } from '../../../replication/paxos/proposer.ts';
import { firstVerdict, verdictRecords, type VerdictRecord } from './verdicts.ts';

/** The consensus of `coordinator` must wait for intents. */
export interface WriteResolverDeps {
  readonly intents: Intents;
  readonly coordinator: Deps;
  readonly cluster: Cluster;
  readonly directory: Directory;
  readonly timeouts: TimeoutRules;
}

const maxWriteIdLength = 256;

/**
 * Handles requests about past writes: resolving an unknown outcome, and replicating a write beyond its original level.
 *
 * A write is looked up only under the given key, so an ID from another key, keyspace or tenant is not found.
 */
export class WriteResolver {
  readonly #deps: WriteResolverDeps;
  readonly #verdicts: Records<VerdictRecord>;

  constructor(deps: WriteResolverDeps) {
    this.#deps = deps;
    this.#verdicts = new SystemRecords(deps.coordinator, deps.cluster, verdictRecords);
  }

  /** Determines whether a write took effect. If this throws, the outcome is still UNKNOWN. */
  async resolve(call: Call, args: WriteRef): Promise<Resolution> {
    const name = this.#parseWriteId(args.writeId);
    try {
      return await this.#resolve(call, { ...args, name });
    } catch (error) {
      throw withUnknownOutcome(error, args.writeId);
    }
  }

  async #resolve(
    call: Call,
    args: WriteRef & { name: WriteName & UncertainWrite },
  ): Promise<Resolution> {
    const { coordinator, cluster } = this.#deps;
    const { keyspace, resolved } = await this.#start(call, args);
    const key = cluster.placeKey(keyspace, checkKey(args.key));
    const need = majority(keyspace.replicationFactor);
    // The keyspace's default level may be regional, which must not limit the search.
    const { startMs, deadlineMs } = resolved.plan;
    const plan = { startMs, deadlineMs, need, writeBack: true };
    const { name } = args;
    const { merges, mintsDots } = policies[keyspace.conflicts];
    const attempt = parseTransactionWriteId(name.writeId);
    if (attempt)
      return name.isAcknowledged
        ? 'APPLIED'
        : resolveTransaction(this.#deps.intents, attempt, plan);
    await this.#waitForIntent(key, plan);
    if (name.isAcknowledged) return resolveAcknowledged(coordinator, key, { plan, name });
    // If the keyspace allows only consensus writes, every write that took effect is on a majority.
    const needsAll =
      !key.isConsensusOnly && (merges || (mintsDots && args.mayBeAcknowledged === true));
    if (needsAll) return resolveWithAllReplicas(coordinator, key, { plan, name });
    if (mintsDots) return resolveOrFence(coordinator, key, { plan, uncertain: name });
    const write = hash('sha256', `${refName(key.ref)}/${name.writeId}`);
    const agree = (verdict: LwwVerdict) =>
      firstVerdict(this.#verdicts, { write, verdict, deadlineMs: plan.deadlineMs });
    return resolveLww(coordinator, key, { plan, name, agree });
  }

  /**
   * Replicates a write to as many replicas as `level` requires. Throws LEVEL_NOT_ALLOWED and the errors of
   * `awaitVersion`.
   */
  async replicate(call: Call, args: WriteRef & { level: LevelName }): Promise<ClientReceipt> {
    const uncertain = this.#parseWriteId(args.writeId);
    const { level } = args;
    const { keyspace, resolved } = await this.#start(withOptions(call, { level }), args);
    const key = this.#deps.cluster.placeKey(keyspace, checkKey(args.key));
    const byConsensus = resolved.level.route === 'consensus';
    const { plan } = resolved;
    await this.#waitForIntent(key, plan);
    const receipt = await awaitVersion(this.#deps.coordinator, key, {
      plan,
      uncertain,
      byConsensus,
    });
    if (!receipt) throw notConsensusWriteError();
    const isOnQuorum =
      plan.scope !== undefined || plan.need >= majority(keyspace.replicationFactor);
    if (isOnQuorum && mayNeedAgreement(keyspace, key)) {
      const { cell } = await read(this.#deps.coordinator, key, plan);
      await agreeOnDocument(this.#deps.coordinator, key, { plan, cell });
    }
    return withLevel(keyspace, resolved, receipt);
  }

  /** The write may still be an intent, which no log shows. Only a keyspace that needs a majority anyway is checked. */
  async #waitForIntent(key: PlacedKey, plan: Plan): Promise<void> {
    const { coordinator } = this.#deps;
    if (!key.isConsensusOnly || !intentOf((await read(coordinator, key, plan)).cell)) return;
    await coordinator.consensus.run(key, { plan, operation: noOperation });
  }

  #parseWriteId(writeId: string): WriteName & UncertainWrite {
    const witnesses = this.#deps.cluster.replicas.map((replica) => ({
      replica,
      role: 'fallback' as const,
    }));
    return { ...checkWriteId(writeId), witnesses };
  }

  async #start(call: Call, { keyspace: name }: WriteRef) {
    const { directory, timeouts, coordinator } = this.#deps;
    const times = requestTimes(call, coordinator.clock, timeouts);
    const keyspace = await directory.require(call.caller.tenant, name, times.deadlineMs);
    const context = { path: 'write', times, region: coordinator.region } as const;
    return { keyspace, resolved: resolveLevel(keyspace, call.options, context) };
  }
}

function checkWriteId(writeId: string): WriteName {
  if (writeId !== '' && writeId.length <= maxWriteIdLength) return parseWriteName(writeId);
  throw badInput(
    `Argument "writeId" must be 1 to ${maxWriteIdLength} characters long; got ${writeId.length}.`,
    'writeId',
    { limit: maxWriteIdLength },
  );
}

/**
 * Marks a transient error from `resolveWrite` as retryable with outcome UNKNOWN. The outcome describes the original
 * write, even if the failed call wrote nothing.
 */
export function withUnknownOutcome(error: unknown, writeId: string): unknown {
  if (!(error instanceof StoreError)) return error;
  const isRetryable = errorTable[error.code].retry || error.code === 'WRITE_UNCERTAIN';
  if (!isRetryable) return error;
  const retryAfterMs = error.details['retryAfterMs'] ?? 1_000;
  const details = { ...error.details, writeId, retryAfterMs, retryable: true, outcome: 'UNKNOWN' };
  return new StoreError(error.code, error.phrase, details);
}

function notConsensusWriteError(): StoreError {
  return new StoreError(
    'LEVEL_NOT_ALLOWED',
    'Consistency LINEARIZABLE is not supported here: the write was not made through consensus. Use ALL to copy it to every replica.',
    {
      asked: 'LINEARIZABLE',
      allowed: levelNamesWhere(({ route }) => route === 'quorum'),
    },
  );
}
