import { useMutation } from '@apollo/client/react';
import { useEffect, useRef, useState } from 'react';
import {
  DeleteTaskDocument,
  MoveTaskDocument,
  UpdateTaskDocument,
  type BoardFieldsFragment,
  type Status,
  type TaskFieldsFragment,
  type UpdateTaskInput,
} from './api.generated.ts';
import { useReport } from './notices.tsx';
import { statuses } from './statuses.ts';

interface Props {
  task: TaskFieldsFragment;
  boards: BoardFieldsFragment[];
  me: string;
  onClose: () => void;
}

/** Returns only the edited fields, so that saving keeps a teammate's changes to the others. */
function changesTo(task: TaskFieldsFragment, form: FormData): UpdateTaskInput {
  const text = (name: string) => String(form.get(name)).trim();
  const input: UpdateTaskInput = {};
  for (const name of ['title', 'boardId', 'assigneeId'] as const)
    if (text(name) !== task[name]) input[name] = text(name);
  if (text('due') !== task.due.slice(0, 10)) input.due = new Date(text('due')).toISOString();
  if (text('status') !== task.status) input.status = text('status') as Status;
  return input;
}

export function TaskEditor({ task, boards, me, onClose }: Props) {
  const report = useReport();
  const dialog = useRef<HTMLDialogElement>(null);
  const [updateTask] = useMutation(UpdateTaskDocument);
  const [moveTask] = useMutation(MoveTaskDocument);
  const [deleteTask] = useMutation(DeleteTaskDocument);
  const [boardId, setBoardId] = useState(task.boardId);
  const members =
    boards.find(({ id }) => id === boardId)?.members.filter((user) => user !== null) ?? [];
  const isMember = members.some(({ id }) => id === task.assigneeId);
  const isMove = boardId !== task.boardId;
  const { id } = task;
  const close = () => dialog.current?.close();
  useEffect(() => dialog.current?.showModal(), []);

  function save(form: FormData) {
    const input = changesTo(task, form);
    const log = { title: input.title ?? task.title };
    if (isMove)
      moveTask({
        variables: {
          id,
          input,
          out: { ...log, boardId: task.boardId, direction: 'OUT' },
          in: { ...log, boardId, direction: 'IN' },
        },
      }).catch(report);
    else if (Object.keys(input).length > 0) updateTask({ variables: { id, input } }).catch(report);
    close();
  }

  function remove() {
    deleteTask({ variables: { id } }).catch(report);
    close();
  }

  return (
    <dialog ref={dialog} onClose={onClose} aria-label="Edit task">
      <form action={save}>
        <label className="wide">
          Title{' '}
          <input name="title" defaultValue={task.title} pattern=".*\S.*" maxLength={200} required />
        </label>
        <label>
          Status
          <select name="status" defaultValue={task.status}>
            {statuses.map(({ status, label }) => (
              <option key={status} value={status}>
                {label}
              </option>
            ))}
          </select>
        </label>
        <label>
          Due{' '}
          <input
            name="due"
            type="date"
            max="9999-12-31"
            defaultValue={task.due.slice(0, 10)}
            required
          />
        </label>
        <label>
          Board
          <select
            name="boardId"
            value={boardId}
            onChange={({ target }) => setBoardId(target.value)}
          >
            {boards.map((board) => (
              <option key={board.id} value={board.id}>
                {board.name}
              </option>
            ))}
          </select>
        </label>
        <label>
          Assignee
          <select
            key={boardId}
            name="assigneeId"
            defaultValue={isMember || !isMove ? task.assigneeId : me}
          >
            {!isMember && !isMove && (
              <option value={task.assigneeId}>{task.assignee?.name} (removed)</option>
            )}
            {members.map((user) => (
              <option key={user.id} value={user.id}>
                {user.name}
              </option>
            ))}
          </select>
        </label>
        <div className="wide actions">
          <button type="button" className="quiet danger" onClick={remove}>
            Delete
          </button>
          <button type="button" onClick={close}>
            Cancel
          </button>
          <button className="primary">{isMove ? 'Move' : 'Save'}</button>
        </div>
      </form>
    </dialog>
  );
}
