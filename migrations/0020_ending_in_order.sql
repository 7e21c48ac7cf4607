-- In steps, and not in one transaction: see migrate.ts. Each step may be repeated, and none keeps writers waiting for as long as the table is large.

-- In the whole order of the pages that are read from it. By time alone, each page would sort all keys that expire at the same instant.
drop index concurrently if exists cells_by_end;
create index concurrently cells_by_end on cells (gone_at, tenant, keyspace, key) where gone_at is not null and (retired_at = gone_at) is not true;
drop index concurrently if exists cells_ending;
