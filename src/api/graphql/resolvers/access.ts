import { badInput } from '../../../base/errors.ts';
import type { Claims, Rule } from '../../../data/rules/rule.ts';
import { maxTokenLength } from '../../../security/tenancy/token-format.ts';
import type { RawJson } from '../../../base/json/raw.ts';
import type { AccessRuleInput, QueryResolvers } from '../resolver-types.generated.ts';
import { orUndefined } from './arguments.ts';

export const checkAccess: NonNullable<QueryResolvers['checkAccess']> = (_root, args, context) =>
  context.rules.checkAccess(context.principal, {
    keyspace: args.keyspace,
    key: args.key,
    operation: args.operation,
    claims: args.claims ? parseClaims(args.claims) : undefined,
    newValue: args.newValue?.text,
    rules: toRules(args.rules),
  });

export function toRules(
  inputs: readonly AccessRuleInput[] | null | undefined,
): readonly Rule[] | undefined {
  return inputs?.map(({ keys, allow, when }) => ({ keys, allow, when: orUndefined(when) }));
}

/** No real user has claims that are longer than a token. */
function parseClaims({ text }: RawJson): Claims {
  if (text.trimStart().startsWith('{') && text.length <= maxTokenLength)
    return JSON.parse(text) as Claims;
  throw badInput(
    `Argument "claims" must be an object of at most ${maxTokenLength} characters, such as {"sub": "ada"}.`,
    'claims',
    { limit: maxTokenLength },
  );
}
