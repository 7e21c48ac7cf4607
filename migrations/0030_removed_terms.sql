-- Waits for a vacuum or a reindex without blocking writes, as in 0028.
lock table changes in share update exclusive mode;

-- The terms that the write took out of the indexes, separated by U+0001, or null if there are none. The trigger that
-- fills it is a separate migration, because locking both tables could deadlock with a running write.
alter table changes add column if not exists removed_terms text collate "C", alter removed_terms set statistics 0;
