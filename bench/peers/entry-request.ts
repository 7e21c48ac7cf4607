import type { Template } from '../harness/contender.ts';
import { rootField } from '../harness/post.ts';

/** Returns a GraphQL request whose response must have `pairs` entries, each with `key` and `value`. */
export function entryRequest(query: string, variables: string, pairs = 1): Template {
  return {
    path: '/graphql',
    body: `{"query":${JSON.stringify(query)},"variables":${variables}}`,
    answer: { pair: '"key":"([^"]+)","value":"([^"]+)"', pairs, marks: [rootField(query)] },
  };
}
