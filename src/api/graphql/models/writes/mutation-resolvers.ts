import type { GraphQLResolveInfo } from 'graphql';
import type { CompiledSchema } from '../../../../data/models/model.ts';
import { rootFields } from '../../../../data/models/names.ts';
import type { Call } from '../../../../data/service/store.ts';
import { startsSession } from '../../consistency-options.ts';
import { withAdditions } from '../../derived/writes.ts';
import type { RequestContext } from '../../request-context.ts';
import { orUndefined } from '../../resolvers/arguments.ts';
import type { RootField } from '../root-field.ts';
import { toPayload, type RecordResult } from './payload.ts';
import { planWrite, type MutationArguments, type TypedMutation } from './planned-write.ts';
import { newRecordId, type GenerateId } from './record-id.ts';
import { isTransaction } from './transaction-directive.ts';
import { transactionResult } from './transaction.ts';
import { withInputNames } from './renamed-input.ts';

const actions = ['create', 'update', 'delete'] as const;

/** Returns the create, update and delete fields of every model. */
export function mutationResolvers({ models }: CompiledSchema): readonly RootField[] {
  const all = models.flatMap((model) =>
    actions.map((action): TypedMutation => ({ name: rootFields(model)[action], model, action })),
  );
  const mutations = new Map(all.map((mutation) => [mutation.name, mutation]));
  return all.map((mutation) => ({
    name: mutation.name,
    kind: mutation.action,
    model: mutation.model.name,
    async run(call, args, context, info) {
      const result = await (isTransaction(info)
        ? transactionResult({ mutations, call, context, info })
        : writeRecord(mutation, args, { call, context, info }));
      return toPayload(mutation.model, result, call);
    },
  }));
}

function writeRecord(
  mutation: TypedMutation,
  given: MutationArguments,
  { call, context, info }: { call: Call; context: RequestContext; info: GraphQLResolveInfo },
): Promise<RecordResult> {
  const args = withAdditions(given, String(info.path.key), context.preferences.quorate?.writes);
  const idempotencyKey = orUndefined(args.idempotencyKey);
  const generateId: GenerateId = (creation) =>
    newRecordId(context, { ...creation, shape: mutation.model.shape, idempotencyKey });
  const write = {
    ...planWrite(mutation, args, generateId),
    idempotencyKey,
    startsSession: startsSession(call, context, info),
  };
  const writing = context.store.write(call, write);
  if (!mutation.model.apiShape) return writing;
  return writing.catch((error: unknown) => {
    throw withInputNames(error, mutation.model, args.input);
  });
}
