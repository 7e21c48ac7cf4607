import {
  defaultFieldResolver,
  isObjectType,
  OperationTypeNode,
  type GraphQLObjectType,
  type GraphQLResolveInfo,
  type GraphQLSchema,
} from 'graphql';
import type { ConsistencyOptions } from '../../data/service/store.ts';
import { abandonedError } from '../../data/service/request/request-plan.ts';
import { StoreError } from '../../base/errors.ts';
import { authorizeKeyspace } from '../../security/tenancy/keyspace-patterns.ts';
import { userIdOf, type Principal } from '../../security/tenancy/principal.ts';
import { resolveCall, type FieldArguments } from './consistency-options.ts';
import { errorSourceOf } from './error-source.ts';
import {
  isAuditedMutation,
  recordCustomMutation,
  recordMutation,
  recordRefusedItems,
  type RecordOutcome,
} from './audit.ts';
import { codeOf, toResolverError } from './extensions/resolver-errors.ts';
import { canSelect, ruleOfField, type Field, type FieldRule } from './field-rules.ts';
import { checkOutsideTransaction } from './models/writes/transaction-directive.ts';
import { namedKeyspaces } from './named-keyspaces.ts';
import type { RequestContext } from './request-context.ts';
import { tracedField, type Resolver } from './traced-field.ts';
import { recordSession } from './resolvers/sessions.ts';

/**
 * Wraps every root field, and every other field that has a rule, with authorization. Root fields also get tracing,
 * auditing and metrics.
 *
 * Wrapping the schema instead of each resolver means that a new root field is denied until it has a rule.
 */
export function guardFields(schema: GraphQLSchema): GraphQLSchema {
  for (const type of Object.values(schema.getTypeMap()).filter(isObjectType))
    for (const field of Object.values(type.getFields())) guardField(schema, type, field);
  return schema;
}

export function guardField(schema: GraphQLSchema, type: GraphQLObjectType, field: Field): void {
  const roots = [schema.getQueryType(), schema.getMutationType(), schema.getSubscriptionType()];
  const rule = ruleOfField(type.name, field);
  if (roots.includes(type)) guardRootField(type.name, field, rule);
  else if (rule) guardNestedField(field, rule);
}

function guardRootField(root: string, field: Field, rule: FieldRule | undefined): void {
  const guard = (resolve: unknown) =>
    tracedField(
      root,
      rule?.custom
        ? guardCustomResolver(resolve as Resolver, rule)
        : guardResolver(resolve as Resolver, rule),
      rule?.keyspace,
    ) as typeof defaultFieldResolver;
  if (field.subscribe) field.subscribe = guard(field.subscribe);
  else field.resolve = guard(field.resolve ?? defaultFieldResolver);
}

/** Adds only authorization; the root field already records metrics. */
function guardNestedField(field: Field, rule: FieldRule): void {
  const resolve = (field.resolve ?? defaultFieldResolver) as Resolver;
  const guarded: Resolver = (source, args, context, info) => {
    try {
      authorize(rule, args, { context, info });
    } catch (error) {
      // Under a custom mutation, the root resolver has already run.
      throw rule.custom ? toResolverError(error, info) : error;
    }
    return resolve(source, args, context, info);
  };
  field.resolve = guarded as typeof defaultFieldResolver;
}

/** Wraps a root resolver, which receives the field's `Call` as its root value. */
function guardResolver(resolve: Resolver, rule: FieldRule | undefined): Resolver {
  return async (_root, args, context, info) => {
    const startedMs = context.clock.monotonicMs();
    const call = resolveCall(rule?.side ?? 'write', args, { context, info });
    const level = rule?.side ? levelLabel(call.options) : 'none';
    let code = 'OK';
    let result: unknown;
    let recordOutcome: RecordOutcome | undefined;
    try {
      authorize(rule, args, { context, info });
      if (isAuditedMutation(info.operation.operation, rule))
        recordOutcome = await recordMutation(context, { field: info.fieldName, args });
      checkOutsideTransaction(info);
      result = await resolve(call, args, context, info);
      recordSession(result, call.options.session, context);
      if (context.principal.role === 'USER')
        recordRefusedItems(context, { field: info.fieldName, args, result });
      return result;
    } catch (error) {
      code = error instanceof StoreError ? error.code : 'INTERNAL_SERVER_ERROR';
      throw error;
    } finally {
      if (recordOutcome) await recordOutcome(code, result);
      recordMetrics(context, info, { level, code, startedMs });
    }
  };
}

/**
 * Like `guardResolver`, but assumes nothing about the names in the arguments and the result. The resolver's `store`
 * records its own session tokens.
 */
