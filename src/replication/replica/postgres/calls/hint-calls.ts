import { digestOf, encodeCell } from '../../../causality/cell-codec.ts';
import type { Clock } from '../../../../base/runtime/clock.ts';
import {
  hintKey,
  type Hint,
  type HintClaim,
  type HintCount,
  type HintRemoval,
  type NewHint,
} from '../../hint-store.ts';
import { refName } from '../../cell-ref.ts';
import { ReplicaError, type CellRef } from '../../replica.ts';
import { oldestEpoch } from '../../topology-fence.ts';
import { byPosition, type CallKind } from '../batching/call-kind.ts';
import { addressColumns, serverTimeMs } from './cell-calls.ts';
import type { Row } from '../connection/connection.ts';
import {
  claimHints,
  countHints,
  expireHints,
  findHints,
  putHints,
  removeHints,
} from '../statements/hint-statements.ts';
import { parseStoredCell } from './rows.ts';

interface WithDeadline<T> {
  readonly request: T;
  readonly deadlineMs: number;
}

export function hintKinds(clock: Clock) {
  return { ...storageKinds(clock), ...deliveryKinds(clock) };
}

function storageKinds(clock: Clock) {
  return {
    put: {
      name: 'put_hint',
      statement: putHints,
      writes: true,
      xidColumn: 3,
      epochOf: ({ request }) => (request.counts ? request.epoch : undefined),
      keyOf: ({ request }) => hintKey({ ...request, digest: digestOf(request.cell) }),
      values: (calls, connection) => {
        const texts = calls.map(({ request }) => encodeCell(request.cell));
        return [
          calls.map(({ request }) => request.target),
          ...addressColumns(calls.map(({ request }) => request)),
          calls.map(({ request }) => digestOf(request.cell)),
          texts.map(({ siblings }) => siblings),
          texts.map(({ context }) => context),
          texts.map(({ outcomes }) => outcomes),
          calls.map(({ request }) => request.stamp),
          calls.map(({ request }) => request.epoch),
          calls.map(({ request }) => request.ttlMs),
          calls.map(({ deadlineMs }) => serverTimeMs(deadlineMs, { connection, clock })),
          oldestEpoch(calls.flatMap(({ request }) => (request.counts ? request : []))) ??
            Number.MAX_SAFE_INTEGER,
        ];
      },
      replies: byPosition((row) => (row?.[2] === true ? undefined : lateHintError())),
    } satisfies CallKind<WithDeadline<NewHint>, undefined>,
    find: {
      name: 'find_hints',
      statement: findHints,
      writes: false,
      keyOf: refName,
      values: (refs) => addressColumns(refs.map((ref) => ({ ref }))),
      replies: byPosition((row) => row?.[1] === true),
    } satisfies CallKind<CellRef, boolean>,
  };
}

function deliveryKinds(clock: Clock) {
  return {
    claim: {
      name: 'claim_hints',
      statement: claimHints,
      writes: true,
      keyOf: () => 'claim',
      values: ([call], connection) => [
        call?.request.target,
        call?.request.limit,
        call?.request.owner,
        call?.request.claimMs,
        serverTimeMs(call?.deadlineMs ?? 0, { connection, clock }),
      ],
      replies: (rows, [call]) => [rows.map((row) => parseHint(row, call?.request.target ?? ''))],
    } satisfies CallKind<WithDeadline<HintClaim>, readonly Hint[]>,
    remove: {
      name: 'remove_hints',
      statement: removeHints,
      writes: true,
      keyOf: () => 'remove',
      values: ([call], connection) => {
        const names = call?.request.hints ?? [];
        return [
          names.map(({ target }) => target),
          ...addressColumns(names),
          names.map(({ digest }) => digest),
          call?.request.owner,
          serverTimeMs(call?.deadlineMs ?? 0, { connection, clock }),
        ];
      },
      replies: () => [undefined],
    } satisfies CallKind<WithDeadline<HintRemoval>, undefined>,
    count: {
      name: 'count_hints',
      statement: countHints,
      writes: false,
      keyOf: () => 'count',
      values: () => [],
      replies: (rows) => [
        rows.map((row) => ({
          target: String(row[0]),
          hints: Number(row[1]),
          bytes: Number(row[2]),
          oldestMs: Number(row[3]),
        })),
      ],
    } satisfies CallKind<undefined, readonly HintCount[]>,
    expire: {
      name: 'expire_hints',
      statement: expireHints,
      writes: true,
      keyOf: () => 'expire',
      values: ([limit]) => [limit],
      replies: (rows) => [Number(rows[0]?.[0])],
    } satisfies CallKind<number, number>,
  };
}

function parseHint(row: Row, target: string): Hint {
  return {
    target,
    ref: { tenant: String(row[0]), storageName: String(row[1]), key: String(row[2]) },
    digest: BigInt(row[3] as string),
    stamp: String(row[4]),
    epoch: Number(row[5]),
    cell: parseStoredCell(row, 6).cell,
  };
}

function lateHintError(): ReplicaError {
  return new ReplicaError('REFUSED', 'the hint reached its holder after its deadline', false);
}
