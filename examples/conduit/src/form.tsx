import { fieldErrors } from 'quorate-client/react';
import {
  createContext,
  use,
  useEffect,
  useId,
  useRef,
  type ChangeEvent,
  type ReactNode,
} from 'react';

/**
 * Options for a mutation whose form waits for the result. Only a gateway knows whether a name is free, so such a
 * mutation is neither shown early nor queued.
 */
export const confirmed = { context: { outbox: false } };

const ErrorsContext = createContext<Readonly<Record<string, string>>>({});

/** Reads a submitted form's inputs by name. */
export interface Inputs {
  text: (name: string) => string;
  /** Undefined for an input that the user left alone. An update omits it, and so keeps another window's change. */
  edited: (name: string) => string | undefined;
}

interface FormProps {
  button: string;
  result: { error?: Error | undefined; loading: boolean };
  /** A rejection appears in `result`. */
  onSubmit: (inputs: Inputs) => Promise<unknown>;
  children: ReactNode;
}

/** A form that shows each of the gateway's messages beside the input that has the field's name. */
export function Form({ button, result: { error, loading }, onSubmit, children }: FormProps) {
  const errors = fieldErrors(error);
  const form = useRef<HTMLFormElement>(null);
  // The record is live, so only the text that the form opened with shows what the user changed.
  const initial = useRef<FormData>(undefined);
  useEffect(() => {
    initial.current = new FormData(form.current ?? undefined);
  }, []);
  return (
    <form
      ref={form}
      className="form"
      onSubmit={(event) => {
        event.preventDefault();
        const data = new FormData(event.currentTarget);
        const text = (name: string) => String(data.get(name)).trim();
        const edited = (name: string) =>
          data.get(name) === initial.current?.get(name) ? undefined : text(name);
        onSubmit({ text, edited }).catch(() => undefined);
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
