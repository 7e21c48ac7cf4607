import { fieldErrors } from 'quorate-client/react';
import { createContext, use, useId, type ChangeEvent, type ReactNode } from 'react';

/**
 * Options for a mutation whose form waits for the result. Only a gateway knows whether a name is free, so such a
 * mutation is neither shown early nor queued.
 */
export const confirmed = { context: { outbox: false } };

const ErrorsContext = createContext<Readonly<Record<string, string>>>({});

interface FormProps {
  button: string;
  result: { error?: Error | undefined; loading: boolean };
  /** Receives a function that returns an input's text. A rejection appears in `result`. */
  onSubmit: (text: (name: string) => string) => Promise<unknown>;
  children: ReactNode;
}

/** A form that shows each of the gateway's messages beside the input that has the field's name. */
export function Form({ button, result: { error, loading }, onSubmit, children }: FormProps) {
  const errors = fieldErrors(error);
  return (
    <form
      className="form"
      onSubmit={(event) => {
        event.preventDefault();
        const data = new FormData(event.currentTarget);
        onSubmit((name) => String(data.get(name)).trim()).catch(() => undefined);
      }}
    >
      <ErrorsContext value={errors}>{children}</ErrorsContext>
      {error && (
        <p role="alert" className="error">
          {Object.keys(errors).length > 0 ? 'Correct the marked fields.' : error.message}
        </p>
      )}
      <button className="primary" disabled={loading}>
        {button}
      </button>
    </form>
  );
}

interface FieldProps {
  name: string;
  label: string;
  hint?: string;
  /** Makes the input a text area. */
  rows?: number;
  pattern?: string;
  value?: string;
  defaultValue?: string | undefined;
  onChange?: (event: ChangeEvent<HTMLInputElement | HTMLTextAreaElement>) => void;
}

export function Field({ label, hint, ...input }: FieldProps) {
  const id = useId();
  const error = use(ErrorsContext)[input.name];
  const Input = input.rows ? 'textarea' : 'input';
  return (
    <div className="field">
      <label htmlFor={id}>{label}</label>
      <Input
        id={id}
        aria-invalid={!!error}
        aria-describedby={`${id}-note`}
        title={hint}
        {...input}
      />
      <small id={`${id}-note`} className={error && 'error'}>
        {error ?? hint}
      </small>
    </div>
  );
}
