import { toCurrentForm } from '../../../../src/data/models/stored-forms.ts';
import { memberTexts } from '../../../../src/base/json/source.ts';
import { differenceOf, isCountable } from '../../../../src/replication/merging/decimal.ts';
import { elementsOf, objectText } from '../../../../src/base/json/tree.ts';
import type { Field, RecordShape } from '../../../../src/data/models/model.ts';
import { besideRecord, rootFields, typesOf } from '../../../../src/data/models/names.ts';
import { RequestError } from '../../api/client.ts';
import { TypedDocumentString, type StateFragment } from '../../api/operations.generated.ts';
import type { RecordMutation } from '../../data/key-writer.ts';
import { versionsOf } from '../../data/versions.ts';
import { valueAt } from '../rows.ts';
import type { Source } from '../source.ts';
import { applyChanges, type Changes } from './changes.ts';
import { currentName, objectWithCurrentNames } from '../../../../src/data/models/current-names.ts';

type Model = NonNullable<Source['model']>;

export interface RecordEdit {
  /** Empty lets the gateway generate the ID of a new record. */
  readonly key: string;
  /** Undefined creates the record. */
  readonly base: StateFragment | undefined;
  /** Null deletes the record. */
  readonly changes: Changes | null;
}

/**
 * Builds a call to a model's generated mutation, so that defaults, IDs, unique indexes and rules apply as they do for an
 * application. A LAST_WRITE_WINS model takes no context, and its update must give every field.
 */
export function recordMutation(model: Model, isLww: boolean, edit: RecordEdit): RecordMutation {
  const { key, base, changes } = edit;
  const [fields, types] = [rootFields(model), typesOf(model)];
  const named = (input: string) => objectWithCurrentNames(model.shape, model.shape.fields, input);
  if (!base) {
    const id = key === '' ? [] : [['/id', JSON.stringify(key)] as const];
    const input = applyChanges('{}', new Map([...id, ...(changes ?? [])]));
    return mutation(fields.create, [['input', `${types.createInput}!`, named(input)]]);
  }
  const target: readonly Argument[] = [
    ['id', 'ID!', key],
    ...(isLww ? [] : [['context', 'CausalContext', base.context] as const]),
  ];
  if (!changes) return mutation(fields.delete, target);
  const [stored = '{}'] = versionsOf(base);
  const input = isLww ? replacement(model, stored, changes) : update(model, stored, changes);
  return mutation(fields.update, [...target, ['input', `${types.updateInput}!`, named(input)]]);
}

export type BatchModel = Required<Model>;

interface BatchPayload {
  readonly results: readonly {
    readonly error: Readonly<Record<'code' | 'message' | 'outcome', string>> | null;
  }[];
}

/** Builds a call to `updateXs`, or to `deleteXs` if `input` is null. `input` has the stored names of its fields. */
export function batchMutation(model: BatchModel, ids: readonly string[], input: string | null) {
  const { shape, writeNames } = model;
  const selection = `results { error: ${besideRecord(model, 'error')} { code message outcome } }`;
  const target: Argument = ['ids', '[ID!]', ids];
  if (input === null) return mutation<BatchPayload>(writeNames.deleteMany, [target], selection);
  const named = objectWithCurrentNames(shape, shape.fields, input);
  return mutation<BatchPayload>(
    writeNames.updateMany,
    [target, ['input', `${typesOf(model).updateInput}!`, named]],
    selection,
  );
}

type Argument = readonly [name: string, type: string, value: unknown];

/** The suffix sends the input as raw JSON text; see `serializeRequest`. */
const variableOf = (name: string): string => (name === 'input' ? 'inputJson' : name);

function mutation<Payload>(
  field: string,
  args: readonly Argument[],
  selection = 'id',
): RecordMutation<Payload> {
  const all = [...args, ['consistency', 'ConsistencyLevel'], ['idempotencyKey', 'String']];
  const declared = all.map(([name, type]) => `$${variableOf(name)}: ${type}`).join(', ');
  const passed = all.map(([name]) => `${name}: $${variableOf(name)}`).join(', ');
  return {
    document: new TypedDocumentString(
      `mutation WriteRecord(${declared}) { record: ${field}(${passed}) { ${selection} } }`,
    ),
    variables: Object.fromEntries(args.map(([name, , value]) => [variableOf(name), value])),
  };
}

function update({ shape }: Model, stored: string, changes: Changes): string {
  const members = shape.fields
    .filter(({ name }) => changes.has(`/${name}`))
    .map((field) => {
      const [before, after = 'null'] = [
        readField(shape, field, stored),
        changes.get(`/${field.name}`),
      ];
      return [field.name, field.merge ? relativeInput(field, before, after) : after] as const;
    });
  return objectText(members);
}

/** Returns a field as the typed API reads it. */
function readField(
  shape: RecordShape,
  { name, type, isRequired, defaultValue }: Field,
  stored: string,
): string {
  const json = valueAt(stored, `/${name}`);
  return toCurrentForm(
    shape,
    (json === 'null' && isRequired ? undefined : json) ?? defaultValue ?? 'null',
    type,
  );
}

/** A counter or a set cannot be assigned. The write's context ensures that the difference is still the right one. */
function relativeInput(field: Field, before: string, after: string): string {
  const { merge } = field;
  const fits = (json: string) => (merge === 'counter' ? isCountable(json) : json.startsWith('['));
  if (!fits(before) || !fits(after)) {
    const expected = merge === 'counter' ? 'a number' : 'a list';
    const message = `The stored value and the new one must both be ${expected}. Edit the record on the Keys page.`;
    throw new RequestError('BAD_USER_INPUT', message, { field: currentName(field) });
  }
  if (merge === 'counter') return `{"increment":${differenceOf(after, before)}}`;
  const [old, next] = [elementsOf(before), elementsOf(after)];
  const missingFrom = (items: readonly string[], others: readonly string[]): string =>
    items.filter((item) => !others.includes(item)).join(',');
  return `{"add":[${missingFrom(next, old)}],"remove":[${missingFrom(old, next)}]}`;
}

function replacement({ name, shape }: Model, stored: string, changes: Changes): string {
  const undeclared = [...memberTexts(stored).keys()].find(
    (member) => !shape.fields.some((field) => field.name === member),
  );
  if (undeclared !== undefined) {
    const message = `Saving would drop the field ${JSON.stringify(undeclared)}, which is not in model ${name}. Remove it on the Keys page, or add it to the schema.`;
    throw new RequestError('BAD_USER_INPUT', message);
  }
  const changed = applyChanges(stored, changes);
  return objectText(shape.fields.map((field) => [field.name, readField(shape, field, changed)]));
}
