import { creationDefault, toCurrentLeaf } from '../../../src/data/models/stored-forms.ts';
import { exactScalarOf, exactScalars } from '../../../src/data/models/exact-scalars.ts';
import { printFieldType } from '../../../src/data/models/field-types.ts';
import type {
  ExactScalarName,
  Field,
  FieldType,
  RecordShape,
} from '../../../src/data/models/model.ts';
import { parseScalar } from './conditions.ts';
import { escapeInvisible, invisibleChars } from '../ui/invisible-chars.ts';
import { isSameJson } from './versions.ts';

/** The way in which a field is typed. `any` reads JSON if the text looks like it, and otherwise a string. */
export type Editor =
  | { readonly kind: 'any' | 'json' | 'text' | 'number' | 'date' }
  | { readonly kind: 'exact'; readonly scalar: ExactScalarName }
  | { readonly kind: 'choice'; readonly options: readonly string[]; readonly isEnum: boolean }
  | { readonly kind: 'lines'; readonly item: Editor };

/** The JSON text that a draft stands for. It is undefined for a blank draft. */
export type Parsed = { readonly json: string | undefined } | { readonly problem: string };

const scalarEditors: Readonly<Record<string, Editor>> = {
  ID: { kind: 'text' },
  String: { kind: 'text' },
  Int: { kind: 'number' },
  Float: { kind: 'number' },
  DateTime: { kind: 'date' },
  Boolean: { kind: 'choice', options: ['true', 'false'], isEnum: false },
};

export function editorOfType(type: FieldType, shape: RecordShape): Editor {
  if (type.kind === 'enum')
    return {
      kind: 'choice',
      options: (shape.enums[type.name] ?? []).map((name) => String(toCurrentLeaf(type, name))),
      isEnum: true,
    };
  if (type.kind === 'scalar') {
    const scalar = exactScalarOf(type);
    return scalar ? { kind: 'exact', scalar } : (scalarEditors[type.name] ?? { kind: 'json' });
  }
  if (type.kind === 'object') return { kind: 'json' };
  const item = editorOfType(type.item, shape);
  return item.kind === 'json' || item.kind === 'lines' ? { kind: 'json' } : { kind: 'lines', item };
}

/** Falls back to JSON for a stored value that the field's own editor would alter, such as a list with a null in it. */
export function editorOf(
  field: Field | undefined,
  shape: RecordShape | undefined,
  json: string | undefined,
): Editor {
  if (!field || !shape) return { kind: 'any' };
  const editor = editorOfType(field.type, shape);
  if (json === undefined || ['null', '""', '[]'].includes(json)) return editor;
  const draft = toDraft(editor, json);
  const parsed = parseDraft(editor, draft);
  const isKept = 'json' in parsed && isSameJson(parsed.json, json);
  // A text area turns a carriage return into a line feed.
  return isKept && !draft.includes('\r') ? editor : { kind: 'json' };
}

/** Returns a string without quotes if that cannot be mistaken for another value, and otherwise the JSON text. */
export function plainText(json: string): string {
  if (!json.startsWith('"')) return json;
  const text = JSON.parse(json) as string;
  const scalar = parseScalar(text);
  const isPlain = 'json' in scalar && scalar.json === JSON.stringify(text);
  const isVisible = text !== '' && text === text.trim() && !invisibleChars.test(text);
  return isPlain && isVisible && text.isWellFormed() ? text : escapeInvisible(json);
}

export function isTimeEditor(editor: Editor): boolean {
  return editor.kind === 'date' || (editor.kind === 'exact' && editor.scalar === 'Date');
}

export function toDraft(editor: Editor, json: string | undefined): string {
  if (json === undefined) return '';
  if (editor.kind === 'any') return plainText(json);
  if (json === 'null') return '';
  if (editor.kind === 'json' || editor.kind === 'number') return escapeInvisible(json);
  const value: unknown = JSON.parse(json);
  if (editor.kind === 'lines' && Array.isArray(value))
    return value.map((item) => toDraft(editor.item, JSON.stringify(item))).join('\n');
  if (typeof value !== 'string') return json;
  return editor.kind === 'date' ? value.replace(/(?:(?::00)?\.000)?Z$/, '') : value;
}

