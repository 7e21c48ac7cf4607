import { requestTimes } from '../../../data/service/request/request-plan.ts';
import { withOptions } from '../../../data/service/call.ts';
import type { Call, Entry, GetManyResult, KeyRef } from '../../../data/service/store.ts';
import type { AccessDeps } from '../access-deps.ts';
import type { LookupMemory } from '../lookups/lookup-memory.ts';
import { withoutReplicaActivity } from '../redact.ts';
import { TimeLimit } from '../time-limit.ts';
import { startUserRequest, type UserRequest } from '../user-request.ts';
import type { Responses } from './responses.ts';
import { withSessionAfterFilter } from './visible-session.ts';
import { hasPrivateFields } from '../private-fields.ts';

export interface UserCall {
  readonly call: Call;
  readonly deps: AccessDeps;
  readonly memory: LookupMemory;
  readonly responses: Responses;
}

/** The rules of each keyspace that a transaction or snapshot names, under one deadline. */
export class KeyspaceRequests {
  readonly #requests: ReadonlyMap<string, UserRequest>;
  readonly #limit: TimeLimit;

  static async start(
    { call, deps, memory }: UserCall,
    keys: readonly KeyRef[],
    { isWrite }: { isWrite: boolean },
  ): Promise<KeyspaceRequests> {
    const { caller } = call;
    const { clock } = deps.coordinator;
    const limit = new TimeLimit(clock, requestTimes(call, clock, deps.timeouts, keys.length));
    const names = [...new Set(keys.map(({ keyspace }) => keyspace))];
    const shared = {
      limit,
      memory,
      refusesStale: call.refusesStale,
      writeStartMs: isWrite ? clock.monotonicMs() : undefined,
    };
    const starting = names.map(
      async (name) => [name, await startUserRequest(deps, caller, name, shared)] as const,
    );
    return new KeyspaceRequests(new Map(await allInOrder(starting)), limit);
  }

  private constructor(requests: ReadonlyMap<string, UserRequest>, limit: TimeLimit) {
    this.#requests = requests;
    this.#limit = limit;
  }

  of(keyspace: string): UserRequest {
    const request = this.#requests.get(keyspace);
    if (!request) throw new Error(`Keyspace "${keyspace}" is not part of the request.`);
    return request;
  }

  /** Returns the entries that have private fields, by the request of their keyspace. */
  withPrivateFields(entries: readonly Entry[]): readonly [UserRequest, readonly Entry[]][] {
    const groups = Map.groupBy(entries, ({ keyspace }) => this.of(keyspace.name));
    return [...groups].filter(([request]) => hasPrivateFields(request));
  }

  remaining(call: Call): Call {
    return this.#limit.apply(call);
  }

  /** Returns the result with a receipt and a session token that depend only on its entries, which are filtered. */
  async afterFilter(
    { entries, receipt }: Omit<GetManyResult, 'session'>,
    call: Call,
  ): Promise<GetManyResult> {
    let { session } = call.options;
    for (const [name, visible] of Map.groupBy(entries, ({ keyspace }) => keyspace.name)) {
      const request = this.of(name);
      const read = {
        scope: { keys: visible.map(({ key }) => key) },
        visible,
        isConsensus: true,
      };
      const continued = withOptions(call, { session });
      ({ session } = await withSessionAfterFilter(request, continued, read, {}));
    }
    return { entries, receipt: withoutReplicaActivity(receipt), session: session ?? '' };
  }
}

/** Like `Promise.all`, but rejects with the first error in the list, so that timing does not choose it. */
export async function allInOrder<T>(promises: readonly Promise<T>[]): Promise<readonly T[]> {
  const results = await Promise.allSettled(promises);
  return results.map((result) => {
    if (result.status === 'rejected') throw result.reason;
    return result.value;
  });
}
