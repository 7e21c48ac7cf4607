import { hash } from 'node:crypto';
import type { Deps } from '../../../replication/coordinator/deps.ts';
import type { PlacedKey } from '../../../replication/coordinator/plan.ts';
import { editIdentity } from '../../../replication/merging/edit.ts';
import type { Operation } from '../../../replication/paxos/proposer.ts';
import type { Evaluation } from '../../../replication/transactions/operations.ts';
import { toEntry } from '../entry.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import type { RequestScope } from '../request/request-scope.ts';
import { checkEdits, checkValue } from '../request/validation.ts';
import type { WriteGuard } from '../store.ts';
import { evaluateNow } from '../write/by-consensus.ts';
import { meetsExpectation } from '../write/evaluate.ts';
import {
  prepareWrite,
  verifyExpectation,
  type PreparedWrite,
  type PrepareWriteDeps,
  type VerifiedExpectation,
} from '../write/prepared-write.ts';
import type { Participant } from './participant.ts';
import type { TransactionKey } from './transaction-keys.ts';

/** A key of a transaction, with its arguments validated and decoded. */
export interface TransactionStep extends Participant {
  readonly keyspace: Keyspace;
  readonly expect: VerifiedExpectation | undefined;
  /** Undefined if the key is only checked. */
  readonly write: PreparedWrite | undefined;
}

interface StepRequest extends TransactionKey, Pick<PreparedWrite, 'finishedDeletions'> {
  /** Given only if the step is the whole transaction. */
  readonly idempotencyKey?: string | undefined;
}

/** Throws BAD_USER_INPUT. */
export function prepareStep(
  deps: PrepareWriteDeps,
  scope: RequestScope,
  { key, check, write, idempotencyKey, finishedDeletions }: StepRequest,
): TransactionStep {
  const { keyspace } = scope;
  const expect = check && verifyExpectation(deps.signer, keyspace, check);
  const hasCheck = check !== undefined;
  if (!write) {
    const guard = check?.guard;
    const step = { keyspace, key: deps.cluster.placeClientKey(keyspace, key), expect, guard };
    return {
      ...step,
      hasCheck,
      write: undefined,
      operation: checkOperation(deps.coordinator, step),
    };
  }
  const prepared = prepareWrite(deps, scope, {
    args: { ...write, idempotencyKey },
    value: write.kind === 'put' ? checkValue(keyspace, write.value) : null,
    edits: write.kind === 'update' ? checkEdits(keyspace, write) : undefined,
    fingerprintExtras: ['transact', check?.expect],
  });
  const operation = writeOperation(deps.coordinator, { ...prepared, expect, finishedDeletions });
  const { guard, order } = write;
  return {
    keyspace,
    key: prepared.key,
    expect,
    hasCheck,
    write: prepared,
    guard,
    order,
    operation,
  };
}

function writeOperation(deps: Deps, write: PreparedWrite): Participant['operation'] {
  return {
    decide(state) {
      const step = evaluateNow(deps, write, state);
      if (step.kind === 'write' || step.kind === 'answer') return step;
      // The other steps concern ordinary writes, which a keyspace with transactions does not accept.
      throw step.kind === 'refuse' ? step.error : new Error(`unexpected step "${step.kind}"`);
    },
  };
}

function checkOperation(
  { clock }: Deps,
  step: Pick<TransactionStep, 'keyspace' | 'expect'> & {
    key: PlacedKey;
    guard: WriteGuard | undefined;
  },
): Operation<Evaluation> {
  const { keyspace, key, expect, guard } = step;
  return {
    decide(cell) {
      const entry = toEntry(keyspace, key.ref.key, { cell, nowMs: clock.nowMs() });
      if (guard && !guard.canRead(entry)) throw guard.denial();
      const applied = !expect || meetsExpectation(entry, expect);
      return { kind: 'answer', result: { applied } };
    },
  };
}

function contentInputs(write: TransactionKey['write']): readonly unknown[] {
  const { value, edits } = write?.record?.identity ?? {};
  return [
    write?.kind === 'put' ? (value ?? write.value) : undefined,
    write?.kind === 'update' && (edits ?? write.changes).map(editIdentity),
  ];
}

function recordInputs(write: TransactionKey['write']): readonly unknown[] {
  return write?.record ? [write.record.action, write.context] : [];
}

/** Identifies the arguments that a retry must repeat. It is stored, so its inputs and their order must not change. */
export function fingerprintOf(
  keys: readonly TransactionKey[],
  steps: readonly Pick<TransactionStep, 'keyspace'>[],
): string {
  const inputs = keys.map(({ key, check, write }, position) => [
    steps[position]?.keyspace.storageName,
    key,
    check?.expect,
    write?.kind,
    ...contentInputs(write),
    write?.ttlSeconds,
    write?.keepExpiry === true,
    write?.overwrite === true,
    ...recordInputs(write),
  ]);
  return hash('sha256', JSON.stringify(inputs)).slice(0, 16);
}
