import {
  emptyCell,
  join,
  seenNothing,
  seenOf,
  type Cell,
} from '../../src/replication/causality/cell.ts';
import { decodeCell, encodeCell } from '../../src/replication/causality/cell-codec.ts';
import { withIdempotencyRecord } from '../../src/replication/coordinator/write/change.ts';
import { documentOrError } from '../../src/replication/coordinator/write/compose-document.ts';
import { StoreError } from '../../src/base/errors.ts';
import { documentFingerprints, mergedVersions } from '../../src/replication/merging/merged-cell.ts';
import { savedBy, type Operation } from './plain-json.ts';
import { finish } from '../../src/base/runtime/time-slices.ts';

/** One operation, and the replica that mints it. The clocks of the three replicas differ by several steps. */
export interface Step {
  readonly operation: Operation;
  readonly replica: number;
}

export function textIn(cell: Cell): string | null {
  return mergedVersions(cell, 0)[0]?.value ?? null;
}

/**
 * Runs step number `index` on a cell, without a store, and returns the cell as it is read back from storage. A put or
 * delete carries the context of `read`.
 */
export function write(cell: Cell, step: Step, index: number, read = cell): Cell | 'refused' {
  const { operation, replica } = step;
  const isUpdate = operation.kind === 'update';
  const seen = isUpdate ? seenNothing : seenOf(read);
  const writeId = `w${index}`;
  const change = {
    writeId,
    value: isUpdate ? null : savedBy(operation, textIn(read)),
    seen,
    maxSiblings: 100,
    retryable: isUpdate && operation.hasKey ? { id: writeId, fingerprint: '' } : undefined,
    merging: {
      edits: isUpdate ? operation.edits : ('PUT' as const),
      basis: isUpdate ? undefined : { seen: seen.context, ...documentFingerprints(read) },
      keepsExpiry: true,
      maxValueBytes: 1e6,
      keyspace: 'k',
    },
  };
  const nowUs = 1_000_000 + index * 10 + replica * 35;
  const next = finish(
    documentOrError(cell, change, {
      start: cell,
      actor: 'abc'[replica]!,
      nowUs,
      nowMs: 0,
    }),
  );
  if (next instanceof StoreError && next.code === 'BAD_USER_INPUT') return 'refused';
  if (next instanceof Error) throw next;
  return decodeCell(encodeCell(withIdempotencyRecord(next, change, nowUs)));
}

/** Runs steps on three replicas. A replica receives another one's state only if the step names it in `syncFrom`. */
export function diverge(steps: readonly (Step & { syncFrom: number })[]): [Cell, Cell, Cell] {
  const cells: [Cell, Cell, Cell] = [emptyCell, emptyCell, emptyCell];
  steps.forEach((step, index) => {
    const read = cells[step.replica]!;
    const cell = join(read, cells[step.syncFrom] ?? emptyCell);
    const next = write(cell, step, index, read);
    cells[step.replica] = next === 'refused' ? cell : next;
  });
  return cells;
}
