import { useMutation, useQuery } from '@apollo/client/react';
import {
  CreateNoteDocument,
  DeleteNoteDocument,
  MyNotesDocument,
  MyOpenTasksDocument,
  type TaskFieldsFragment,
} from './api.generated.ts';
import { Due } from './due.tsx';
import { List, QuickAdd } from './lists.tsx';
import { useReport } from './notices.tsx';

export function MyTasks({
  me,
  onEdit,
}: {
  me: string;
  onEdit: (task: TaskFieldsFragment) => void;
}) {
  const query = useQuery(MyOpenTasksDocument, { variables: { me } });
  return (
    <section className="my-tasks" aria-label="My open tasks">
      <h2>
        My open tasks <small>by due date</small>
      </h2>
      <List query={query} page={query.data?.tasks} empty="Nothing is assigned to you.">
        {(task) => (
          <>
            <button className="title" onClick={() => onEdit(task)}>
              {task.title}
            </button>
            <small>{task.board?.name}</small>
            <Due task={task} />
          </>
        )}
      </List>
    </section>
  );
}

export function Notes({ me }: { me: string }) {
  const report = useReport();
  const query = useQuery(MyNotesDocument, { variables: { me } });
  const [createNote] = useMutation(CreateNoteDocument);
  const [deleteNote] = useMutation(DeleteNoteDocument);

  function add(text: string) {
    createNote({ variables: { input: { text } } }).catch(report);
  }

  return (
    <section className="notes" aria-label="Private notes">
      <h2>
        Private notes <small>only you</small>
      </h2>
      <List query={query} page={query.data?.notes} empty="No notes.">
        {({ id, text }) => (
          <>
            <span>{text}</span>
            <button
              className="icon"
              aria-label={`Delete note: ${text}`}
              onClick={() => deleteNote({ variables: { id } }).catch(report)}
            >
              ×
            </button>
          </>
        )}
      </List>
      <QuickAdd label="Add note" onAdd={add} />
    </section>
  );
}
