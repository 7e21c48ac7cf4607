// SQL for a swap that only takes or drops a transaction's lock. Its log row is still written, because `resolveWrite`
// needs every ballot.

/** The `retired_at` of a cell that a lock has listed again. Its expiry is already in the log. */
export const relistedByLock = '-1';

/** A `case` branch that computes `retired_at` for the call `i` and the row `c`. */
export const whenRelisted = `when i.is_lock and c.retired_at in (c.gone_at, ${relistedByLock}) then ${relistedByLock}`;

/** The log row's `expired` column, which is false for a lock and null for a write. */
export const lockMark = 'case when is_lock then false end';
