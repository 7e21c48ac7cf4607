import { getDirectiveValues, Kind, type GraphQLResolveInfo } from 'graphql';
import type { LevelName } from '../../data/metadata/levels.ts';
import type { Call, ConsistencyOptions, OperationScope } from '../../data/service/store.ts';
import { selectsSession } from './documents/selected-fields.ts';
import { orUndefined } from './resolvers/arguments.ts';
import type { Preferences, RequestContext } from './request-context.ts';
import { adoptDirectiveSession, previousFieldSession } from './resolvers/sessions.ts';

export interface FieldArguments {
  readonly consistency?: LevelName | null | undefined;
  readonly replicas?: number | null | undefined;
  readonly session?: string | null | undefined;
  readonly timeoutMs?: number | null | undefined;
  readonly maxStalenessMs?: number | null | undefined;
}

/**
 * Returns the call for a root field's requests. Arguments take precedence over `@consistency`, which takes precedence
 * over headers. The store applies keyspace defaults and validates the result.
 */
export function resolveCall(
  side: 'read' | 'write',
  args: FieldArguments,
  { context, info }: { context: RequestContext; info: GraphQLResolveInfo },
): Call {
  const { preferences, progress } = context;
  const directive = readDirective(info);
  if (directive.session !== undefined) adoptDirectiveSession(context, directive.session);
  const previousSession = previousFieldSession(context, info.operation.operation);
  return {
    caller: context.principal,
    options: applyDefaults(args, {
      level: directive[side] ?? preferences[side],
      session: previousSession ?? directive.session ?? preferences.session,
      timeoutMs: directive.timeoutMs,
      maxStalenessMs: side === 'read' ? directive.maxStalenessMs : undefined,
    }),
    waitedMs: progress.waitedMs,
    isAbandoned: progress.isAbandoned,
    horizon: progress.horizon,
    responseSize: context.responseSize,
    footprint: context.reservation.footprint,
    ...(side === 'read' && cachePolicyOf(preferences)),
    ...(side === 'write' && {
      unusedKeys: preferences.quorate?.unused,
      seededIds: preferences.quorate?.seeds,
    }),
  };
}

/** Returns what the request's preferences allow its reads to take from the cache. */
export function cachePolicyOf({
  isNoCache,
  refusesStale,
  bypassesCache,
}: Preferences): OperationScope {
  return { allowsDefaultBound: !isNoCache, refusesStale, bypassesCache };
}

/** Returns whether a write has no session yet, and its token will be used. See `WriteFlags`. */
export function startsSession(
  { options }: Call,
  { preferences }: RequestContext,
  info: GraphQLResolveInfo,
): boolean {
  if (options.session !== undefined) return false;
  return preferences.startsSession === true || selectsSession(info) || hasOtherFields(info);
}

/** The response's token must cover every field of a mutation, and each field continues from the previous one. */
function hasOtherFields({ operation: { selectionSet } }: GraphQLResolveInfo): boolean {
  const { selections } = selectionSet;
  return selections.length > 1 || selections[0]?.kind !== Kind.FIELD;
}

/** Combines the arguments of a field or a store call with the options that it inherits. */
export function applyDefaults(
  args: FieldArguments,
  defaults: Omit<ConsistencyOptions, 'replicas'>,
): ConsistencyOptions {
  const replicas = orUndefined(args.replicas);
  const ownBound = orUndefined(args.maxStalenessMs);
  // A field's own level is never weakened by an inherited bound, and its own bound replaces LINEARIZABLE.
  const namesLevel = (args.consistency ?? replicas) !== undefined;
  const maxStalenessMs = ownBound ?? (namesLevel ? undefined : defaults.maxStalenessMs);
  const inheritedLevel = ownBound && defaults.level === 'LINEARIZABLE' ? 'ONE' : defaults.level;
  return {
    // An explicit `replicas` argument overrides an inherited level.
    level: args.consistency ?? (replicas === undefined ? inheritedLevel : undefined),
    replicas,
    session: args.session ?? defaults.session,
    timeoutMs: args.timeoutMs ?? defaults.timeoutMs,
    maxStalenessMs,
  };
}

export interface Directive {
  readonly read: LevelName | undefined;
  readonly write: LevelName | undefined;
  readonly session: string | undefined;
  readonly timeoutMs: number | undefined;
  readonly maxStalenessMs: number | undefined;
}

export const emptyDirective: Directive = {
  read: undefined,
  write: undefined,
  session: undefined,
  timeoutMs: undefined,
  maxStalenessMs: undefined,
};

export function readDirective({
  schema,
  operation,
  variableValues,
}: GraphQLResolveInfo): Directive {
  if (!operation.directives || operation.directives.length === 0) return emptyDirective;
  const definition = schema.getDirective('consistency');
  const values = definition && getDirectiveValues(definition, operation, variableValues);
  if (!values) return emptyDirective;
  return {
    read: orUndefined(values['read'] as LevelName | null | undefined),
    write: orUndefined(values['write'] as LevelName | null | undefined),
    session: orUndefined(values['session'] as string | null | undefined),
    timeoutMs: orUndefined(values['timeoutMs'] as number | null | undefined),
    maxStalenessMs: orUndefined(values['maxStalenessMs'] as number | null | undefined),
  };
}
