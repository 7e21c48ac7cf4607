import { requestTimes } from '../../../data/service/request/request-plan.ts';
import type {
  Call,
  ConsistencyOptions,
  GetManyResult,
  KeyRef,
} from '../../../data/service/store.ts';
import type { AccessDeps } from '../access-deps.ts';
import type { LookupMemory } from '../lookups/lookup-memory.ts';
import { withoutReplicaActivity } from '../redact.ts';
import { TimeLimit } from '../time-limit.ts';
import { startUserRequest, type UserRequest } from '../user-request.ts';
import { withSessionAfterFilter } from './visible-session.ts';

export interface UserCall extends Call {
  readonly deps: AccessDeps;
  readonly memory: LookupMemory;
}

/** The rules of each keyspace that a transaction or snapshot names, under one deadline. */
export class KeyspaceRequests {
  readonly #requests: ReadonlyMap<string, UserRequest>;
  readonly #limit: TimeLimit;

  static async start(
    call: UserCall,
    keys: readonly KeyRef[],
    { isWrite }: { isWrite: boolean },
  ): Promise<KeyspaceRequests> {
    const { deps, caller, options } = call;
    const { clock } = deps.coordinator;
    const limit = new TimeLimit(clock, requestTimes(options, clock, deps.timeouts, keys.length));
    const names = [...new Set(keys.map(({ keyspace }) => keyspace))];
    const shared = {
      limit,
      memory: call.memory,
      refusesStale: options.refusesStale,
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

  remaining(options: ConsistencyOptions): ConsistencyOptions {
    return this.#limit.apply(options);
  }

  /** Returns the result with a receipt and a session token that depend only on its entries, which are filtered. */
  async afterFilter(
    { entries, receipt }: Omit<GetManyResult, 'session'>,
    options: ConsistencyOptions,
  ): Promise<GetManyResult> {
    let { session } = options;
    for (const [name, visible] of Map.groupBy(entries, ({ keyspace }) => keyspace.name)) {
      const request = this.of(name);
      const read = {
        scope: { keys: visible.map(({ key }) => key) },
        visible,
        isConsensus: true,
      };
      ({ session } = await withSessionAfterFilter(request, { ...options, session }, read, {}));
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
