import type { Statement } from './statements.ts';

/** Uses `cells_with_intent`, the only index in this order. */
export function listIntents(hasCursor: boolean): Statement {
  return {
    name: `quorate_intents${hasCursor ? '_after' : ''}`,
    text: `
    select tenant, keyspace, key, intent from cells
    where intent is not null
      ${hasCursor ? 'and (token, tenant, keyspace, key) > ($2::int8, $3::text, $4::text, $5::text)' : ''}
    order by token, tenant, keyspace, key limit $1`,
  };
}
