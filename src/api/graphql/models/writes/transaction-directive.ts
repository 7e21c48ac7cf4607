import { getDirectiveValues, type GraphQLResolveInfo } from 'graphql';
import { StoreError } from '../../../../base/errors.ts';

const name = 'transaction';

export function isTransaction({ operation }: GraphQLResolveInfo): boolean {
  return operation.directives?.some((directive) => directive.name.value === name) === true;
}

export function transactionIdempotencyKey(info: GraphQLResolveInfo): string | undefined {
  const directive = info.schema.getDirective(name);
  const values = directive && getDirectiveValues(directive, info.operation, info.variableValues);
  return (values?.['idempotencyKey'] as string | null | undefined) ?? undefined;
}

/** Stops a built-in or custom root field from writing on its own before the typed fields have been collected. */
export function checkOutsideTransaction(info: GraphQLResolveInfo): void {
  if (isTransaction(info)) throw untypedFieldError(info.fieldName, String(info.path.key));
}

export function untypedFieldError(field: string, alias: string): StoreError {
  const message = `Field "${field}" cannot be part of a @transaction, which takes only the create, update and delete fields of models. Nothing was written. Send it in another operation, or use "transact" for all of the writes.`;
  return new StoreError('BAD_USER_INPUT', message, { field, failedField: alias });
}
