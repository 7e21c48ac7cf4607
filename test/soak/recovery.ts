import { Client, pause, RoomSession, type RoundContext } from './client.ts';
import { operatorKey, type GatewayProcess } from './gateways.ts';
import type { GraphQLClient } from './graphql-client.ts';
import { groupNames, groups, roomsOf, type Group } from './groups.ts';

/** Longer than any write, repair or request still in flight when the clients stop. */
const quietMs = 4_000;
/** A replaced disk cannot vote for 30 s plus the time it takes to catch up. */
const recoveryTimeoutMs = 150_000;

export interface Endpoints {
  readonly gateways: readonly GatewayProcess[];
  readonly http: GraphQLClient;
}

/** States of a replica that has not yet recovered from a fault. A wiped one is SUSPECT until it is examined. */
const unhealthy = ['DOWN', 'SUSPECT', 'REPAIRING'];

/** Waits until every gateway can read at ALL and reports no unhealthy replica, even among those that lack that key. */
export async function waitForRecovery({ gateways, http }: Endpoints): Promise<void> {
  const ask = { keyspace: 'carts', key: 'not-a-key-of-the-workload', level: 'ALL' } as const;
  for (const { port, name } of gateways) {
    await eventually(`${name} does not reach every replica`, async () => {
      await http.ask(port, 'get', ask);
      const { cluster } = await http.run(
        port,
        '{ cluster { replicas { id state } } }',
        {},
        operatorKey,
      );
      const { replicas } = cluster as { replicas: readonly { id: string; state: string }[] };
      const found = replicas.find(({ state }) => unhealthy.includes(state));
      if (found) throw new Error(`${found.id} is ${found.state}`);
    });
  }
}

/** Returns the leader of the busiest key in `accounts`. */
export function busiestLeader({ gateways, http }: Endpoints, round: number): Promise<string> {
  const query =
    'query ($key: String!) { get(keyspace: "accounts", key: $key) { receipt { leader } } }';
  const key = roomsOf(groups.accounts, round)[0]![0];
  return eventually('no gateway names a leader', async () => {
    const { get } = await Promise.any(gateways.map(({ port }) => http.run(port, query, { key })));
    return (get as { receipt: { leader: string } }).receipt.leader;
  });
}

export async function eventually<T>(args: string, attempt: () => Promise<T>): Promise<T> {
  const untilMs = performance.now() + recoveryTimeoutMs;
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (performance.now() > untilMs) {
        throw new Error(
          `${args}, ${recoveryTimeoutMs / 1000} s after the fault ended: ${String(error)}`,
          {
            cause: error,
          },
        );
      }
      await pause(100);
    }
  }
}

/** Waits for background work, then reads every key at its own level and at ALL, which repairs every replica. */
export async function settle(arena: RoundContext, round: number): Promise<void> {
  await waitForRecovery(arena);
  await pause(quietMs);
  await Promise.all(groupNames.map((name) => readEveryKey(arena, groups[name], round)));
  await pause(1_000);
}

export async function readEveryKey(
  arena: RoundContext,
  group: Group,
  round: number,
): Promise<void> {
  const { gateways, http } = arena;
  const name = group.keyspace;
  const client = new Client(arena, 0);
  for (const keys of roomsOf(group, round)) {
    const seat = new RoomSession(group, keys, client.newSession());
    for (const key of keys) {
      const { status, code = '?' } = await client.read(seat, key);
      const ask = { keyspace: name, key, level: 'ALL' } as const;
      const { port } = client.pick(gateways);
      const again = (): Promise<unknown> => http.ask(port, 'get', ask);
      // Retry once, because the server may have just closed a keep-alive connection.
      const atAll = await again()
        .catch(again)
        .then(
          () => 'ok',
          (error: unknown) => String(error),
        );
      const where = `after the faults ended, ${key} of ${name} cannot be read`;
      if (status !== 'ok') arena.problems.push(`${where}: ${code}`);
      if (atAll !== 'ok') arena.problems.push(`${where} at ALL: ${atAll}`);
    }
  }
}