export function parseDraft(editor: Editor, draft: string): Parsed {
  const text = editor.kind === 'text' || editor.kind === 'lines' ? draft : draft.trim();
  if (text === '') return { json: undefined };
  switch (editor.kind) {
    case 'any':
      return /^[[{"]/.test(text) ? parseJson(text) : parseScalar(text);
    case 'json':
      return parseJson(text);
    case 'text':
      return { json: JSON.stringify(text) };
    case 'number':
      return parseNumber(text);
    case 'date':
      return parseDate(text);
    case 'exact':
      return parseExact(editor.scalar, text);
    case 'choice':
      if (!editor.options.includes(text))
        return { problem: `Enter one of ${editor.options.join(', ')}.` };
      return { json: editor.isEnum ? JSON.stringify(text) : text };
    case 'lines':
      return parseLines(editor.item, text);
  }
}

function parseJson(text: string): Parsed {
  try {
    JSON.parse(text);
    return { json: text };
  } catch (error) {
    return { problem: `Invalid JSON: ${error instanceof Error ? error.message : String(error)}` };
  }
}

function parseNumber(text: string): Parsed {
  const scalar = parseScalar(text);
  if ('type' in scalar && scalar.type === 'number' && Number.isFinite(Number(text))) return scalar;
  return { problem: 'Enter a number, such as 42 or -0.5.' };
}

function parseExact(scalar: ExactScalarName, text: string): Parsed {
  const { parse, expected } = exactScalars[scalar];
  const stored = parse(text);
  return stored ? { json: JSON.stringify(stored) } : { problem: `Enter ${expected}.` };
}

function parseDate(text: string): Parsed {
  const time = new Date(`${text.replace(/Z$/, '')}Z`);
  // `Date` rolls February 30 over into March.
  if (Number.isNaN(time.getTime()) || !time.toISOString().startsWith(text.replace(/Z$/, '')))
    return { problem: 'Enter a time in UTC, such as 2026-01-31T12:00.' };
  return { json: JSON.stringify(time) };
}

function parseLines(item: Editor, text: string): Parsed {
  const items: string[] = [];
  for (const [index, line] of text.split('\n').entries()) {
    const parsed = parseDraft(item, line);
    if ('problem' in parsed) return { problem: `Line ${index + 1}: ${parsed.problem}` };
    if (parsed.json !== undefined) items.push(parsed.json);
  }
  return { json: `[${items.join(',')}]` };
}

/**
 * Reads the draft of a column. A blank one removes an untyped field and clears an optional one. In a new record it
 * leaves the field out, so that its default applies.
 */
export function parseField(
  { field, editor, isNew }: { field: Field | undefined; editor: Editor; isNew: boolean },
  draft: string,
): Parsed {
  const parsed = parseDraft(editor, draft);
  if (!field || 'problem' in parsed || parsed.json !== undefined) return parsed;
  if (isNew && (creationDefault(field) !== undefined || !field.isRequired)) return parsed;
  if (!field.isRequired) return { json: 'null' };
  return field.type.kind === 'list' ? { json: '[]' } : { problem: 'This field is required.' };
}

/** Says how an untyped draft will be stored, because `5` and `"5"` are different values. */
export function describeJson(json: string | undefined): string {
  if (json === undefined) return 'Blank leaves the field out. Enter "" for an empty string.';
  if (json === 'null') return 'Stored as null.';
  const types: Readonly<Record<string, string>> = {
    '"': 'a string',
    '{': 'an object',
    '[': 'a list',
    t: 'a boolean',
    f: 'a boolean',
  };
  return `Stored as ${types[json.charAt(0)] ?? 'a number'}.`;
}

/** Says how to fill in a typed field. */
export function describeField(field: Field, editor: Editor, shape: RecordShape): string {
  const { type, merge } = field;
  if (editor.kind === 'date') return 'In UTC.';
  if (editor.kind === 'lines') {
    const { item } = editor;
    const options = item.kind === 'choice' ? `: ${item.options.join(', ')}` : '';
    return `One ${merge === 'set' ? 'distinct ' : ''}item per line${options}.`;
  }
  if (editor.kind !== 'json') return '';
  const inner = type.kind === 'list' ? type.item : type;
  const members = inner.kind === 'object' ? shape.objects[inner.name] : undefined;
  const names = members?.map((member) => `${member.name}: ${printFieldType(member)}`).join(', ');
  return names === undefined ? 'JSON.' : `JSON with the members ${names}.`;
}
