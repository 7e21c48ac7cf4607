-- Waits for a vacuum or a reindex without blocking writes, as in 0028.
lock table changes in share update exclusive mode;

-- The cell that the write replaced, so that it can be undone after the earlier rows have been trimmed. The siblings are
-- empty if the key had no row. They are null for a lock, an expiry, and a write by an older gateway.
alter table changes
  add column if not exists replaced_siblings text, alter replaced_siblings set statistics 0,
  add column if not exists replaced_context text, alter replaced_context set statistics 0,
  add column if not exists replaced_outcomes text, alter replaced_outcomes set statistics 0;
