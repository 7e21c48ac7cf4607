lock table cells in share update exclusive mode;

-- As in 0024, and also adds the removed terms to the write's log row, so that they are logged for older gateways too.
-- The trigger runs at the end of the statement, which has inserted that row by then.
--
-- An overflow term stands for values that are not listed, so every write counts as removing it. The term '?' says that
-- the others may come from the intent of a transaction that never committed.
create or replace function quorate_update_index_entries() returns trigger language plpgsql as $$
declare
  old_terms text[] collate "C" := string_to_array(old.terms, E'\x01');
  new_terms text[] collate "C" := string_to_array(new.terms, E'\x01');
  removed text[];
  o int := 1;
  n int := 1;
begin
  loop
    if old_terms[o] = new_terms[n] then
      if split_part(old_terms[o], ':', 1) like any ('{%!TOO%,%!INVALID%}') then
        removed := array_append(removed, old_terms[o]);
      end if;
      o := o + 1;
      n := n + 1;
    elsif coalesce(old_terms[o] < new_terms[n], old_terms[o] is not null) then
      delete from index_entries e
      where e.tenant = old.tenant and e.keyspace = old.keyspace and e.position = old_terms[o] || E'\x01' || old.key;
      removed := array_append(removed, old_terms[o]);
      o := o + 1;
    elsif new_terms[n] is not null then
      insert into index_entries values (new.tenant, new.keyspace, new_terms[n] || E'\x01' || new.key)
      on conflict do nothing;
      n := n + 1;
    else
      exit;
    end if;
  end loop;
  if removed is not null and old.digest <> new.digest then
    if strpos(new.siblings, substr(old.intent, strpos(old.intent, ' ') + 1)) = 0 then
      removed := array_append(removed, '?');
    end if;
    update changes c set removed_terms = array_to_string(removed, E'\x01')
    where c.xid = pg_current_xact_id() and c.key = new.key and c.keyspace = new.keyspace and c.tenant = new.tenant;
  end if;
  return null;
end $$;

create or replace trigger quorate_index_update after update of terms on cells for each row
  when ((old.terms is distinct from new.terms or old.terms like any ('{%!TOO%,%!INVALID%}'))
    and current_setting('quorate.writes_entries', true) is distinct from 'on')
  execute function quorate_update_index_entries();
