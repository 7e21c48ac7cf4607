import { decodeCell } from '../../../causality/cell-codec.ts';
import { tokenOf } from '../../../placement/token.ts';
import type { Clock } from '../../../../base/runtime/clock.ts';
import { type ReplicaError } from '../../replica.ts';
import type { CopiedRows, CopyInOptions, CopyRequest } from '../../row-copy.ts';
import { alone, type CallKind } from '../batching/call-kind.ts';
import { missingIdentityError, rejectionOf, serverTimeMs } from './cell-calls.ts';
import type { Row } from '../connection/connection.ts';
import { scopeValues } from '../statements/digest-statements.ts';
import { importRows, exportRows } from '../statements/row-copy-statements.ts';
import { encodeTerms } from './terms.ts';

const columnCount = 10;

export function copyOutKind(request: CopyRequest): CallKind<undefined, CopiedRows> {
  const { tenant, storageName, tokens, after, limit, bytes } = request;
  return alone({
    name: 'copy_out',
    statement: exportRows(request, after !== undefined),
    values: [
      ...[...scopeValues(request), tokens.from, tokens.to, limit, Math.ceil(bytes)],
      ...(after === undefined ? [] : [tokenOf(after), after]),
    ],
    reply: (rows) => {
      const last = rows.at(-1);
      const column = (index: number): readonly unknown[] => rows.map((row: Row) => row[index]);
      return {
        ...{ tenant, storageName, count: rows.length, bytes: Number(last?.[columnCount] ?? 0) },
        last: last?.[0] as string | undefined,
        // A page cut by the byte limit has fewer rows than were found.
        exhausted: Number(last?.[columnCount + 1] ?? 0) === rows.length && rows.length < limit,
        columns: Array.from({ length: columnCount }, (_, index) => column(index)),
        decode: () => rows.map(decodeRow),
      };
    },
  });
}

function decodeRow([, siblings, context, , , , outcomes]: Row) {
  return decodeCell({
    siblings: String(siblings),
    context: String(context),
    outcomes: String(outcomes),
  });
}

export function copyInKind(
  rows: CopiedRows,
  { clock, deadlineMs, epoch, terms }: CopyInOptions & { clock: Clock },
): CallKind<undefined, number | ReplicaError> {
  const { tenant, storageName, columns } = rows;
  return {
    ...alone({
      name: 'copy_in',
      statement: importRows,
      writes: true,
      values: [],
      reply: ([row]) => (row ? (rejectionOf(row, 5) ?? Number(row[1])) : missingIdentityError()),
    }),
    xidColumn: 4,
    epochOf: () => epoch,
    values: (_, connection) => [
      ...[tenant, storageName, ...columns],
      ...[serverTimeMs(deadlineMs, { connection, clock }), epoch],
      ...[terms?.version ?? 0, terms?.byRow.map(encodeTerms) ?? []],
    ],
  };
}
