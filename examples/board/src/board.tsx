import { useMutation, useQuery } from '@apollo/client/react';
import { useRef } from 'react';
import {
  BoardTasksDocument,
  CreateTaskDocument,
  RecentTransfersDocument,
  UpdateTaskDocument,
  type BoardFieldsFragment,
  type TaskFieldsFragment,
} from './api.generated.ts';
import { daysFromToday, Due } from './due.tsx';
import { List, Placeholder, QuickAdd } from './lists.tsx';
import { useReport } from './notices.tsx';
import { Avatar, Members } from './people.tsx';
import { statuses } from './statuses.ts';

const timeFormat = new Intl.DateTimeFormat('en-US', { dateStyle: 'medium', timeStyle: 'short' });

interface Props {
  board: BoardFieldsFragment;
  me: string;
  onEdit: (task: TaskFieldsFragment) => void;
}

export function Board(props: Props) {
  const { board, me } = props;
  return (
    <>
      <div className="board-title">
        <h1>{board.name}</h1>
        {board.activeAt && (
          <time className="active" dateTime={board.activeAt}>
            Last active {timeFormat.format(new Date(board.activeAt))}
          </time>
        )}
        <Members board={board} me={me} />
      </div>
      <div className="columns">
        {statuses.map((column) => (
          <Column key={column.status} column={column} {...props} />
        ))}
      </div>
      <Transfers boardId={board.id} />
    </>
  );
}

function Column({ column, board, me, onEdit }: Props & { column: (typeof statuses)[number] }) {
  const { status, label, action, next } = column;
  const report = useReport();
  const heading = useRef<HTMLHeadingElement>(null);
  const query = useQuery(BoardTasksDocument, { variables: { boardId: board.id, status } });
  const [createTask] = useMutation(CreateTaskDocument);
  const [updateTask] = useMutation(UpdateTaskDocument);
  const page = query.data?.tasks;

  function add(title: string) {
    const input = { title, status, boardId: board.id, assigneeId: me, due: daysFromToday(7) };
    createTask({ variables: { input } }).catch(report);
  }

  function advance(id: string) {
    // The card leaves this column, and would take the keyboard focus with it.
    heading.current?.focus();
    updateTask({ variables: { id, input: { status: next } } }).catch(report);
  }

  return (
    <section className="column" data-status={status} aria-label={label}>
      <h2 ref={heading} tabIndex={-1}>
        {label} <small>{page?.totalCount}</small>
      </h2>
      <List query={query} page={page} empty="No tasks.">
        {(task) => (
          <div className="card">
            <button className="title" onClick={() => onEdit(task)}>
              {task.title}
            </button>
            {task.number !== null && <span className="number">#{task.number}</span>}
            <Avatar name={task.assignee?.name} />
            <Due task={task} />
            <button
              className="quiet"
              aria-label={`${action} ${task.title}`}
              onClick={() => advance(task.id)}
            >
              {action}
            </button>
          </div>
        )}
      </List>
      <QuickAdd label="Add task" onAdd={add} />
    </section>
  );
}

function Transfers({ boardId }: { boardId: string }) {
  const query = useQuery(RecentTransfersDocument, { variables: { boardId } });
  const transfers = query.data?.transfers.nodes.filter((transfer) => transfer !== null);
  if (!transfers) return query.error && <Placeholder query={query} />;
  if (transfers.length === 0) return null;
  return (
    <section className="transfers" aria-label="Recent moves">
      <h2>Recent moves</h2>
      <ul>
        {transfers.map(({ id, user, title, direction }) => (
          <li key={id}>
            <Avatar name={user?.name} isDecorative />
            <span>
              {user?.name} moved <strong>{title}</strong> {direction === 'IN' ? 'here from' : 'to'}{' '}
              another board
            </span>
          </li>
        ))}
      </ul>
    </section>
  );
}
