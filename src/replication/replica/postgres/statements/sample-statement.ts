import { RING_SIZE } from '../../../placement/token.ts';
import { batchInput } from './batch-input.ts';
import { keyspaceColumn } from './digest-statements.ts';
import type { Statement } from './statements.ts';

/** Reads through the index `cells_by_place`. `octet_length` does not fetch TOASTed values. */
const rowsWhere = (tokens: string): string => `(
  select c.key, c.digest, (c.token - i.start + ${RING_SIZE}) % ${RING_SIZE} as distance,
    octet_length(c.key) + octet_length(c.siblings) + octet_length(c.context) + octet_length(c.outcomes) as bytes
  from cells c
  where (c.tenant || '/' || c.keyspace) = (i.owner || '/' || i.name)
    and (c.tenant = i.owner and c.keyspace = i.name) is true and ${tokens}
  order by ${keyspaceColumn}, c.token limit i.row_limit + 1)`;

/** Implements `SizeSampler`. It reads one row beyond each limit, whose token ends the sample. */
export const sampleSizes: Statement = {
  name: 'quorate_sample_sizes',
  text: `
    select i.n, sample.*
    from ${batchInput({ owner: 'text', name: 'text', start: 'int8', row_limit: 'int4', lists_keys: 'bool' })}
    cross join lateral (
      select min(distance) filter (where nth > i.row_limit), count(*) filter (where is_sampled),
        coalesce(sum(bytes) filter (where is_sampled), 0),
        (json_agg(json_build_array(key, bytes)) filter (where is_sampled and i.lists_keys))::text
      from (
        select *, row_number() over () as nth, digest <> 0 and row_number() over () <= i.row_limit as is_sampled
        from (
          ${rowsWhere('c.token >= i.start')} union all ${rowsWhere('c.token < i.start')} limit i.row_limit + 1
        ) as nearest
      ) as numbered
    ) as sample`,
};
