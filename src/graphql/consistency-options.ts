import { getDirectiveValues, type GraphQLResolveInfo } from 'graphql';
import type { LevelName } from '../consistency/levels.ts';
import type { ConsistencyOptions } from '../consistency/store.ts';
import { showsValues } from './documents/selected-fields.ts';
import { given } from './resolvers/arguments.ts';
import type { RequestContext } from './request-context.ts';
import { carriedSession } from './resolvers/sessions.ts';

/** The arguments that a field has for consistency; each field has some of them. */
interface FieldArguments {
  readonly consistency?: LevelName | null | undefined;
  readonly replicas?: number | null | undefined;
  readonly session?: string | null | undefined;
  readonly timeoutMs?: number | null | undefined;
  readonly maxStalenessMs?: number | null | undefined;
}

/**
 * What a field asks of consistency: its own arguments, then `@consistency` on the operation, then
 * the request's headers. What none of
 * them says is left to the keyspace's defaults; whether it may be asked for, the store decides.
 */
export function askedOf(
  side: 'read' | 'write',
  args: FieldArguments,
  { context, info }: { context: RequestContext; info: GraphQLResolveInfo },
): ConsistencyOptions {
  const directive = directiveOf(info);
  const replicas = given(args.replicas);
  const own = given(args.consistency);
  const maxStalenessMs = given(args.maxStalenessMs);
  const preferred =
    maxStalenessMs === undefined ? (directive[side] ?? context.preferences[side]) : 'ONE';
  const carried = carriedSession(context, info.operation.operation);
  return {
    // A number is a field's own argument, and so goes before a level of the operation or the
    // headers.
    level: own ?? (replicas === undefined ? preferred : undefined),
    replicas,
    session: given(args.session) ?? carried ?? directive.session ?? context.preferences.session,
    timeoutMs: given(args.timeoutMs) ?? directive.timeoutMs,
    maxStalenessMs,
    answer: context.answer,
    ...(side === 'read' && !showsValues(info) ? { hidesValues: true } : {}),
  };
}

interface Directive {
  readonly read: LevelName | undefined;
  readonly write: LevelName | undefined;
  readonly session: string | undefined;
  readonly timeoutMs: number | undefined;
}

const none: Directive = {
  read: undefined,
  write: undefined,
  session: undefined,
  timeoutMs: undefined,
};

function directiveOf({ schema, operation, variableValues }: GraphQLResolveInfo): Directive {
  if (!operation.directives || operation.directives.length === 0) return none;
  const definition = schema.getDirective('consistency');
  const values = definition && getDirectiveValues(definition, operation, variableValues);
  if (!values) return none;
  return {
    read: given(values['read'] as LevelName | null | undefined),
    write: given(values['write'] as LevelName | null | undefined),
    session: given(values['session'] as string | null | undefined),
    timeoutMs: given(values['timeoutMs'] as number | null | undefined),
  };
}
