import { openSession } from './connection/session.ts';

/** The tables that a dump must capture completely: cells and promises, hints, and proposer numbers. */
const pausedTables = ['cells', 'hints', 'gateways'] as const;

/**
 * Triggers that block writes. They live in the database, so they stop gateways of any version and are included in a
 * dump. Creating them waits for writes in flight, so every acknowledged write is committed first.
 *
 * The `replica` row may only change to a new, admitted incarnation, which is how the copy is reopened. Migrations are
 * exempt, so they work before that.
 */
const barrier = [
  `create or replace function quorate_paused() returns trigger language plpgsql as $$ begin
     if current_setting('application_name') = 'quorate-migrate' then return new; end if;
     raise exception 'writes are paused until the database is moved or "quorate resume" is run'
       using errcode = 'read_only_sql_transaction';
   end $$`,
  ...pausedTables.map(
    (table) =>
      `create trigger quorate_paused before insert or update or delete or truncate on ${table}
       for each statement execute function quorate_paused()`,
  ),
  'update replica set paused = incarnation',
  `create trigger quorate_paused before update on replica for each row
   when (new.state <> 'admitted' or new.incarnation = old.incarnation) execute function quorate_paused()`,
] as const;

/**
 * Blocks all writes to a database until it is resumed or detected on another server. Returns false if it was already
 * paused. Rejects unless the replica is admitted, since a copy would inherit any missing data.
 */
export async function pauseWrites(url: string, timeoutMs: number): Promise<boolean> {
  const session = {
    ...{ url, name: 'quorate-pause', connectMs: timeoutMs },
    settings: { lock_timeout: timeoutMs, statement_timeout: 0 },
  };
  const client = await openSession(session, (next) => {
    next.on('error', () => undefined); // The running statement rejects with the error.
  });
  try {
    await client.query('begin');
    const { rows } = await client.query<{ state: string; paused: string | null }>(
      'select state, paused from replica for update',
    );
    const [row] = rows;
    if (row?.state !== 'admitted')
      throw new Error(
        'the replica is not admitted yet; wait until "quorate status" shows it as UP',
      );
    if (row.paused !== null) return false;
    for (const statement of barrier) await client.query(statement);
    await client.query('commit');
    return true;
  } finally {
    void client.end().catch(() => undefined); // Not awaited: a frozen server never responds.
  }
}
