import { operatorsOf } from '../../../../src/api/graphql/models/queries/fields.ts';
import { namedTypeOf } from '../../../../src/data/models/field-types.ts';
import type { Field, RecordShape } from '../../../../src/data/models/model.ts';
import { nameBeside } from '../../../../src/data/models/names.ts';
import { parseScalar } from '../../data/conditions.ts';
import { editorOfType, parseDraft, type Editor } from '../../data/drafts.ts';
import { operators, type Operator } from './grid-query.ts';
import { currentName } from '../../../../src/data/models/current-names.ts';

/** A field of a model, or of a type that is embedded in it, as filters and the sort order see it. */
export interface ModelField {
  /** The field's name in the URL. It is spelled like an index field: `/due`, `/address/city` or `/tags/*`. */
  readonly path: string;
  /** The API's names that lead to the field, from the record. */
  readonly names: readonly string[];
  readonly field: Field;
  /** The operators that take a value. Any field can also be tested for a missing value. */
  readonly operators: readonly Operator[];
  /** The name of the API's test for a missing value. An embedded type can have its own field `isNull`. */
  readonly isNullName: string;
  readonly isList: boolean;
  readonly isSortable: boolean;
  readonly canIgnoreCase: boolean;
  /** The input for one operand. */
  readonly editor: Editor;
}

/** The API's names for the operators of the URL. */
export const apiOperators = {
  eq: 'eq',
  ne: 'ne',
  in: 'in',
  notIn: 'notIn',
  contains: 'contains',
  matches: 'matches',
  starts: 'startsWith',
  gt: 'gt',
  from: 'gte',
  to: 'lt',
  lte: 'lte',
} as const satisfies Record<Operator, string>;

/** An embedded type can contain itself. */
const maxDepth = 3;

const idField: Field = { name: 'id', type: { kind: 'scalar', name: 'ID' }, isRequired: true };

export function modelFields(shape: RecordShape): readonly ModelField[] {
  const visit = (field: Field, parent?: ModelField): readonly ModelField[] => {
    const { type } = field;
    const names = [...(parent?.names ?? []), currentName(field)];
    const members = type.kind === 'object' ? (shape.objects[type.name] ?? []) : [];
    const allowed = operatorsOf(type);
    const isList = allowed.includes('has');
    const own: ModelField = {
      path: `${parent?.path ?? ''}/${field.name}${isList ? '/*' : ''}`,
      names,
      field,
      operators: isList
        ? ['eq', 'ne']
        : operators.filter((operator) => allowed.includes(apiOperators[operator])),
      isNullName: nameBeside(members, 'isNull'),
      isList,
      isSortable: allowed.includes('eq'),
      canIgnoreCase: allowed.includes('ignoreCase'),
      editor: editorOfType(namedTypeOf(type), shape),
    };
    const nested = names.length < maxDepth ? members : [];
    return [own, ...nested.flatMap((member) => visit(member, own))];
  };
  return [...shape.fields, idField].flatMap((field) => visit(field));
}

export type Operand = { readonly json: string } | { readonly problem: string };

/** Checks a value that was typed for a field, and returns its JSON text. A number keeps its digits. */
export function parseOperand({ field, editor }: ModelField, draft: string): Operand {
  // A blank draft stands for the empty string here, which only a URL can hold.
  const parsed =
    editor.kind === 'text' ? { json: JSON.stringify(draft) } : parseDraft(editor, draft);
  if ('problem' in parsed) return parsed;
  const { json } = parsed;
  if (json === undefined) return { problem: 'Enter a value.' };
  if (namedTypeOf(field.type).name === 'Int' && (Number(json) | 0) !== Number(json))
    return { problem: 'Enter a whole number from -2147483648 to 2147483647.' };
  return { json };
}

/** Returns the text inside a quoted string, and any other text as it is. */
export function unquote(text: string): string {
  const scalar = parseScalar(text);
  return 'json' in scalar && scalar.type === 'string' ? (JSON.parse(scalar.json) as string) : text;
}
