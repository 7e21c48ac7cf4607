import { keyspacesDecidingReads } from '../../../data/rules/lookup-effects.ts';
import type { KeyRef } from '../../../data/service/store.ts';
import { lookupId } from '../lookups/lookup-reader.ts';
import type { UserRequest } from '../user-request.ts';
import { readingRulesOf } from '../private-fields.ts';

/** A subscription that reports changes of lookups. The views of a keyspace share those with the same ID. */
export interface LookupFeed {
  readonly id: string;
  readonly keyspace: string;
  /** Undefined follows the whole keyspace. */
  readonly key?: string;
}

/** Each key needs a subscription, so a view with more lookups than this follows whole keyspaces. */
const maxKeys = 10;

export function wholeFeedOf(keyspace: string): LookupFeed {
  return { id: keyspace, keyspace };
}

/** The feeds that report every change of one view's access. */
export class LookupFeeds {
  /** The keyspaces in which only the keys of `byId` can affect the view. */
  readonly narrowed: readonly string[];
  readonly byId = new Map<string, LookupFeed>();

  constructor({ keyspace: own, lookups }: UserRequest, narrowed: readonly string[] = []) {
    this.narrowed = narrowed;
    for (const keyspace of keyspacesDecidingReads(readingRulesOf(own)))
      if (!narrowed.includes(keyspace)) this.byId.set(keyspace, wholeFeedOf(keyspace));
    for (const { keyspace, key } of lookups.values()) {
      const id = lookupId({ keyspace, key });
      if (narrowed.includes(keyspace)) this.byId.set(id, { id, keyspace, key });
    }
  }

  /**
   * Follows single keys in the keyspaces where that needs fewer replicas. The request's lookups must decide every row,
   * because a later row could otherwise depend on a key that has no feed.
   */
  static async narrowest(request: UserRequest): Promise<LookupFeeds> {
    const { deps, caller, lookups } = request;
    const spread: string[] = [];
    for (const keyspace of keyspacesDecidingReads(readingRulesOf(request.keyspace)))
      if (await deps.isSpread(caller.tenant, keyspace)) spread.push(keyspace);
    return new LookupFeeds(request, lookups.size <= maxKeys ? spread : []);
  }

  of(lookup: KeyRef): LookupFeed {
    const ofKey = this.narrowed.length > 0 ? this.byId.get(lookupId(lookup)) : undefined;
    return ofKey ?? this.byId.get(lookup.keyspace) ?? wholeFeedOf(lookup.keyspace);
  }

  areAmong({ byId }: LookupFeeds): boolean {
    return this.byId.keys().every((id) => byId.has(id));
  }
}
