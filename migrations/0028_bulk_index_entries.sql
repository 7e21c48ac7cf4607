-- Waits for a vacuum or a reindex without blocking writes, which waiting for the trigger's stronger lock would.
lock table cells in share update exclusive mode;

-- A backfill writes the entries of a page in one statement, which costs a third of a trigger call for each row. It sets
-- quorate.writes_entries for its transaction. Older gateways do not, so the trigger still writes theirs.
create or replace trigger quorate_index_update after update of terms on cells for each row
  when (old.terms is distinct from new.terms and current_setting('quorate.writes_entries', true) is distinct from 'on')
  execute function quorate_update_index_entries();
