/** Where a field's arguments name keyspaces. A model's field always uses the keyspace of its model. */
export type KeyspaceArgument =
  | 'keyspace'
  | 'name'
  | 'input.name'
  | 'keys'
  | 'checks and writes'
  | { readonly model: string };

interface InKeyspace {
  readonly keyspace: string;
}

/** Returns every keyspace that a field's coerced arguments name. The casts follow the types in the schema. */
export function namedKeyspaces(where: KeyspaceArgument, args: Record<string, unknown>): string[] {
  if (typeof where === 'object') return [where.model];
  switch (where) {
    case 'keyspace':
    case 'name':
      return [args[where] as string];
    case 'input.name':
      return [(args['input'] as { readonly name: string }).name];
    case 'keys':
      return keyspacesOf(args['keys'] as InKeyspace[]);
    case 'checks and writes': {
      const checks = (args['checks'] ?? []) as InKeyspace[];
      // A write has exactly one member, which is `put`, `update` or `delete`.
      const writes = (args['writes'] ?? []) as Record<string, InKeyspace>[];
      return keyspacesOf([...checks, ...writes.flatMap((write) => Object.values(write))]);
    }
  }
}

function keyspacesOf(keys: readonly InKeyspace[]): string[] {
  return [...new Set(keys.map(({ keyspace }) => keyspace))];
}
