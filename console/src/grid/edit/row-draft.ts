import { childPath } from '../../../../src/base/json/pointer.ts';
import { cellOf, inCurrentForm, readOnlyReason, type Column } from '../columns.ts';
import type { Source } from '../source.ts';
import type { Changes } from './changes.ts';
import { describeField, describeJson, editorOf, parseField, toDraft } from '../../data/drafts.ts';
import type { Editor, Parsed } from '../../data/drafts.ts';

/** One input of the row form, or the editor of one cell. */
export interface Input {
  readonly column: Column;
  readonly editor: Editor;
  readonly initial: string;
  readonly isNew: boolean;
}

/** `stored` is the row's value, or undefined for a new row. */
export function inputOf(
  { model }: Pick<Source, 'model'>,
  column: Column,
  stored: string | undefined,
): Input {
  const { field } = column;
  const json =
    stored === undefined
      ? undefined
      : (cellOf(column, stored) ?? inCurrentForm(column, field?.defaultValue));
  const editor = editorOf(field, model?.shape, json);
  return { column, editor, initial: toDraft(editor, json), isNew: stored === undefined };
}

/** Returns whether the gateway fills in this column of a new row. It knows the author only if that is a USER. */
export function isSetByGateway({ isUser }: Pick<Source, 'isUser'>, { field }: Column): boolean {
  return field?.setTo !== undefined && (isUser || field.setTo !== 'createdBy');
}

export function parseInput({ column, editor, isNew }: Input, draft: string): Parsed {
  const parsed = parseField({ field: column.field, editor, isNew }, draft);
  if (column.path !== '' || 'problem' in parsed) return parsed;
  const isEmpty = parsed.json === 'null' || (parsed.json === undefined && !isNew);
  return isEmpty ? { problem: 'A value cannot be blank or null. Delete the row instead.' } : parsed;
}

export function hintOf({ model }: Pick<Source, 'model'>, input: Input, draft: string): string {
  const { column, editor, isNew } = input;
  const reason = readOnlyReason(column);
  if (reason && !isNew) return reason;
  if (column.field?.setTo) return 'Enter the author’s user ID. An API key has none of its own.';
  if (model && column.field) {
    const format = describeField(column.field, editor, model.shape);
    if (model.shape.derivedFrom?.includes(column.field.name))
      return 'The ID is derived from this field, so it cannot be changed later.';
    return reason ? `${format} It cannot be changed later.`.trim() : format;
  }
  const parsed = parseInput(input, draft);
  return 'json' in parsed ? describeJson(parsed.json) : '';
}

/** A field that the user adds in the row form. */
export interface NewField {
  readonly name: string;
  readonly draft: string;
}

export const newFieldId = (position: number): string => `new-${position}`;

/**
 * Converts a form to changes, or to problems by path or by `newFieldId`. An input that was not edited is never part of
 * an update, so it cannot undo someone else's change.
 */
export function readForm(
  inputs: readonly Input[],
  drafts: ReadonlyMap<string, string>,
  newFields: readonly NewField[] = [],
): { readonly changes: Changes; readonly problems: ReadonlyMap<string, string> } {
  const changes = new Map<string, string | undefined>();
  const problems = new Map<string, string>();
  for (const input of inputs) {
    const { path } = input.column;
    const draft = drafts.get(path) ?? input.initial;
    if (!input.isNew && draft === input.initial) continue;
    const parsed = parseInput(input, draft);
    if ('problem' in parsed) problems.set(path, parsed.problem);
    else if (!input.isNew || parsed.json !== undefined) changes.set(path, parsed.json);
  }
  for (const [position, field] of newFields.entries()) {
    const path = childPath('', field.name);
    const isTaken = changes.has(path) || inputs.some(({ column }) => column.path === path);
    const parsed = parseNewField(field, isTaken);
    if ('problem' in parsed) problems.set(newFieldId(position), parsed.problem);
    else if (parsed.json !== undefined) changes.set(path, parsed.json);
  }
  if (changes.has('') && changes.size > 1)
    problems.set('', 'A row has either fields or a single value. Clear one of them.');
  return { changes, problems };
}

function parseNewField({ name, draft }: NewField, isTaken: boolean): Parsed {
  if (name === '' && draft === '') return { json: undefined };
  if (name === '') return { problem: 'Enter a name for this field.' };
  if (isTaken) return { problem: 'The form already has a field with this name.' };
  if (draft.trim() === '') return { problem: 'Enter a value, or "" for an empty string.' };
  return parseField({ field: undefined, editor: { kind: 'any' }, isNew: true }, draft);
}
