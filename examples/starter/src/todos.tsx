import { useMutation, useQuery } from '@apollo/client/react';
import { useOutbox } from 'quorate-client/react';
import {
  CreateTodoDocument,
  DeleteTodoDocument,
  TodosDocument,
  UpdateTodoDocument,
} from './api.generated.ts';

/** The query stays live. Mutations appear immediately, and wait in the outbox while the browser is offline. */
export function Todos({ ownerId }: { ownerId: string }) {
  const { data, error, fetchMore } = useQuery(TodosDocument, { variables: { ownerId } });
  const [createTodo, created] = useMutation(CreateTodoDocument);
  const [updateTodo, updated] = useMutation(UpdateTodoDocument);
  const [deleteTodo, deleted] = useMutation(DeleteTodoDocument);
  const outbox = useOutbox();
  const failure = error ?? created.error ?? updated.error ?? deleted.error ?? outbox.error;
  const page = data?.todosByOwner;
  const todos = page?.nodes.filter((todo) => todo !== null);

  function add(form: FormData) {
    const title = String(form.get('title'));
    void createTodo({ variables: { input: { title } } });
  }

  return (
    <>
      <form action={add}>
        <input name="title" aria-label="New item" placeholder="What needs doing?" required />
        <button>Add</button>
      </form>
      <p role="status" className="hint">
        {outbox.isOffline && 'Offline. Your changes are saved on this device. '}
        {!todos && !error && 'Loading…'}
        {todos?.length === 0 && 'Nothing to do yet.'}
      </p>
      {failure && <p role="alert">{failure.message}</p>}
      <ul>
        {todos?.map(({ id, title, isDone }) => (
          <li key={id}>
            <label>
              <input
                type="checkbox"
                checked={isDone}
                onChange={() => updateTodo({ variables: { id, input: { isDone: !isDone } } })}
              />
              {title}
            </label>
            <button
              aria-label={`Delete ${title}`}
              onClick={() => deleteTodo({ variables: { id } })}
            >
              Delete
            </button>
          </li>
        ))}
      </ul>
      {page?.pageInfo.hasNextPage && (
        <button onClick={() => fetchMore({ variables: { after: page.pageInfo.endCursor } })}>
          Show more
        </button>
      )}
    </>
  );
}
