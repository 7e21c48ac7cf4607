import { badInput } from '../../../../base/errors.ts';
import type { Model } from '../../../../data/models/model.ts';
import { typeNameOf } from '../../../../data/models/names.ts';
import { checkCount } from '../../../../data/service/request/validation.ts';
import { authorizeKeyspace } from '../../../../security/tenancy/keyspace-patterns.ts';
import type { RootField } from '../root-field.ts';
import type { Arguments } from './index-conditions.ts';
import { loadRecords, type RelatedRead } from './relations.ts';

/** Returns Federation's `_entities`, which takes one `getMany` for each model. An error affects only its own item. */
export function entitiesField(models: readonly Model[]): RootField {
  const byType = new Map(models.map((model) => [typeNameOf(model), model]));
  const load = async (representation: unknown, read: RelatedRead) => {
    const { __typename: type, id } = (representation ?? {}) as Arguments;
    const model = typeof type === 'string' ? byType.get(type) : undefined;
    if (!model || (typeof id !== 'string' && !Number.isSafeInteger(id)))
      throw badInput(
        'A representation needs the name of a model in "__typename" and an ID in "id", such as { "__typename": "Task", "id": "t1" }.',
        'representations',
      );
    authorizeKeyspace(read.context.principal, model.name);
    const [record] = await loadRecords(model, [String(id)], read);
    // A keyspace has several types while its model has an alias.
    return record && !(record instanceof Error) ? { ...record, __typename: type } : record;
  };
  return {
    name: '_entities',
    kind: 'entities',
    run(call, args, context) {
      const representations = args['representations'] as readonly unknown[];
      checkCount(representations.length, 'representations');
      const read = { context, call, isRelated: false, recordsSession: true };
      return Promise.all(
        representations.map((one) => load(one, read).catch((error: unknown) => error)),
      );
    },
  };
}
