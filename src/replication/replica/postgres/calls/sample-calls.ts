import { RING_SIZE } from '../../../placement/token.ts';
import type { RowSample, SampleRequest } from '../../size-sampler.ts';
import { alone, type CallKind } from '../batching/call-kind.ts';
import { sampleSizes } from '../statements/sample-statement.ts';

export function sampleKind(
  requests: readonly SampleRequest[],
): CallKind<undefined, readonly RowSample[]> {
  const columns = ['tenant', 'storageName', 'start', 'limit', 'listsKeys'] as const;
  return alone({
    name: 'sample_sizes',
    statement: sampleSizes,
    values: columns.map((column) => requests.map((request) => request[column])),
    reply: (rows) =>
      rows
        .toSorted(([a], [b]) => Number(a) - Number(b))
        .map(([, span, count, bytes, listed]) => ({
          span: Number(span ?? RING_SIZE),
          count: Number(count),
          bytes: Number(bytes),
          rows: JSON.parse((listed as string | null) ?? '[]') as RowSample['rows'],
        })),
  });
}
