import {
  GraphQLError,
  locatedError,
  OperationTypeNode,
  type ExecutionResult,
  type GraphQLResolveInfo,
} from 'graphql';
import { Batches, isPure } from './batches.ts';
import { coerceArguments } from './compiled-arguments.ts';
import type { CompiledOperation } from './compiled-document.ts';
import { coerceVariables } from './compiled-variables.ts';
import { PlainResult } from './plain-result.ts';
import type { FieldPlan, ObjectPlan, Printer, ValuePlan } from './plan.ts';
import { errorChars, itemChars } from './printer.ts';
import type { ResponseMeter } from '../../../security/quotas/gateway-budget.ts';
import { RawJson } from '../../../base/json/raw.ts';
import { abandonedError } from '../../../data/service/request/request-plan.ts';
import type { RequestContext } from '../request-context.ts';

interface Path {
  readonly prev: Path | undefined;
  readonly key: string | number;
  readonly typename: string | undefined;
}

interface Execution {
  readonly compiled: CompiledOperation;
  readonly context: RequestContext;
  readonly variables: Record<string, unknown>;
  readonly errors: GraphQLError[];
  readonly isAbandoned: (() => boolean) | undefined;
  /** Created for the first value that has batched fields. */
  batches: Batches | undefined;
  /** Counts characters of the response. Once it has thrown `refusal`, it always does. */
  readonly count: (length: number) => void;
  refusal: Error | undefined;
}

type Data = Record<string, unknown>;

/**
 * Executes a compiled operation, with the same data and errors as graphql-js `execute`. A query returns synchronously
 * if none of its resolvers returns a promise.
 *
 * Source: GraphQL specification (October 2021), sections 6.1 to 6.4.
 */
export function runCompiled(
  compiled: CompiledOperation,
  request: {
    readonly context: RequestContext;
    readonly variables: Readonly<Record<string, unknown>>;
    /** Once it returns true, values that arrive are not completed. */
    readonly isAbandoned?: (() => boolean) | undefined;
    readonly output?: ResponseMeter | undefined;
  },
): ExecutionResult | Promise<ExecutionResult> {
  const { operation, root } = compiled;
  const coercion = coerceVariables(compiled, request.variables);
  if ('errors' in coercion) return coercion;
  const execution: Execution = {
    compiled,
    context: request.context,
    variables: coercion.coerced,
    errors: [],
    isAbandoned: request.isAbandoned,
    batches: undefined,
    refusal: undefined,
    count(length) {
      if (execution.refusal) throw execution.refusal;
      try {
        request.output?.addOutput(length);
      } catch (error) {
        throw (execution.refusal = error as Error);
      }
    },
  };
  const isSerial = operation.operation === OperationTypeNode.MUTATION;
  try {
    const data = isSerial
      ? executeSerially(root, execution)
      : executeFields(root, { source: undefined, path: undefined, execution });
    if (!isPromise(data)) return buildResult(execution, data);
    return data.then(
      (settled) => buildResult(execution, settled),
      (error: unknown) => buildErrorResult(execution, error),
    );
  } catch (error) {
    return buildErrorResult(execution, error);
  }
}

function buildResult({ errors, compiled }: Execution, data: Data | null): ExecutionResult {
  if (errors.length > 0) return { errors, data };
  return data ? new PlainResult(compiled.root, data) : { data };
}

function buildErrorResult(execution: Execution, error: unknown): ExecutionResult {
  execution.errors.push(error as GraphQLError);
  return buildResult(execution, null);
}

interface ParentScope {
  readonly source: unknown;
  readonly path: Path | undefined;
  readonly execution: Execution;
}

async function executeSerially(plan: ObjectPlan, execution: Execution): Promise<Data> {
  const data: Data = {};
  for (const field of plan.fields)
    data[field.key] = await executeField(field, { source: undefined, path: undefined, execution });
  return data;
}

/** Executes fields concurrently. The result keeps the document's field order. */
function executeFields(plan: ObjectPlan, scope: ParentScope): Data | Promise<Data> {
  const data: Data = {};
  let pending: Promise<void>[] | undefined;
  try {
    for (const field of plan.fields) {
      const { key } = field;
      const value = executeField(field, scope);
      data[key] = value;
      if (isPromise(value))
        (pending ??= []).push(value.then((settled) => void (data[key] = settled)));
    }
  } catch (error) {
    if (!pending) throw error;
    // Wait for pending fields before propagating the error.
    return Promise.allSettled(pending).then(() => {
      throw error;
    });
  }
  if (!pending) return data;
  const [only] = pending;
  return only && pending.length === 1
    ? only.then(() => data)
    : Promise.all(pending).then(() => data);
}

