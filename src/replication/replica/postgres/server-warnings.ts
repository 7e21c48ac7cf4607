const turnOn = (setting: string): string =>
  `Unless the storage itself prevents that, run "alter system set ${setting} = on" and "select pg_reload_conf()"`;

/** Settings of a database that a gateway cannot override. `when` is an SQL condition. */
const checks = [
  {
    when: `not current_setting('fsync')::bool`,
    warning: `fsync is off, so a power failure can lose acknowledged writes and corrupt the database. ${turnOn('fsync')}`,
  },
  {
    when: `not current_setting('full_page_writes')::bool`,
    warning: `full_page_writes is off, so a power failure can corrupt the database. ${turnOn('full_page_writes')}`,
  },
  {
    // See migration 0027. Permissive policies are alternatives, so one that is always true removes the others.
    when: `row_security_active('cells') and (
      select bool_or(is_free and polpermissive) and bool_and(is_free or polpermissive)
      from pg_policy, lateral (select pg_get_expr(polqual, polrelid) in ('quorate_is_own_session()', 'true')) p (is_free)
      where polrelid = 'cells'::regclass) is not true`,
    warning: `a row security policy on table "cells" makes each range read scan its whole keyspace. Run "alter policy quorate_sessions on cells using (quorate_is_own_session())", or exempt this role with "alter role ROLE bypassrls"`,
  },
] as const;

/** An SQL expression for `parseWarnings`. */
export const warningsSql = `array[${checks.map(({ when }) => when).join(', ')}]`;

/** Returns a message for each setting that makes the database unsafe or slow, with the command that fixes it. */
export function parseWarnings(flags: unknown): readonly string[] {
  return checks.flatMap(({ warning }, index) =>
    Array.isArray(flags) && flags[index] ? warning : [],
  );
}
