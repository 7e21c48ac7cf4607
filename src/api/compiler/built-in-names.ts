import { readFileSync } from 'node:fs';
import { isTypeDefinitionNode, Kind, parse, type DocumentNode } from 'graphql';

export const rootTypeNames: readonly string[] = ['Query', 'Mutation', 'Subscription'];

export function readBuiltInTypeDefs(): DocumentNode {
  return parse(readFileSync(new URL('../../../schema.graphql', import.meta.url), 'utf8'));
}

let builtInNames: ReadonlySet<string> | undefined;

/** Reports whether `schema.graphql` defines a type, or a root field such as `Query.get`. Extensions do not count. */
export function isBuiltInName(name: string): boolean {
  builtInNames ??= new Set(
    readBuiltInTypeDefs()
      .definitions.filter(isTypeDefinitionNode)
      .flatMap((node) => {
        const type = node.name.value;
        const isRoot = node.kind === Kind.OBJECT_TYPE_DEFINITION && rootTypeNames.includes(type);
        const fields = isRoot ? (node.fields ?? []) : [];
        return [type, ...fields.map((field) => `${type}.${field.name.value}`)];
      }),
  );
  return builtInNames.has(name);
}
