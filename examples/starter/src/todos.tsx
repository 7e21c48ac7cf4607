import { useMutation } from '@apollo/client/react';
import { fieldErrors } from 'quorate-client/react';
import { useState } from 'react';
import {
  CreateTodoDocument,
  DeleteTodoDocument,
  UpdateTodoDocument,
  type ReceiptFieldsFragment,
} from './api.generated.ts';
import { LastWrite } from './last-write.tsx';
import { TitleForm, TodoItem } from './todo-item.tsx';
import { TodoList } from './todo-list.tsx';

/** A mutation appears immediately and is rolled back if it fails. Offline it stays pending, so nothing awaits it. */
export function Todos({ ownerId }: { ownerId: string }) {
  const [receipt, setReceipt] = useState<ReceiptFieldsFragment>();
  const [createTodo] = useMutation(CreateTodoDocument, {
    onCompleted: (data) => setReceipt(data.createTodo.receipt),
  });
  const [updateTodo] = useMutation(UpdateTodoDocument, {
    onCompleted: (data) => setReceipt(data.updateTodo.receipt),
  });
  const [deleteTodo] = useMutation(DeleteTodoDocument, {
    onCompleted: (data) => setReceipt(data.deleteTodo.receipt),
  });
  const [draft, setDraft] = useState('');
  const [edit, setEdit] = useState<{ id: string; title: string }>();
  const [failure, setFailure] = useState<{ verb: string; title: string; error: Error }>();

  function report(verb: string, title: string, mutation: Promise<unknown>, restore?: () => void) {
    setFailure(undefined);
    mutation.catch((error: Error) => {
      setFailure({ verb, title, error });
      restore?.();
    });
  }
  function add(title: string) {
    setDraft('');
    const mutation = createTodo({ variables: { input: { title } } });
    report('add', title, mutation, () => setDraft((typed) => typed || title));
  }
  function rename(id: string, title: string) {
    setEdit(undefined);
    const mutation = updateTodo({ variables: { id, input: { title } } });
    report('save', title, mutation, () => setEdit((open) => open ?? { id, title }));
  }

  // A failed @check appears below the field that holds the refused text, and any other failure above the list.
  const titleError = fieldErrors(failure?.error)['title'];
  const addError = failure?.verb === 'add' && failure.title === draft ? titleError : undefined;
  const editError =
    failure?.verb === 'save' && failure.title === edit?.title ? titleError : undefined;
  return (
    <>
      <TitleForm
        label="New item"
        submitLabel="Add"
        title={draft}
        error={addError}
        onChange={(title) => {
          setDraft(title);
          if (addError) setFailure(undefined);
        }}
        onSubmit={add}
      />
      {failure && !addError && !editError && (
        <p role="alert">
          Could not {failure.verb} “{failure.title}”. {titleError ?? failure.error.message}
          <button onClick={() => setFailure(undefined)}>Dismiss</button>
        </p>
      )}
      <TodoList ownerId={ownerId}>
        {({ id, title, isDone, doneAt }) => (
          <TodoItem
            key={id}
            title={title}
            isDone={isDone}
            doneAt={doneAt}
            onToggle={() =>
              report('update', title, updateTodo({ variables: { id, input: { isDone: !isDone } } }))
            }
            onDelete={() => report('delete', title, deleteTodo({ variables: { id } }))}
            onEdit={() => setEdit({ id, title })}
          >
            {edit?.id === id && (
              <TitleForm
                label="Title"
                submitLabel="Save"
                title={edit.title}
                error={editError}
                onChange={(next) => {
                  setEdit({ id, title: next });
                  if (editError) setFailure(undefined);
                }}
                onSubmit={(next) => rename(id, next)}
                onCancel={() => {
                  setEdit(undefined);
                  if (editError) setFailure(undefined);
                }}
              />
            )}
          </TodoItem>
        )}
      </TodoList>
      {receipt && <LastWrite receipt={receipt} />}
    </>
  );
}
