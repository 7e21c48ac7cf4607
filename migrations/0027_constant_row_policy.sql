-- In steps
-- While a policy is checked for each row, Postgres uses no index on an expression, so a role that does not own the tables
-- reads a whole keyspace for one page. An immutable function is evaluated during planning, and the check disappears.
-- That is safe only in a policy: Postgres plans a statement with row security again whenever the current role changes.
--
-- A semicolon at the end of a line ends a step, so each one inside the block is followed by a comment.
do $$
declare
  name text; -- a table
begin
  create or replace function quorate_is_own_session() returns boolean immutable parallel safe
    return session_user = current_user; -- rolled back if this role cannot alter the first table
  grant execute on function quorate_is_own_session() to public; -- whatever the default privileges are
  for name in
    select polrelid::regclass::text from pg_policy join pg_class on pg_class.oid = polrelid
    where relnamespace = current_schema()::regnamespace and polname = 'quorate_sessions'
      and pg_get_expr(polqual, polrelid) = '(SESSION_USER = CURRENT_USER)' -- keeps a policy that an operator changed
  loop
    execute format('alter policy quorate_sessions on %s using (quorate_is_own_session())', name); -- locks the table
    commit; -- holding two such locks could deadlock with a running write
  end loop; -- tables without row security stay that way
end $$;
