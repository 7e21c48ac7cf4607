-- As in 0031, which searched all log rows of the batch for each write. Triggers run in nearly the order of those rows,
-- so this first tries the few that follow the last one that it found.
create or replace function quorate_update_index_entries() returns trigger language plpgsql as $$
declare
  old_terms text[] collate "C" := string_to_array(old.terms, E'\x01');
  new_terms text[] collate "C" := string_to_array(new.terms, E'\x01');
  removed text[];
  logged bigint;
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
    logged := nullif(current_setting('quorate.last_logged', true), '')::bigint;
    if logged is not null then
      with updated as (
        update changes c set removed_terms = array_to_string(removed, E'\x01')
        where c.xid = pg_current_xact_id() and c.key = new.key and c.keyspace = new.keyspace and c.tenant = new.tenant
          and c.seq > logged and c.seq <= logged + 16
        returning c.seq
      ) select max(seq) into logged from updated;
    end if;
    if logged is null then
      with updated as (
        update changes c set removed_terms = array_to_string(removed, E'\x01')
        where c.xid = pg_current_xact_id() and c.key = new.key and c.keyspace = new.keyspace and c.tenant = new.tenant
        returning c.seq
      ) select max(seq) into logged from updated;
    end if;
    logged := set_config('quorate.last_logged', coalesce(logged, 0)::text, true)::bigint;
  end if;
  return null;
end $$;
