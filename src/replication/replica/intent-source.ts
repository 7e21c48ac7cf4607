import type { CallOptions, CellRef } from './cell-ref.ts';
import { featureLevels, minLevelOf } from './gateway-level.ts';
import type { IdentityStore } from './identity.ts';

/** Finds the cells that transactions have locked, so that those of a dead gateway can be finished. */
export interface IntentSource {
  /**
   * Returns one page of the cells that hold an intent, from all keyspaces, ordered by token, tenant, keyspace and key.
   * A short page is the last one. The cost depends on the number of intents, not on the number of cells.
   */
  listIntents(request: IntentRequest, options: CallOptions): Promise<readonly ListedIntent[]>;
}

export interface IntentRequest {
  /** The last cell of the previous page. */
  readonly after?: CellRef | undefined;
  readonly limit: number;
}

/** A cell with an intent. `transaction` and `attemptUs` are those of the `Intent`. */
export interface ListedIntent {
  readonly ref: CellRef;
  readonly transaction: string;
  readonly attemptUs: number;
}

/** Returns false until the cluster's first transaction. A replica that stores no gateway level cannot rule one out. */
export function mayHaveIntents(
  members: readonly { readonly identityStore: IdentityStore }[],
): boolean {
  return members.some(
    ({ identityStore }) =>
      !identityStore.excludeLegacyGateways ||
      minLevelOf(identityStore) >= featureLevels.transactions,
  );
}

const pageSize = 1_000;

/** Yields a replica's intents page by page. An intent that stands during the entire listing is never missed. */
export async function* intentPages(
  replica: IntentSource,
  callOptions: () => CallOptions,
): AsyncGenerator<readonly ListedIntent[], void, void> {
  for (let after: CellRef | undefined; ;) {
    const page = await replica.listIntents({ after, limit: pageSize }, callOptions());
    if (page.length > 0) yield page;
    if (page.length < pageSize) return;
    after = page.at(-1)?.ref;
  }
}
