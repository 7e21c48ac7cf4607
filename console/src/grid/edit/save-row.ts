import { request, RequestError } from '../../api/client.ts';
import type { ActionName } from '../../api/failure.ts';
import { KeyDocument, type StateFragment } from '../../api/operations.generated.ts';
import { useEditor, type EditorState } from '../../data/editor.ts';
import type { KeyWriter, Rejection, Write } from '../../data/key-writer.ts';
import { hasChanged, versionsOf } from '../../data/versions.ts';
import { readLevelOf, writeLevelOf, type Source } from '../source.ts';
import { applyChanges, findClash } from './changes.ts';
import { recordMutation, type RecordEdit } from './record-mutation.ts';

export interface Saved {
  readonly kind: 'written';
  readonly key: string;
  /** Undefined for a typed record, whose mutation does not return its stored form. */
  readonly current?: StateFragment | undefined;
  /** Whether the row had newer changes to other fields, which were kept. */
  readonly isRebased: boolean;
}

export function useRowEditor(
  source: Source,
  onSaved: (saved: Saved) => void,
): EditorState<RecordEdit> {
  return useEditor(nameOf, async (writer, edit: RecordEdit) => {
    const result = await saveRow(writer, source, edit);
    if (result.kind === 'written')
      onSaved({ ...result, current: result.current ?? (await readBack(source, result.key)) });
    return result;
  });
}

function nameOf({ base, changes }: RecordEdit): ActionName {
  if (!changes) return 'delete the row';
  return base ? 'save the row' : 'add the row';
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

const maxRebases = 3;

/**
 * Writes a row on the condition that it has not changed. If only other fields have, it applies the edit to the newer
 * state and tries again. It never replaces a value that the user has not seen. Throws RequestError.
 */
async function saveRow(
  writer: KeyWriter,
  source: Pick<Source, 'keyspace' | 'model'>,
  edit: RecordEdit,
): Promise<Saved | Rejection> {
  let { base } = edit;
  for (let rebases = 0; ; rebases++) {
    const result = await writeOnce(writer, source, { ...edit, base });
    if (result.kind === 'written') {
      const isRebased = base !== undefined && hasChanged(edit.base, base);
      return { key: edit.key, ...result, isRebased };
    }
    if (result.isUncertain || rebases === maxRebases || !canRebase(edit, result.current))
      return result;
    base = result.current;
  }
}

function canRebase({ base, changes }: RecordEdit, current: StateFragment): boolean {
  if (!base) return false;
  return changes ? !findClash(base, current, changes) : !hasChanged(base, current);
}

function writeOnce(
  writer: KeyWriter,
  { keyspace, model }: Pick<Source, 'keyspace' | 'model'>,
  edit: RecordEdit,
) {
  const { key, base, changes } = edit;
  if (changes && base?.inConflict)
    throw new Error('A row in conflict has no single value to edit.');
  const [stored = '{}'] = base ? versionsOf(base) : [];
  const write: Write = {
    keyspace: keyspace.name,
    key,
    json: changes && applyChanges(stored, changes),
    baseState: base,
    level: writeLevelOf(keyspace),
  };
  if (!model) return writer.write({ ...write, expiry: base && changes ? 'keep' : undefined });
  const isLww = keyspace.conflicts === 'LAST_WRITE_WINS';
  return writer.writeRecord(write, recordMutation(model, isLww, edit));
}
