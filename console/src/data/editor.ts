import { useState } from 'preact/hooks';
import { pinRequest, type RequestError } from '../api/client.ts';
import type { ActionName } from '../api/failure.ts';
import type { StateFragment } from '../api/operations.generated.ts';
import { useAction } from '../api/use-action.ts';
import { KeyWriter, type Rejection, type Write, type WriteResult } from './key-writer.ts';

/** The state of the writes from one form, cell or button. `WriteError` shows why the last one did not succeed. */
export interface EditorState<Edit> {
  readonly run: (edit: Edit) => void;
  readonly isRunning: boolean;
  /** The last submitted edit, which may differ from what the user has typed since. */
  readonly lastEdit: Edit | undefined;
  readonly error: RequestError | undefined;
  /** Set if the last write was rejected because the key had changed. */
  readonly rejection: Rejection | undefined;
  /** Clears the rejection, and makes the next write a new one rather than a retry. */
  readonly reset: () => void;
}

const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

/** Runs `save` for one edit at a time, with a writer that keeps the identity that the component was mounted with. */
export function useEditor<Edit>(
  nameOf: (edit: Edit) => ActionName,
  save: (
    writer: KeyWriter,
    edit: Edit,
  ) => Promise<Rejection | { readonly kind: 'written' } | undefined>,
): EditorState<Edit> {
  const [writer] = useState(() => new KeyWriter(pinRequest(), sleep));
  const [lastEdit, setLastEdit] = useState<Edit>();
  const [rejection, setRejection] = useState<Rejection>();
  const { run, isRunning, error } = useAction(nameOf, async (edit: Edit) => {
    setLastEdit(edit);
    setRejection(undefined);
    const result = await save(writer, edit);
    if (result?.kind === 'rejected') setRejection(result);
  });
  const reset = (): void => {
    writer.reset();
    setRejection(undefined);
  };
  return { run: (edit) => void run(edit), isRunning, lastEdit, error, rejection, reset };
}

/** An editor that writes or deletes whole values. */
export function useValueEditor(
  onResult: (result: WriteResult, write: Write) => void,
): EditorState<Write> {
  const nameOf = ({ json }: Write) => (json === null ? 'delete the key' : 'save the value');
  return useEditor(nameOf, async (writer, write: Write) => {
    const result = await writer.write(write);
    onResult(result, write);
    return result;
  });
}

/** Returns the state that the page shows live if it is newer than `known`. A list can lag behind a deletion. */
export function newestState(known: StateFragment, live: StateFragment | undefined): StateFragment {
  return live && known.exists && live.revision > known.revision ? live : known;
}