/** Resolves and completes a field. An error makes a nullable field null, and otherwise propagates. */
function executeField(field: FieldPlan, scope: ParentScope): unknown {
  const path = { prev: scope.path, key: field.key, typename: field.parent.name };
  try {
    const fieldScope = { field, path, execution: scope.execution };
    // A root field is never refused, because its mutation must be reported as having run.
    if (scope.path) scope.execution.count(field.label.length + itemChars);
    const loaded = field.resolveAll && scope.execution.batches?.get(field, scope.source);
    if (loaded !== undefined) return completeField(loaded, fieldScope);
    let resolvedValue = resolveField(field, path, scope);
    if (field.hasBatches && !isPure(field)) resolvedValue = withBatches(resolvedValue, fieldScope);
    if (!isPromise(resolvedValue)) return completeField(resolvedValue, fieldScope);
    return resolvedValue.then(
      (settled) =>
        completeField(scope.execution.isAbandoned?.() ? abandonedError() : settled, fieldScope),
      (error: unknown) => handleFieldError(field.value, error, fieldScope),
    );
  } catch (error) {
    return handleFieldError(field.value, error, { field, path, execution: scope.execution });
  }
}

/** Resolves to the field's value once the batched fields below it are loaded. */
async function withBatches(resolving: unknown, { field, path, execution }: FieldScope) {
  const value: unknown = await resolving;
  execution.batches ??= new Batches((batchedField, parents) => {
    if (!batchedField.resolveAll) throw new Error('the field has no batch resolver');
    const info = buildResolveInfo(batchedField, path, execution);
    const args = argumentsOf(batchedField, execution);
    return batchedField.resolveAll(parents, args, execution.context, info);
  });
  await execution.batches.loadBelow(field, [value]);
  return value;
}

/** Returns a promise only if a nested field is asynchronous. */
function completeField(resolvedValue: unknown, fieldScope: FieldScope): unknown {
  const { value: plan } = fieldScope.field;
  try {
    const value = completeValue(plan, resolvedValue, fieldScope);
    if (!isPromise(value)) return value;
    return value.then(undefined, (error: unknown) => handleFieldError(plan, error, fieldScope));
  } catch (error) {
    return handleFieldError(plan, error, fieldScope);
  }
}

function resolveField(field: FieldPlan, path: Path, { source, execution }: ParentScope): unknown {
  if (field.value.kind === 'typeName') return field.value.name;
  const { resolve, read } = field;
  if (read) return read(source);
  if (!resolve) {
    const property = (source as Data | null | undefined)?.[field.field.name];
    if (typeof property !== 'function') return property;
    const call = property as (...args: unknown[]) => unknown;
    return call.call(
      source,
      argumentsOf(field, execution),
      execution.context,
      buildResolveInfo(field, path, execution),
    );
  }
  return resolve(
    source,
    argumentsOf(field, execution),
    execution.context,
    buildResolveInfo(field, path, execution),
  );
}

function argumentsOf(field: FieldPlan, { variables }: Execution): Record<string, unknown> {
  const [node] = field.nodes;
  if (!node) throw new Error('field plan has no AST node');
  return coerceArguments({ field: field.field, node, plan: field.args }, variables);
}

function buildResolveInfo(
  field: FieldPlan,
  path: Path,
  { compiled, variables }: Execution,
): GraphQLResolveInfo {
  return {
    fieldName: field.field.name,
    fieldNodes: field.nodes,
    returnType: field.field.type,
    parentType: field.parent,
    path,
    schema: compiled.schema,
    fragments: compiled.fragments,
    rootValue: undefined,
    operation: compiled.operation,
    variableValues: variables,
  };
}

interface FieldScope {
  readonly field: FieldPlan;
  readonly path: Path;
  readonly execution: Execution;
}

