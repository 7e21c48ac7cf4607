import type { TransactionWrite as StoreWrite } from '../../../data/service/store.ts';
import { selectsValues } from '../documents/selected-fields.ts';
import type {
  MutationResolvers,
  QueryResolvers,
  TransactionWrite,
} from '../resolver-types.generated.ts';
import { linearizable, orUndefined, toExpectation } from './arguments.ts';
import { toEdit } from './document-changes.ts';

export const transactionQueries: Pick<QueryResolvers, 'snapshot'> = {
  snapshot: (call, { keys, hold, ticket }, { store, progress }, info) => {
    const { stepAside } = progress;
    const request = { keys, hold: hold ? keys : [], ticket: orUndefined(ticket), stepAside };
    const omitValues = !selectsValues(info);
    return store.read(linearizable(call), { kind: 'snapshot', ...request, omitValues });
  },
};

export const transactionMutations: Pick<MutationResolvers, 'transact'> = {
  transact: (call, args, { store }, info) => {
    // An explicit null bypasses the default of an argument.
    const checks = (orUndefined(args.checks) ?? []).map(({ keyspace, key, expect }) => ({
      keyspace,
      key,
      expect: toExpectation(expect),
    }));
    const writes = (orUndefined(args.writes) ?? []).map(toWrite);
    const request = {
      checks,
      writes,
      idempotencyKey: orUndefined(args.idempotencyKey),
      ticket: orUndefined(args.ticket),
    };
    const responseSize = selectsValues(info) ? call.responseSize : undefined;
    return store.write({ ...linearizable(call), responseSize }, { kind: 'transact', ...request });
  },
};

function toWrite(write: TransactionWrite): StoreWrite {
  if (write.delete)
    return { kind: 'delete', keyspace: write.delete.keyspace, key: write.delete.key };
  const { keyspace, key, ttlSeconds, keepExpiry } = write.put ?? write.update;
  const target = {
    keyspace,
    key,
    ttlSeconds: orUndefined(ttlSeconds),
    keepExpiry: orUndefined(keepExpiry),
  };
  if (write.update) return { ...target, kind: 'update', changes: write.update.changes.map(toEdit) };
  const { value, overwrite } = write.put;
  return { ...target, kind: 'put', value: value.text, overwrite: orUndefined(overwrite) };
}
