import { responsePathAsArray, type GraphQLResolveInfo } from 'graphql';
import type { Digested } from '../../query-runner/record-digest.ts';

/** The response's `extensions.quorate.digests`: those of the connections within each root field, by its response key. */
export type Digests = Record<string, number[]>;

export function reportDigests(
  reply: Record<string, unknown> | undefined,
  info: GraphQLResolveInfo,
  results: readonly Digested[],
): void {
  for (const { digest } of results) {
    if (!reply || !digest) continue;
    const digests = (reply['digests'] ??= Object.create(null)) as Digests;
    // The size of the whole sum would show roughly how many records it has.
    (digests[String(responsePathAsArray(info.path)[0])] ??= []).push(digest % 2 ** 32);
  }
}
