import { keyColumns, batchInput, parameterAfter, matchesCall } from './batch-input.ts';

/** A named SQL statement. Data path statements take a batch, as one array per column with one element per call. */
export interface Statement {
  readonly name: string;
  readonly text: string;
  /** Set for a quick statement that works under the settings of every lane, so that a connection can keep its own. */
  readonly suitsAnyLane?: true;
}

/**
 * SQL for the responding incarnation, followed by a slash and the fence if it was ever raised. Requires `replica r`;
 * see `parseResponder`. A standby returns a value that matches no incarnation, because some poolers route single
 * statements to standbys.
 */
export const responder = `case when pg_is_in_recovery() then 'a standby' when r.epoch > 0 then concat_ws('/', r.incarnation, r.epoch) else r.incarnation::text end`;

export const ping: Statement = {
  name: 'quorate_ping',
  suitsAnyLane: true,
  text: `select ${responder} from replica r`,
};

/**
 * Makes Postgres cancel a running statement when its connection closes. The batcher closes the connection once every
 * caller has given up, which gives each batch its own deadline without an extra round trip. `statement_timeout` remains
 * as a fallback for silently dropped connections.
 */
export const checkClientConnection: Statement = {
  name: 'quorate_end_when_abandoned',
  text: `select set_config('client_connection_check_interval', '100ms', false)`,
};

/** Takes the place of the outcome records that a reader does not need. */
export const trimmedMark = '-';

/** SQL for the records of the row `c` that the call `i` gets. See `forReading`. Only a list of attempts has "],[". */
export const trimmedOutcomes = `case when c.outcomes = '' or not i.trims or c.intent is not null
  or strpos(c.outcomes, '"settlement":') > 0 or strpos(c.outcomes, '],[') > 0 then c.outcomes else '${trimmedMark}' end`;

const read = { ...keyColumns, digest_from: 'int4', trims: 'bool' } as const;

/**
 * Reads each cell as one string, or null if it is absent. This avoids per-column overhead and makes equal cells cheap
 * to detect. The separator is safe because the fields are JSON, which escapes control characters.
 *
 * The first row also names the responding incarnation, since a proxy may have rerouted the connection. A cell that
 * reaches `digest_from` returns only its first three fields and is not fetched from TOAST. Otherwise one that reaches the
 * limit in the last parameter returns only its size.
 */
export const readCells: Statement = {
  name: 'quorate_read',
  text: `
    select i.n, (
        select case when octet_length(c.siblings) >= i.digest_from then concat_ws(E'\\x1f', c.digest, c.promised, c.emptied)
          when octet_length(c.siblings) >= ${parameterAfter(read)}::int4 then octet_length(c.siblings)::text
          else concat_ws(E'\\x1f', c.digest, c.promised, c.emptied, c.siblings, c.context, ${trimmedOutcomes}) end
        from cells c where ${matchesCall}),
      case when i.n = 1 then ${responder} end
    from replica r, ${batchInput(read)}`,
};

/**
 * Returns SQL that evaluates to `inTime`, or to null if the fence in `replica r` rejects the epoch `oldest`. Writes
 * treat null as false.
 */
export const unlessFenced = (inTime: string, oldest: string): string =>
  `case when r.epoch <= ${oldest}::int8 then ${inTime} end`;
/** Returned in place of a transaction ID when the fence blocked the write. */
export const negatedFence = `(select (-epoch)::text from replica)`;

/**
 * Outcomes are logged only if they can hide a version: when a write was fenced or minted twice. `strpos` spares most
 * rows the slower pattern.
 */
export const loggedOutcomes = `case when (strpos(outcomes, 'fenced') > 0 or strpos(outcomes, '],[') > 0)
  and outcomes ~ '"stage":"fenced"|"(minted|edited)":[^]]*],[[]' then outcomes else '' end`;

/**
 * Assigns a proposer number to an owner, unless another gateway holds it and was seen in the last day. Returns the
 * current owner.
 */
export const claimNumber: Statement = {
  name: 'quorate_claim_number',
  text: `
    with claimed as (
      insert into gateways as g (number, owner) values ($1, $2)
      on conflict (number) do update set owner = excluded.owner, seen_at = clock_timestamp()
      where g.owner = excluded.owner or g.seen_at < clock_timestamp() - interval '1 day'
      returning owner
    )
    select owner from claimed
    union all
    select owner from gateways where number = $1 and not exists (select from claimed)`,
};

/** Bounds the index entries that one statement deletes, since a row can have more than a thousand. */
export const maxDeletedTermBytes = 200_000;

/** Deletes up to $3 rows of a dropped keyspace. */
export const deleteKeyspaceRows: Statement = {
  name: 'quorate_delete_keyspace',
  text: `
    with gone as (
      delete from cells where (tenant, keyspace, key) in (
        select tenant, keyspace, key from (
          select tenant, keyspace, key, sum(octet_length(terms)) over (rows between unbounded preceding and 1 preceding) as earlier
          from cells where tenant = $1 and keyspace = $2 limit $3
        ) as page where coalesce(earlier, 0) < ${maxDeletedTermBytes})
      returning 1)
    select count(*)::int from gone`,
};

export const deleteKeyspaceCatalog: Statement = {
  name: 'quorate_delete_catalog',
  text: 'delete from index_catalogs where tenant = $1 and keyspace = $2',
};
