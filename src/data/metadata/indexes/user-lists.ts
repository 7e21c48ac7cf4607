import { wildcard, type IndexInput } from '../../../replication/indexing/definition.ts';
import { namesIn } from '../../../base/json/pointer.ts';
import type { Rule } from '../../rules/rule.ts';

/** Returns the names that lead to the index's list. A unique index has a lower limit, which applies to every role. */
export function listOf({ fields, unique }: IndexInput): readonly string[] | undefined {
  const names = unique ? undefined : fields.map(namesIn).find((one) => one.includes(wildcard));
  return names?.slice(0, names.indexOf(wildcard));
}

/** Returns whether users can have stored lists that are too long for a new index. */
export function usersCanWriteList(input: IndexInput, rules: readonly Rule[] = []): boolean {
  return (
    listOf(input) !== undefined &&
    rules.some(({ allow }) => allow.includes('CREATE') || allow.includes('UPDATE'))
  );
}
