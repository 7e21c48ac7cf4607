import type { ComponentChildren } from 'preact';
import { useId } from 'preact/hooks';

interface TextFieldProps {
  readonly label: ComponentChildren;
  readonly value: string;
  readonly onChange: (value: string) => void;
  /** Shown below the input, unless there is an error. */
  readonly hint?: ComponentChildren;
  readonly error?: string | undefined;
  readonly placeholder?: string;
  /** The ID of a `datalist` with suggestions. */
  readonly list?: string;
  readonly required?: boolean;
}

/** A labeled input for text that must be kept exactly as it is typed. */
export function TextField({ label, onChange, hint, error, list, ...attributes }: TextFieldProps) {
  const helpId = useId();
  const props = {
    ...attributes,
    class: 'mono',
    autocomplete: 'off',
    autocapitalize: 'off' as const,
    spellcheck: false,
    'aria-invalid': error !== undefined,
    'aria-describedby': helpId,
    onInput: ({ currentTarget }: { currentTarget: HTMLInputElement }) =>
      onChange(currentTarget.value),
  };
  return (
    <div class="field">
      <label>
        <span>{label}</span>
        {list === undefined ? <input {...props} /> : <input {...props} list={list} />}
      </label>
      {error === undefined ? (
        <p id={helpId} class="muted" hidden={!hint}>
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

/** Moves the focus to the first input in `form` that has an error. */
export function focusInvalid(form: HTMLElement | null): void {
  form?.querySelector<HTMLElement>('[aria-invalid="true"]')?.focus();
}
