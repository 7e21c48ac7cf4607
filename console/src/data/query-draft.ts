import {
  equalInput,
  findProblems,
  fitToFields,
  withoutTrailingBlanks,
  type Conditions,
} from './conditions.ts';
import { parseDraft, plainText, type Editor } from './drafts.ts';

export interface QueryField {
  readonly label: string;
  /** The input for a field of a model. An untyped field takes any scalar. */
  readonly editor?: Editor | undefined;
  /** Set on the first field if the query must have a condition. */
  readonly isRequired?: boolean;
}

/** Converts the inputs of typed fields to the text that `parseScalar` reads, and checks all inputs. */
export function readDraft(draft: Conditions, fields: readonly QueryField[]) {
  const { equal, from, to, prefix } = fitToFields(draft, fields);
  const invalid = new Map<string, string>();
  const read = (input: string, text: string, position = equal.length): string => {
    const editor = fields[position]?.editor;
    if (!editor) return text;
    const parsed = parseDraft(editor, text);
    if ('json' in parsed) return parsed.json === undefined ? '' : plainText(parsed.json);
    invalid.set(input, parsed.problem);
    return text;
  };
  const conditions = {
    equal: withoutTrailingBlanks(equal.map((text, at) => read(equalInput(at), text, at))),
    from: read('from', from),
    to: read('to', to),
    prefix,
  };
  const isBlank = Object.values(conditions).every(({ length }) => length === 0);
  if (isBlank && fields[0]?.isRequired) invalid.set(equalInput(0), 'Enter a value.');
  const labels = fields.map(({ label }) => label);
  return { conditions, problems: new Map([...findProblems(conditions, labels), ...invalid]) };
}
