-- Waits for a vacuum or a reindex without blocking writes, as in 0028.
lock table cells in share update exclusive mode;

-- The statement that inserts a batch of new keys writes their entries too, and sets quorate.writes_entries for its
-- transaction. The trigger still writes the entries of every other statement, and of older gateways.
create or replace trigger quorate_index_insert after insert on cells for each row
  when (new.terms is not null and current_setting('quorate.writes_entries', true) is distinct from 'on')
  execute function quorate_update_index_entries();
