import { badInput } from '../../../../base/errors.ts';
import type { Model } from '../../../../data/models/model.ts';
import { memberOf, type Members } from '../../../../data/models/validation/misfit.ts';
import type { RecordWrite } from '../../../../data/service/records/record-write.ts';
import { checkKey } from '../../../../data/metadata/keyspaces/key-checks.ts';
import type { TransactionWrite } from '../../../../data/service/store.ts';
import { orUndefined } from '../../resolvers/arguments.ts';
import { encodeEdits, encodeRecord } from './encode-input.ts';
import { canonicalInput, timeOfKey, unexpectedIdError, type GenerateId } from './record-id.ts';
import { toStoredInput, withInputNames } from './renamed-input.ts';
import { namedRecord } from '../../../../data/service/records/upsert.ts';
import { allFieldsOf, toStoredForm } from '../../../../data/models/stored-forms.ts';
import { apiShapeOf, mapFields } from '../../../../data/models/aliases.ts';
import { memoize } from '../../../../base/runtime/memoize.ts';

/** A generated root field of `Mutation`. */
export interface TypedMutation {
  readonly name: string;
  readonly model: Model;
  readonly action: RecordWrite['action'];
}

export interface MutationArguments {
  readonly id?: string;
  readonly input?: Members;
  readonly expectedId?: string | null;
  readonly context?: string | null;
  readonly ttlSeconds?: number | null;
  readonly idempotencyKey?: string | null;
}

/**
 * Translates a typed mutation to the store's write. It reads nothing, so a retry gives the same write and has the same
 * fingerprint. Throws BAD_USER_INPUT.
 */
export function planWrite(
  mutation: TypedMutation,
  args: MutationArguments,
  generateId: GenerateId,
): TransactionWrite {
  const write = translate(mutation, args, (creation) => {
    try {
      return generateId(creation);
    } catch (error) {
      throw withInputNames(error, mutation.model, args.input);
    }
  });
  const model = withFirstDefaults(mutation.model);
  if (!model || !write.record) return write;
  const first = translate({ ...mutation, model }, args, () => write.key);
  const identity =
    first.kind === 'put'
      ? { value: first.value }
      : first.kind === 'update'
        ? { edits: first.changes }
        : {};
  return { ...write, record: { ...write.record, identity } };
}

/** Returns null if no push has changed a default of the model. */
const withFirstDefaults = memoize((model: Model): Model | null => {
  if (!allFieldsOf(model.shape).some(({ newDefault }) => newDefault)) return null;
  const shape = mapFields(model.shape, (all) => all.map(({ newDefault: _new, ...field }) => field));
  return { ...model, shape };
});

function translate(
  { model, action }: TypedMutation,
  args: MutationArguments,
  generateId: GenerateId,
): TransactionWrite {
  if (action === 'create') return planCreation(model, args, generateId);
  const { name: keyspace, shape } = model;
  const input = toStoredInput(model, args.input ?? {});
  const isDerived = action === 'upsert' && shape.derivedFrom !== undefined;
  const changes = encodeEdits(shape, input);
  const target = {
    keyspace,
    key: isDerived
      ? generateId({
          input: '',
          value: namedRecord(changes),
          expectedId: orUndefined(args.expectedId),
        })
      : checkKey(args.id ?? '', 'id'),
    record: { action, shape },
    context: orUndefined(args.context),
  };
  if (action === 'delete') return { ...target, kind: 'delete' };
  const ttlSeconds = orUndefined(args.ttlSeconds);
  if (model.settings['conflicts'] === 'LAST_WRITE_WINS')
    return { ...target, kind: 'put', value: encodeReplacement(model, input), ttlSeconds };
  return { ...target, kind: 'update', changes, ttlSeconds };
}

function planCreation(
  model: Model,
  args: MutationArguments,
  generateId: GenerateId,
): TransactionWrite {
  const { name: keyspace, shape } = model;
  const { input: given = {} } = args;
  const id = orUndefined(memberOf(given, 'id') as string | null | undefined);
  const value = encodeRecord(shape, toStoredInput(model, given));
  const expectedId = orUndefined(args.expectedId);
  if (expectedId !== undefined && id !== undefined)
    throw unexpectedIdError(expectedId, 'cannot be combined with "input.id". Remove one.');
  const isKeyHashed = !shape.isGenerated && expectedId !== undefined;
  // A client hashes the names that it sends, also if it queued the creation before a rename.
  const hashed =
    shape.isGenerated || isKeyHashed
      ? toStoredForm(apiShapeOf(model), canonicalInput({ ...given, id: undefined }))
      : '';
  const key =
    id === undefined ? generateId({ input: hashed, value, expectedId }) : checkKey(id, 'input.id');
  const keyTimeMs = timeOfKey(orUndefined(args.idempotencyKey));
  const isKeyGenerated = id === undefined && !shape.derivedFrom;
  const record = { action: 'create', shape, isKeyGenerated, isKeyHashed, keyTimeMs } as const;
  return { kind: 'put', keyspace, key, record, value, ttlSeconds: orUndefined(args.ttlSeconds) };
}

/**
 * Without merging or consensus, a partial update would have to write back the fields that it read, and would undo a
 * concurrent change to them.
 */
function encodeReplacement({ name, shape }: Model, input: Members): string {
  const field = shape.fields.find(
    (candidate) => candidate.merge !== undefined || memberOf(input, candidate.name) === undefined,
  );
  if (!field) return encodeRecord(shape, input);
  const problem = field.merge
    ? `cannot change the ${field.merge} "${field.name}". Use`
    : `must give every field; "${field.name}" is missing. To change single fields, use`;
  const message = `Model ${name} uses LAST_WRITE_WINS, so an update replaces the whole record and ${problem} a model with conflicts: MERGE.`;
  throw badInput(message, field.name);
}
