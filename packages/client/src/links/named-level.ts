/** Finds the consistency options that an application's operation names, and the level for rereading its results. */
import { getMainDefinition } from '@apollo/client/utilities';
import { argumentsOf, type Request } from '../models/documents/selections.ts';

export type RereadLevel = 'LOCAL_QUORUM' | 'QUORUM' | 'EACH_QUORUM';

/** Levels that see writes which a local quorum can miss. */
const globalLevels: readonly unknown[] = ['CAUSAL', 'QUORUM', 'ALL', 'LINEARIZABLE'];

/** Returns the quorum that sees what reads at these levels see, or undefined if none of them reads a quorum. */
export function quorumCovering(levels: readonly unknown[]): RereadLevel | undefined {
  if (levels.includes('EACH_QUORUM')) return 'EACH_QUORUM';
  if (levels.some((level) => globalLevels.includes(level))) return 'QUORUM';
  return levels.includes('LOCAL_QUORUM') ? 'LOCAL_QUORUM' : undefined;
}

/** Returns the arguments of the operation's `@consistency` directive. */
export function directiveOf({ query, variables }: Request): Readonly<Record<string, unknown>> {
  const { directives } = getMainDefinition(query);
  const directive = directives?.find(({ name }) => name.value === 'consistency');
  return directive ? argumentsOf(directive, variables) : {};
}

/** Returns the level that an operation's fields inherit from `@consistency`, or from a header in its context. */
export function inheritedLevel(
  request: Request,
  context: unknown,
  side: 'read' | 'write',
): unknown {
  const { headers } = Object(context) as { headers?: Readonly<Record<string, unknown>> };
  const [, header] =
    Object.entries(headers ?? {}).find(([name]) => /^quorate-consistency$/i.test(name)) ?? [];
  const pattern = new RegExp(`^\\s*(\\w+)\\s*$|${side}\\s*=\\s*(\\w+)`);
  const match = typeof header === 'string' ? pattern.exec(header) : null;
  return directiveOf(request)[side] ?? match?.[1] ?? match?.[2];
}
