-- In steps
-- A barrier takes this advisory lock exclusively, and no write to "cells" commits without sharing it. Any table lock that
-- stops writes would also conflict with a vacuum. The key follows those of migrations and pauses.
--
-- A statement asks for the lock only after its row locks, so no holder waits for a writer that a barrier has stopped.
-- Each table has its own step, because locking both could deadlock with a running write. The first lock of a step waits
-- for a vacuum without blocking writes, as in 0028.
create or replace function quorate_barrier() returns trigger language plpgsql as
  'begin perform pg_advisory_xact_lock_shared(31927672937510003); return null; end';

-- A write that waits has no log row yet, so a barrier divides the log by row number.
lock table changes in share update exclusive mode; -- the step continues
create or replace trigger quorate_barrier before insert on changes for each statement
  when (not pg_try_advisory_xact_lock_shared(31927672937510003)) execute function quorate_barrier();

-- This stops the changes that are not logged. A condition would be evaluated before the statement has ended.
lock table cells in share update exclusive mode; -- the step continues
create or replace trigger quorate_barrier after insert or update or delete on cells for each statement
  execute function quorate_barrier();
