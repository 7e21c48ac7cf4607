import { useMutation, useQuery } from '@apollo/client/react';
import { useState } from 'react';
import {
  CreateBoardDocument,
  MyBoardsDocument,
  type PersonFragment,
  type TaskFieldsFragment,
} from './api.generated.ts';
import { Board } from './board.tsx';
import { List, QuickAdd } from './lists.tsx';
import { SyncStatus, useReport } from './notices.tsx';
import { Avatar } from './people.tsx';
import { MyTasks, Notes } from './personal.tsx';
import { TaskEditor } from './task-editor.tsx';

export function Workspace({ me, onSignOut }: { me: PersonFragment; onSignOut: () => void }) {
  const report = useReport();
  const query = useQuery(MyBoardsDocument, { variables: { me: me.id } });
  const [createBoard] = useMutation(CreateBoardDocument);
  const [boardId, setBoardId] = useState<string>();
  const [editing, setEditing] = useState<TaskFieldsFragment>();
  const page = query.data?.boards;
  const boards = page?.nodes.filter((board) => board !== null) ?? [];
  const board = boards.find(({ id }) => id === boardId) ?? boards[0];
  // Stay on this board when another one appears before it.
  if (board && boardId === undefined) setBoardId(board.id);

  function addBoard(name: string) {
    const input = { name, memberIds: [me.id] };
    // The client knows the new ID immediately, so the board also opens offline.
    createBoard({ variables: { input }, context: { onRecordId: setBoardId } }).catch(report);
  }

  return (
    <div className="workspace">
      <header>
        <p className="brand">
          <img src="/icon.svg" alt="" width="28" height="28" /> Team board
        </p>
        <nav aria-label="Boards">
          <h2>Boards</h2>
          <List query={query} page={page} empty="No boards yet.">
            {({ id, name, openTasks }) => (
              <button aria-current={id === board?.id} onClick={() => setBoardId(id)}>
                {name} <small>{openTasks.totalCount} open</small>
              </button>
            )}
          </List>
          <QuickAdd label="New board" onAdd={addBoard} />
        </nav>
        <SyncStatus />
        <p className="account">
          <Avatar name={me.name} isDecorative /> <strong>{me.name}</strong>
          <button className="quiet" onClick={onSignOut}>
            Sign out
          </button>
        </p>
      </header>
      <main>
        {board && <Board key={board.id} board={board} me={me.id} onEdit={setEditing} />}
        {page && !board && (
          <div className="first-board">
            <h1>Welcome, {me.name}</h1>
            <p>Create a board, or ask a teammate to add “{me.name}” to theirs.</p>
          </div>
        )}
      </main>
      <aside aria-label="Personal">
        <MyTasks me={me.id} onEdit={setEditing} />
        <Notes me={me.id} />
      </aside>
      {editing && boards.some(({ id }) => id === editing.boardId) && (
        <TaskEditor
          key={editing.id}
          task={editing}
          boards={boards}
          me={me.id}
          onClose={() => setEditing(undefined)}
        />
      )}
    </div>
  );
}
