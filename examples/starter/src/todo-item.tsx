import { useId, useState, type ReactNode } from 'react';

const timeFormat = new Intl.DateTimeFormat(undefined, {
  month: 'short',
  day: 'numeric',
  hour: 'numeric',
  minute: '2-digit',
});

interface TodoItemProps {
  title: string;
  isDone: boolean;
  /** The trigger in server.ts sets this a moment after `isDone`. */
  doneAt: string | null;
  onToggle: () => void;
  onEdit: () => void;
  onDelete: () => void;
  /** The form that replaces the item while it is edited. */
  children: ReactNode;
}

export function TodoItem(props: TodoItemProps) {
  const { title, isDone, doneAt, onToggle, onEdit, onDelete, children } = props;
  // The focus returns to the Edit button when the form closes.
  const [wasEdited, setWasEdited] = useState(false);
  if (children) return <li onFocus={() => setWasEdited(true)}>{children}</li>;
  return (
    <li>
      <label>
        <input type="checkbox" checked={isDone} onChange={onToggle} />
        {title}
      </label>
      {isDone && doneAt && (
        <time dateTime={doneAt}>Done {timeFormat.format(new Date(doneAt))}</time>
      )}
      <button className="icon" aria-label={`Edit ${title}`} autoFocus={wasEdited} onClick={onEdit}>
        <svg viewBox="0 0 20 20">
          <path d="m3.5 16.5 1-4 9-9 3 3-9 9zM11.5 5.5l3 3" />
        </svg>
      </button>
      <button className="icon" aria-label={`Delete ${title}`} onClick={onDelete}>
        <svg viewBox="0 0 20 20">
          <path d="M3.5 6h13M8 6V3.5h4V6M5 6l1 10.5h8L15 6" />
        </svg>
      </button>
    </li>
  );
}

interface TitleFormProps {
  label: string;
  submitLabel: string;
  title: string;
  error: string | undefined;
  onChange: (title: string) => void;
  onSubmit: (title: string) => void;
  onCancel?: () => void;
}

export function TitleForm(props: TitleFormProps) {
  const { label, submitLabel, title, error, onChange, onSubmit, onCancel } = props;
  const errorId = useId();
  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        onSubmit(title.trim());
      }}
      onKeyDown={({ key }) => key === 'Escape' && onCancel?.()}
    >
      <input
        aria-label={label}
        aria-invalid={error !== undefined}
        aria-describedby={error && errorId}
        placeholder="What needs doing?"
        value={title}
        onChange={(event) => onChange(event.target.value)}
        required
        autoFocus
      />
      <button className="primary">{submitLabel}</button>
      {onCancel && (
        <button type="button" onClick={onCancel}>
          Cancel
        </button>
      )}
      {error && (
        <small id={errorId} role="alert">
          {error}
        </small>
      )}
    </form>
  );
}