/** Records the error and returns null, or rethrows it if the position is non-null. */
function handleFieldError(
  plan: ValuePlan,
  raw: unknown,
  { field, path, execution }: FieldScope,
): null {
  const error = locatedError(raw, field.nodes, pathToArray(path));
  // A refusal ends its root field, instead of being repeated for each remaining value.
  if (plan.kind === 'nonNull' || (execution.refusal && path.prev)) throw error;
  try {
    if (path.prev) execution.count(errorChars + (error.path?.join().length ?? 0));
  } catch (refusal) {
    throw locatedError(refusal, field.nodes, error.path);
  }
  execution.errors.push(error);
  return null;
}

function pathToArray(path: Path): (string | number)[] {
  const names: (string | number)[] = [];
  for (let node: Path | undefined = path; node; node = node.prev) names.push(node.key);
  return names.reverse();
}

/** Implements `CompleteValue` from the GraphQL specification. */
function completeValue(plan: ValuePlan, value: unknown, fieldScope: FieldScope): unknown {
  if (value instanceof Error) throw value;
  if (plan.kind === 'nonNull') {
    const completed = completeValue(plan.of, value, fieldScope);
    if (isPromise(completed))
      return completed.then((settled) => requireNonNull(settled, fieldScope));
    return requireNonNull(completed, fieldScope);
  }
  if (value === null || value === undefined) return null;
  switch (plan.kind) {
    case 'typeName':
      return value;
    case 'leaf': {
      const serialized: unknown = plan.type.serialize(value);
      countLeaf(serialized, fieldScope);
      if (serialized !== null && serialized !== undefined) return serialized;
      throw new Error(`Expected ${plan.type.name}.serialize to return a non-null value.`);
    }
    case 'object':
      return (
        tryPrint(plan.print, value, fieldScope.execution) ??
        executeFields(plan.plan, {
          source: value,
          path: fieldScope.path,
          execution: fieldScope.execution,
        })
      );
    case 'list':
      return completeList(plan.of, value, fieldScope);
  }
}

function countLeaf(value: unknown, { path, execution }: FieldScope): void {
  const text = value instanceof RawJson ? value.text : value;
  if (typeof text === 'string' && path.prev) execution.count(text.length);
}

/** Returns undefined if there is no printer or it throws; the object is then executed field by field. */
function tryPrint(
  print: Printer | undefined,
  value: unknown,
  execution: Execution,
): RawJson | undefined {
  try {
    return print && new RawJson(print(value, execution));
  } catch {
    return undefined;
  }
}

function requireNonNull(value: unknown, { field }: FieldScope): unknown {
  if (value !== null) return value;
  const name = `${field.parent.name}.${field.field.name}`;
  throw new Error(`Cannot return null for non-nullable field ${name}.`);
}

function completeList(plan: ValuePlan, value: unknown, fieldScope: FieldScope): unknown {
  if (!isList(value)) {
    const name = `${fieldScope.field.parent.name}.${fieldScope.field.field.name}`;
    throw new GraphQLError(`Expected Iterable, but did not find one for field "${name}".`);
  }
  const { field, execution } = fieldScope;
  const items: unknown[] = [];
  try {
    for (const item of value) {
      const path = { prev: fieldScope.path, key: items.length, typename: undefined };
      if (fieldScope.path.prev) execution.count(itemChars);
      items.push(completeItem(plan, item, { field, path, execution }));
    }
  } catch (error) {
    // Nothing awaits the earlier items any more.
    void Promise.allSettled(items.filter(isPromise));
    throw error;
  }
  return items.some(isPromise) ? Promise.all(items) : items;
}

function completeItem(plan: ValuePlan, item: unknown, fieldScope: FieldScope): unknown {
  try {
    const completed = isPromise(item)
      ? item.then((settled) => completeValue(plan, settled, fieldScope))
      : completeValue(plan, item, fieldScope);
    if (!isPromise(completed)) return completed;
    return completed.then(undefined, (error: unknown) => handleFieldError(plan, error, fieldScope));
  } catch (error) {
    return handleFieldError(plan, error, fieldScope);
  }
}

function isList(value: unknown): value is Iterable<unknown> {
  return typeof value === 'object' && value !== null && Symbol.iterator in value;
}

function isPromise(value: unknown): value is Promise<unknown> {
  if (typeof value !== 'object' || value === null) return false;
  return typeof (value as { then?: unknown }).then === 'function';
}
