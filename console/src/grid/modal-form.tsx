import type { ComponentChildren } from 'preact';
import { useId, useLayoutEffect, useRef } from 'preact/hooks';

interface ModalFormProps {
  readonly title: ComponentChildren;
  readonly submitLabel: string;
  readonly isDangerous?: boolean;
  /** Keeps the dialog open, so that the outcome of a write is not lost. */
  readonly isRunning?: boolean;
  readonly onSubmit: () => void;
  readonly onClose: () => void;
  readonly children: ComponentChildren;
}

/** A modal dialog with a form. When it is removed, the focus returns to the control that opened it. */
export function ModalForm(props: ModalFormProps) {
  const { title, submitLabel, isDangerous, isRunning = false, onSubmit, onClose } = props;
  const dialog = useRef<HTMLDialogElement>(null);
  const titleId = useId();
  useLayoutEffect(() => {
    const element = dialog.current;
    element?.showModal();
    return () => element?.close();
  }, []);
  const submit = (event: Event): void => {
    event.preventDefault();
    onSubmit();
  };
  return (
    <dialog
      ref={dialog}
      class="grid-dialog"
      aria-labelledby={titleId}
      onCancel={(event) => isRunning && event.preventDefault()}
      onClose={({ currentTarget }) => currentTarget.isConnected && onClose()}
    >
      <form onSubmit={submit}>
        <h2 id={titleId}>{title}</h2>
        {props.children}
        <p class="actions">
          <button class={isDangerous ? 'danger' : 'primary'} aria-disabled={isRunning}>
            {submitLabel}
          </button>
          <button
            type="button"
            class="quiet"
            aria-disabled={isRunning}
            onClick={() => isRunning || onClose()}
          >
            Cancel
          </button>
        </p>
      </form>
    </dialog>
  );
}
