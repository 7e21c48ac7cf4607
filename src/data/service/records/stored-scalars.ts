/** Gives the scalars of a generic write their stored form. Rules read both forms alike, which does not hold for enums. */
import { badInput } from '../../../base/errors.ts';
import { sameNumber } from '../../../base/json/number.ts';
import { namesIn } from '../../../base/json/pointer.ts';
import type { Edit } from '../../../replication/merging/edit.ts';
import { declaredTypeAt } from '../../models/declared-members.ts';
import type { FieldType, RecordShape } from '../../models/model.ts';
import { hasStoredForms, mapStoredForms, toStoredForm } from '../../models/stored-forms.ts';

/** Throws BAD_USER_INPUT for a number that would be read with other digits. */
export function withStoredScalars(shape: RecordShape, json: string, at?: FieldType): string {
  const toStored = (type: FieldType, text: string): string => {
    if (type.kind !== 'scalar') return text;
    if (!Number.isFinite(Number(text)) || sameNumber(text, String(Number(text))))
      return toStoredForm(shape, text, type);
    const message = `The write does not fit model ${shape.name}: the ${type.name} ${text.slice(0, 64)} has too many digits for a number. Write it as a string.`;
    throw badInput(message, 'value');
  };
  return mapStoredForms(shape, toStored, json, at);
}

export function withStoredScalar(shape: RecordShape, edit: Edit): Edit {
  if (!hasStoredForms(shape) || edit.kind === 'unset') return edit;
  const type = declaredTypeAt(shape, namesIn(edit.path));
  return type ? { ...edit, value: withStoredScalars(shape, edit.value, type) } : edit;
}
