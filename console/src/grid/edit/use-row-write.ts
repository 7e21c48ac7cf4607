import { useState } from 'preact/hooks';
import { request, RequestError } from '../../api/client.ts';
import { KeyDocument, type StateFragment } from '../../api/operations.generated.ts';
import { useAction } from '../../api/use-action.ts';
import type { Rejection } from '../../data/key-writer.ts';
import { useKeyWriter } from '../../data/editor.ts';
import { readLevelOf, type Source } from '../source.ts';
import type { RecordEdit } from './record-mutation.ts';
import { saveRow, type Saved } from './save-row.ts';

export interface RowWrite {
  readonly run: (edit: RecordEdit) => void;
  readonly isRunning: boolean;
  /** The last submitted edit, which may differ from what the user has typed since. */
  readonly lastEdit: RecordEdit | undefined;
  readonly error: RequestError | undefined;
  readonly rejection: Rejection | undefined;
  /** Makes the next write a new one rather than a retry. */
  readonly reset: () => void;
}

export function useRowWrite(source: Source, onSaved: (saved: Saved) => void): RowWrite {
  const writer = useKeyWriter();
  const [lastEdit, setLastEdit] = useState<RecordEdit>();
  const [rejection, setRejection] = useState<Rejection>();
  const { run, isRunning, error } = useAction(async (edit: RecordEdit) => {
    setLastEdit(edit);
    setRejection(undefined);
    const result = await saveRow(writer, source, edit);
    if (result.kind === 'rejected') {
      setRejection(result);
      return;
    }
    const current = result.current ?? (await readBack(source, result.key));
    onSaved({ ...result, ...(current && { current }) });
  });
  const reset = (): void => writer.reset();
  return { run: (edit) => void run(edit), isRunning, lastEdit, error, rejection, reset };
}

/** The write has succeeded, so a failed read must not be reported as its error. */
async function readBack({ keyspace }: Source, key: string): Promise<StateFragment | undefined> {
  try {
    const variables = { keyspace: keyspace.name, key, consistency: readLevelOf(keyspace) };
    return (await request(KeyDocument, variables)).get.entry.current;
  } catch (error) {
    if (error instanceof RequestError) return undefined;
    throw error;
  }
}

/** Returns the newest known state of a row that is being edited. */
export function newestState(
  base: StateFragment,
  live: StateFragment | undefined,
  { rejection }: RowWrite,
): StateFragment {
  const known = rejection?.current ?? base;
  return live && known.exists && live.revision > known.revision ? live : known;
}
