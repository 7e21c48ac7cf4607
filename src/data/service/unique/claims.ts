import { hash } from 'node:crypto';
import { isTombstone, visibleVersions, type Cell } from '../../../replication/causality/cell.ts';
import { newWriteId } from '../../../replication/causality/write-id.ts';
import type { Consensus } from '../../../replication/coordinator/agreement.ts';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { PlacedKey } from '../../../replication/coordinator/plan.ts';
import type { Decision, Operation } from '../../../replication/paxos/proposer.ts';
import type { TransactionRules } from '../../../replication/transactions/rules.ts';
import type { Cluster } from '../../metadata/cluster/cluster.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { registerSystemKeyspace, systemPlan } from '../../metadata/system/system-keyspace.ts';
import type { HeldTerm } from './held-terms.ts';

export interface ClaimsDeps {
  readonly coordinator: Deps;
  readonly cluster: Cluster;
  /** Its `consensus` waits for intents. */
  readonly intents: { readonly consensus: Consensus; readonly rules: TransactionRules };
}

/** The statement that the key `owner` holds a term until `expiresAtMs`, which may be Infinity. */
export interface Claim {
  readonly owner: string;
  readonly expiresAtMs: number;
}

/** The index that a claim belongs to. */
export interface ClaimScope {
  readonly tenant: string;
  readonly storageName: string;
  readonly indexId: string;
}

/** Far more than two gateways' cluster times differ by. */
const clockMarginMs = 10_000;

/**
 * The system keyspace of claims. A claim's key is `tenant/storageName/indexId/hash`, and its value is the key that
 * holds the term (docs/internals/indexes.md).
 */
export class Claims {
  readonly #deps: ClaimsDeps;
  readonly keyspace: Keyspace;

  constructor(deps: ClaimsDeps) {
    this.#deps = deps;
    this.keyspace = registerSystemKeyspace(deps.cluster, 'claims');
  }

  place(key: string): PlacedKey {
    return this.#deps.cluster.placeKey(this.keyspace, key);
  }

  /** Returns the time after which an expiry is too recent to rely on, because another gateway may not have reached it. */
  horizonAt(nowMs: number): number {
    return this.#deps.intents.rules.keepExpiredClaims ? nowMs - clockMarginMs : nowMs;
  }

  /** Runs one consensus operation on a key of this keyspace, outside any transaction. */
  async run<Result>(key: string, decide: Operation<Result>['decide']): Promise<Result> {
    const { coordinator, intents } = this.#deps;
    const placed = this.place(key);
    const plan = systemPlan(coordinator.clock, placed);
    const request = { plan, operation: { decide }, writeId: this.#newVersion().writeId };
    return (await intents.consensus.run(placed, request)).result;
  }

  /** Returns the decision to store a value as JSON, or to delete the key if it is undefined. */
  write<Result>(result: Result, value: unknown, expiresAtMs = Infinity): Decision<Result> {
    const version = {
      ...this.#newVersion(),
      value: value === undefined ? null : JSON.stringify(value),
      ...(expiresAtMs === Infinity ? {} : { expiresAtMs }),
    };
    return { kind: 'write', result, draft: { version } };
  }

  #newVersion(): { readonly writeId: string; readonly writtenAtUs: number } {
    const { hybridClock, random } = this.#deps.coordinator;
    const writtenAtUs = hybridClock.tick();
    return { writeId: newWriteId(writtenAtUs, random.uuid()), writtenAtUs };
  }
}

/** Returns undefined if the term is free. */
export function claimIn(cell: Cell, nowMs: number): Claim | undefined {
  const [version] = visibleVersions(cell);
  if (!version?.value || isTombstone(version, nowMs)) return undefined;
  const owner = JSON.parse(version.value) as string;
  return { owner, expiresAtMs: version.expiresAtMs ?? Infinity };
}

export function claimKey(keyspace: Keyspace, { index, term }: HeldTerm): string {
  return claimPrefix({ ...keyspace, indexId: index.id }) + hash('sha256', term, 'base64url');
}

export function claimPrefix({ tenant, storageName, indexId }: ClaimScope): string {
  return `${tenant}/${storageName}/${indexId}/`;
}

export function scopeOf(claim: string): ClaimScope {
  const [tenant = '', storageName = '', indexId = ''] = claim.split('/');
  return { tenant, storageName, indexId };
}

/** Returns the parsed value of a key that never expires, or undefined if it has none. */
export function valueIn(cell: Cell): unknown {
  const value = visibleVersions(cell)[0]?.value;
  return value ? JSON.parse(value) : undefined;
}
