import { getDirectiveValues, Kind, type GraphQLResolveInfo } from 'graphql';
import type { LevelName } from '../../data/metadata/levels.ts';
import type { ConsistencyOptions } from '../../data/service/store.ts';
import { selectsSession, selectsValues } from './documents/selected-fields.ts';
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
 * Resolves a field's consistency options. Arguments take precedence over `@consistency`, which takes precedence over
 * headers. The store applies keyspace defaults and validates the result.
 */
export function resolveConsistency(
  side: 'read' | 'write',
  args: FieldArguments,
  { context, info }: { context: RequestContext; info: GraphQLResolveInfo },
): ConsistencyOptions {
  const directive = readDirective(info);
  if (directive.session !== undefined) adoptDirectiveSession(context, directive.session);
  const previousSession = previousFieldSession(context, info.operation.operation);
  const options = applyDefaults(args, {
    level: directive[side] ?? context.preferences[side],
    session: previousSession ?? directive.session ?? context.preferences.session,
    timeoutMs: directive.timeoutMs,
    waitedMs: context.progress.waitedMs,
    isAbandoned: context.progress.isAbandoned,
    horizon: context.progress.horizon,
    responseSize: context.responseSize,
    ...(side === 'read' && inheritedBound(directive, context.preferences)),
  });
  if (side === 'read') return selectsValues(info) ? options : { ...options, omitValues: true };
  return options.session === undefined &&
    (context.preferences.startsSession || selectsSession(info) || hasOtherFields(info))
    ? { ...options, startsSession: true }
    : options;
}

/** The response's token must cover every field of a mutation, and each field continues from the previous one. */
function hasOtherFields({ operation: { selectionSet } }: GraphQLResolveInfo): boolean {
  const { selections } = selectionSet;
  return selections.length > 1 || selections[0]?.kind !== Kind.FIELD;
}

type InheritedBound = Pick<
  ConsistencyOptions,
  'maxStalenessMs' | 'allowsDefaultBound' | 'refusesStale' | 'bypassesCache'
>;

/** Returns the staleness options that a read inherits from its operation. */
export function inheritedBound(
  { maxStalenessMs }: Directive,
  { isNoCache, refusesStale, bypassesCache }: Preferences,
): InheritedBound {
  return { maxStalenessMs, allowsDefaultBound: !isNoCache, refusesStale, bypassesCache };
}

/** Combines the arguments of a field or a store call with the options that it inherits. */
export function applyDefaults(
  args: FieldArguments,
  defaults: Pick<
    ConsistencyOptions,
    'level' | 'session' | 'timeoutMs' | 'waitedMs' | 'isAbandoned' | 'horizon' | 'responseSize'
  > &
    InheritedBound,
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
    waitedMs: defaults.waitedMs,
    isAbandoned: defaults.isAbandoned,
    maxStalenessMs,
    allowsDefaultBound: defaults.allowsDefaultBound,
    refusesStale: defaults.refusesStale,
    bypassesCache: defaults.bypassesCache,
    horizon: defaults.horizon,
    responseSize: defaults.responseSize,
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
