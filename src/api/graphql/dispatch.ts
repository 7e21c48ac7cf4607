import { getOperationAST, Kind, type ExecutionArgs, type ExecutionResult } from 'graphql';
import { badInput } from '../../base/errors.ts';
import { selectedFields } from './documents/selected-fields.ts';
import { fragmentsOf } from './execution/compiled-document.ts';
import { subscribeMetered } from './execution/run-metered.ts';
import type { Executor, Operation as BaseOperation, Runner } from './execution/runner.ts';
import { withInputErrors } from './models/writes/input-errors.ts';
import type { SchemaSelector, Selection } from './tenant-schemas/schema-selector.ts';
import { subscribeToModels } from './tenant-schemas/typed-subscription.ts';

export interface Operation extends BaseOperation {
  /** The tenant's schema, if the document needs it. */
  readonly models?: Selection;
}

type Started = ExecutionResult | AsyncIterator<ExecutionResult>;

const subscribeToBase: Executor = (args) =>
  subscribeMetered(args, (rootValue, execute) => execute({ ...args, rootValue }));

/** Runs each operation against its schema: the base schema or the tenant's. */
export function createDispatch(baseRunner: Runner, selector: SchemaSelector) {
  const subscriberFor = (models: Selection): Executor =>
    models?.pushed.version ? (args) => subscribeToModels(args, models, selector) : subscribeToBase;

  async function startOnce(operation: Operation): Promise<Started> {
    const { models, host } = operation;
    const args = (models?.runner ?? baseRunner).argumentsOf(adapted(operation));
    checkSelectsField(args);
    return (host?.executor ?? subscriberFor(models))(args) as Promise<Started>;
  }

  /** Variables can name an input field or enum value that another gateway has just pushed. Nothing has run by then. */
  async function retryIfStale<T extends Started>(
    operation: Operation,
    result: T,
    attempt: (retried: Operation) => T | Promise<T>,
  ): Promise<T> {
    const { models, document, host } = operation;
    const newer = models && hasInvalidVariables(result) && (await selector.newerThan(models));
    if (!newer || newer.validate(document).length > 0) return result;
    const newHost = host && { ...host, args: { ...host.args, schema: newer.schema } };
    return attempt({ ...operation, models: newer, host: newHost });
  }

  const runOnce = (operation: Operation) =>
    (operation.models?.runner ?? baseRunner).run(adapted(operation));

  return {
    subscriberFor,
    start: async (operation: Operation): Promise<Started> =>
      retryIfStale(operation, await startOnce(operation), startOnce),
    run: (operation: Operation): ExecutionResult | Promise<ExecutionResult> => {
      const running = runOnce(operation);
      if (!operation.models) return running;
      const check = (result: ExecutionResult) =>
        result.data === undefined
          ? retryIfStale(operation, result, runOnce).then((last) => explained(last, operation))
          : result;
      return running instanceof Promise ? running.then(check) : check(running);
    },
  };
}

function adapted(given: Operation): Operation {
  const operation = given.models?.adapt(given) ?? given;
  const { host, document } = operation;
  if (!host || document === given.document) return operation;
  return { ...operation, host: { ...host, args: { ...host.args, document } } };
}

function explained(result: ExecutionResult, operation: Operation): ExecutionResult {
  if (!result.errors || !hasInvalidVariables(result)) return result;
  return { ...result, errors: withInputErrors(result.errors, operation, operation.models?.served) };
}

function hasInvalidVariables(result: Started): boolean {
  return 'errors' in result && result.errors[0]?.nodes?.[0]?.kind === Kind.VARIABLE_DEFINITION;
}

/**
 * Throws BAD_USER_INPUT if `@skip` and `@include` leave no root field, which graphql-js does not handle. Validation has
 * already rejected variables in these directives.
 */
function checkSelectsField({ document, operationName }: ExecutionArgs): void {
  const operation = getOperationAST(document, operationName);
  const [first] = operation
    ? selectedFields(operation.selectionSet, { fragments: fragmentsOf(document), variables: {} })
    : [];
  if (first) return;
  throw badInput(
    'Subscription must select a field, but @skip or @include excludes all of them.',
    'query',
  );
}
