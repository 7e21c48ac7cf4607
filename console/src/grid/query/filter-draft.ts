import { isTimeEditor, plainText } from '../../data/drafts.ts';
import { nullLabels, operatorLabel } from './filter-labels.ts';
import { takesList, takesText, type Filter, type Operator } from './grid-query.ts';
import { parseOperand, type ModelField } from './model-fields.ts';

/** A choice in the filter dialog of a model. */
export interface Condition {
  readonly label: string;
  readonly operator: Operator;
  /** Set if it compares with null, and so takes no value. */
  readonly isNullTest: boolean;
}

export function conditionsOf(modelField: ModelField): readonly Condition[] {
  const { names, field, operators, editor, isList } = modelField;
  const isBoolean = editor.kind === 'choice' && !editor.isEnum;
  const compared = operators
    .filter((operator) => !isBoolean || !takesList(operator))
    .map((operator) => {
      const label = operatorLabel(operator, { isList, isTime: isTimeEditor(editor) });
      return { label, operator, isNullTest: false };
    });
  // A required field of an embedded value is missing if that value is.
  if (field.isRequired && names.length === 1) return compared;
  const nullTests = (['eq', 'ne'] as const).map((operator) => ({
    label: nullLabels[operator],
    operator,
    isNullTest: true,
  }));
  return [...compared, ...nullTests];
}

/** Returns the condition that the dialog starts with. */
export function firstCondition(modelField: ModelField): Condition | undefined {
  const { isSearchable } = modelField.field;
  return conditionsOf(modelField).find(({ operator }) => !isSearchable || operator === 'matches');
}

/** Returns an empty string unless the condition always ignores case. */
export function caseHintOf({ field }: ModelField, { operator }: Condition): string {
  if (operator === 'matches') return 'Ignores case and accents. The last word may be incomplete.';
  if (field.ignoresAccents) return 'This field always ignores case and accents.';
  return field.isCaseInsensitive ? 'This field always ignores case.' : '';
}

/** Converts the dialog's input to a filter. A draft of several values has one on each line. */
export function readFilter(
  field: ModelField,
  { operator, isNullTest }: Condition,
  draft: string,
): Filter | { readonly problem: string } {
  const filterOf = (text: string): Filter => ({ path: field.path, operator, text });
  if (isNullTest) return filterOf('null');
  const drafts = (takesList(operator) ? draft.split('\n') : [draft]).filter((text) => text !== '');
  const values: string[] = [];
  for (const text of drafts) {
    const operand = parseOperand(field, text);
    if ('problem' in operand) return operand;
    values.push(operand.json);
  }
  const [first] = values;
  if (first === undefined) return { problem: 'Enter a value.' };
  if (takesList(operator)) return filterOf(`[${values.join(',')}]`);
  return filterOf(takesText(operator) ? draft : plainText(first));
}
