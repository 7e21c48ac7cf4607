-- No statement is planned by what a cell holds, and little by anything else. By default every ANALYZE sorts 30,000 values of each column,
-- which takes a processor for as long as hundreds of requests do, once a minute while much is written. Neither readers nor writers wait for this.
alter table cells
  alter siblings set statistics 0, alter context set statistics 0, alter outcomes set statistics 0, alter stamp set statistics 0,
  alter updated_at set statistics 0, alter tenant set statistics 10, alter keyspace set statistics 10, alter key set statistics 10,
  alter digest set statistics 10, alter pi set statistics 10, alter promised set statistics 10, alter token set statistics 10,
  alter gone_at set statistics 10, alter emptied set statistics 10, alter retired_at set statistics 10;
alter index cells_by_place alter 1 set statistics 10;
alter index cells_listed alter 1 set statistics 10;

alter table changes
  alter siblings set statistics 0, alter context set statistics 0, alter outcomes set statistics 0, alter seq set statistics 10,
  alter xid set statistics 10, alter at set statistics 10, alter tenant set statistics 10, alter keyspace set statistics 10,
  alter key set statistics 10, alter token set statistics 10, alter expired set statistics 10;
