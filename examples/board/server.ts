/** Fills the fields that no user can write. A trigger may run twice, so each step first checks that it is needed. */
import type { Models, Task, Triggers } from './server.generated.ts';

export const triggers: Triggers = {
  async Task({ record: task }, { models }) {
    if (!task) return;
    // Numbering changes the task, so this runs again and takes the other branch.
    if (task.numberedOn !== task.boardId) await assignNumber(task, models);
    else await markBoardActive(task, models);
  },
};

/**
 * The counter and the task change together, and only if neither has changed since it was read. So no number is
 * skipped or given twice, even if the gateway dies. After a conflict, the trigger runs again.
 */
async function assignNumber({ id, boardId, _meta }: Task, models: Models): Promise<void> {
  const counter = await models.TaskCounter.get(boardId);
  const number = (counter?.lastNumber ?? 0) + 1;
  await models.transaction((tx) => {
    if (counter)
      tx.TaskCounter.update(boardId, { lastNumber: number }, { context: counter._meta.context });
    else tx.TaskCounter.create({ id: boardId, lastNumber: number });
    tx.Task.update(id, { number, numberedOn: boardId }, { context: _meta.context });
  });
}

/** Different tasks run in any order, so this only ever moves the time forward. */
async function markBoardActive({ boardId, _meta }: Task, models: Models): Promise<void> {
  const activeAt = _meta.updatedAt;
  const board = await models.Board.get(boardId);
  if (!board || !activeAt) return;
  if (board.activeAt && Date.parse(board.activeAt) >= Date.parse(activeAt)) return;
  await models.Board.update(boardId, { activeAt }, { context: board._meta.context });
}
