import type { ComponentChildren } from 'preact';
import { useId } from 'preact/hooks';
import type { Editor } from './drafts.ts';

interface DraftInputProps {
  readonly editor: Editor;
  readonly value: string;
  readonly onChange: (value: string) => void;
  /** Describes a blank draft, such as the default that then applies. */
  readonly placeholder?: string | undefined;
  /** Ignores input without losing the focus. */
  readonly readOnly?: boolean;
  readonly 'aria-label'?: string;
  readonly 'aria-describedby': string;
  readonly 'aria-invalid': boolean;
  readonly 'aria-required'?: boolean;
}

const maxRows = 8;

/** The control for one field. Enter submits its form, except in a list, and Shift+Enter starts a new line. */
export function DraftInput(props: DraftInputProps) {
  const { editor, onChange, placeholder = '', readOnly = false, ...attributes } = props;
  const shared = {
    ...attributes,
    onInput: ({ currentTarget }: { currentTarget: { value: string } }) =>
      onChange(currentTarget.value),
  };
  if (editor.kind === 'choice')
    return (
      <select {...shared}>
        <option value="">{placeholder}</option>
        {editor.options.map((option) => (
          <option key={option}>{option}</option>
        ))}
      </select>
    );
  if (editor.kind === 'date')
    return <input {...shared} type="datetime-local" step="any" readOnly={readOnly} />;
  if (editor.kind === 'exact' && editor.scalar === 'Date')
    return <input {...shared} type="date" max="9999-12-31" readOnly={readOnly} />;
  const isList = editor.kind === 'lines';
  // A single-line input would silently remove the line breaks in a stored string.
  return (
    <textarea
      {...{ ...shared, placeholder, readOnly }}
      rows={Math.min(maxRows, Math.max(props.value.split('\n').length, isList ? 2 : 1))}
      class={editor.kind === 'json' ? undefined : 'plain'}
      dir="auto"
      autocapitalize="off"
      spellcheck={false}
      onKeyDown={(event) => isList || submitOnEnter(event)}
    />
  );
}

export function submitOnEnter(event: KeyboardEvent): void {
  if (event.key !== 'Enter' || event.shiftKey || event.isComposing || event.defaultPrevented)
    return;
  event.preventDefault();
  (event.target as Element).closest('form')?.requestSubmit();
}

export interface DraftFieldProps {
  readonly label: ComponentChildren;
  readonly editor: Editor;
  readonly value: string;
  readonly onChange: (value: string) => void;
  readonly error: string | undefined;
  readonly hint: string;
  readonly placeholder?: string | undefined;
  readonly isRequired?: boolean;
  readonly readOnly?: boolean;
}

export function DraftField({ label, error, hint, isRequired = false, ...input }: DraftFieldProps) {
  const helpId = useId();
  return (
    <div class="field">
      <label>
        <span>{label}</span>
        <DraftInput
          {...input}
          aria-describedby={helpId}
          aria-invalid={error !== undefined}
          aria-required={isRequired}
        />
      </label>
      {error === undefined ? (
        <p id={helpId} class="muted" hidden={hint === ''}>
          {hint}
        </p>
      ) : (
        <p key="error" id={helpId} class="error-text" role="alert">
          {error}
        </p>
      )}
    </div>
  );
}