function guardCustomResolver(resolve: Resolver, rule: FieldRule): Resolver {
  return async (_root, args, context, info) => {
    const startedMs = context.clock.monotonicMs();
    const { operation } = info.operation;
    const side = operation === OperationTypeNode.MUTATION ? 'write' : 'read';
    const call = resolveCall(side, {}, { context, info });
    let code = 'OK';
    let recordOutcome: RecordOutcome | undefined;
    try {
      authorize(rule, args, { context, info });
      checkOutsideTransaction(info);
      if (context.principal.role !== 'USER' && isAuditedMutation(operation, rule))
        recordOutcome = await recordCustomMutation(context, { field: info.fieldName, args });
      return await resolve(call, args, context, info);
    } catch (error) {
      code = codeOf(error);
      throw error;
    } finally {
      if (recordOutcome) await recordOutcome(code);
      recordMetrics(context, info, { level: levelLabel(call.options), code, startedMs });
    }
  };
}

/**
 * Like `guardResolver`, for a root field of a tenant's model. Metrics use `label` instead of the field's name, because
 * tenants choose those names and could create any number of series.
 */
export function guardModelResolver(
  resolve: Resolver,
  {
    rule,
    label,
    hasStalenessField,
  }: {
    readonly rule: FieldRule;
    readonly label: string;
    readonly hasStalenessField?: boolean | undefined;
  },
): Resolver {
  return async (_root, args, context, info) => {
    const startedMs = context.clock.monotonicMs();
    const named = modelArguments(args, hasStalenessField);
    const call = resolveCall(rule.side ?? 'read', named, { context, info });
    let code = 'OK';
    try {
      authorize(rule, args, { context, info });
      const result: unknown = await resolve(call, args, context, info);
      recordSession(result, call.options.session, context);
      return result;
    } catch (error) {
      code = error instanceof StoreError ? error.code : 'INTERNAL_SERVER_ERROR';
      throw error;
    } finally {
      const level = rule.side ? levelLabel(call.options) : 'none';
      const field = { fieldName: label, operation: info.operation };
      recordMetrics(context, field, { level, code, startedMs });
    }
  };
}

/** Any other argument may be a field of an index, even one named `replicas`. */
function modelArguments(args: FieldArguments, hasStalenessField = false): FieldArguments {
  const { consistency, session, timeoutMs } = args;
  const maxStalenessMs = hasStalenessField ? undefined : args.maxStalenessMs;
  return { consistency, session, timeoutMs, maxStalenessMs };
}

function recordMetrics(
  { metrics, clock, progress }: RequestContext,
  { fieldName: field, operation }: Pick<GraphQLResolveInfo, 'fieldName' | 'operation'>,
  { level, code: thrown, startedMs }: { level: string; code: string; startedMs: number },
): void {
  // A canceled query has released its memory and cannot reserve more, even on an idle gateway.
  const code = thrown === 'OVERLOADED' && progress.isAbandoned?.() ? abandonedError().code : thrown;
  metrics.requests.inc({ field, level, code });
  if (operation.operation === OperationTypeNode.SUBSCRIPTION) return;
  const elapsedMs = clock.monotonicMs() - startedMs;
  metrics.requestSeconds.observe({ field, level }, elapsedMs / 1000);
  // Fields without a level read no data. Leaving them out keeps status polling off the charts.
  if (level === 'none') return;
  if (code === 'OK') metrics.history.addSuccess(elapsedMs, clock.nowMs());
  else metrics.history.addError(errorSourceOf(code), clock.nowMs());
}

function authorize(
  rule: FieldRule | undefined,
  args: Record<string, unknown>,
  scope: { context: RequestContext; info: GraphQLResolveInfo },
): void {
  const { principal } = scope.context;
  const { fieldName: field } = scope.info;
  if (rule === undefined || !canSelect(principal.role, rule)) {
    const needs =
      rule === undefined
        ? 'is not available to any role'
        : `requires the ${rule.role} role; this credential has ${principal.role}`;
    throw new StoreError('FORBIDDEN', `Field "${field}" ${needs}.`, {
      field,
      ...(rule && { role: rule.role }),
    });
  }
  if (rule.custom && principal.role === 'USER') authorizeUser(principal, rule.custom, field);
  if (rule.keyspace === undefined || principal.keyspaces === undefined) return;
  for (const keyspace of namedKeyspaces(rule.keyspace, args))
    authorizeKeyspace(principal, keyspace);
}

function authorizeUser(
  principal: Principal,
  { users, visitors }: NonNullable<FieldRule['custom']>,
  field: string,
): void {
  const isVisitor = userIdOf(principal) === '';
  if (isVisitor ? visitors : users) return;
  const problem = isVisitor
    ? 'is not available to visitors. Sign in first'
    : 'is available to visitors, but not to signed-in users';
  throw new StoreError('FORBIDDEN', `Field "${field}" ${problem}.`, { field });
}

/** Returns the requested level as a low-cardinality metric label. */
function levelLabel({ level, replicas }: ConsistencyOptions): string {
  return level ?? (replicas === undefined ? 'default' : 'number');
}
