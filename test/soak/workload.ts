import { Client, repeat, RoomSession, type RoundContext } from './client.ts';
import { groupNames, groups, roomsOf, type GroupName } from './groups.ts';

type Step = (client: Client, seat: RoomSession, others: readonly RoomSession[]) => Promise<unknown>;

/** The client step for each group. */
const steps: Readonly<Record<GroupName, Step>> = {
  locks: contend,
  accounts: contend,
  orders: order,
  own,
  feeds: post,
  threads: discuss,
  carts: shop,
  profiles: edit,
  mixed: mix,
};

/** Runs all clients on random groups and rooms until the round ends. */
export async function work(
  arena: RoundContext,
  args: { clients: number; round: number },
): Promise<void> {
  const clients = Array.from({ length: args.clients }, (_, index) => {
    const client = new Client(arena, index);
    const seats = groupNames.map((name) =>
      roomsOf(groups[name], args.round).map(
        (keys) => new RoomSession(groups[name], keys, client.newSession()),
      ),
    );
    return { client, seats };
  });
  await Promise.all(
    clients.map(({ client, seats }) =>
      repeat(arena, async () => {
        const group = pickGroup(client);
        const room = Math.floor(client.random.next() * seats[group]!.length);
        const others = clients.map((other) => other.seats[group]![room]!);
        await steps[groupNames[group]!](client, seats[group]![room]!, others);
      }),
    ),
  );
}

const weightOfAll = groupNames.reduce((sum, name) => sum + groups[name].weight, 0);

function pickGroup({ random }: Client): number {
  let left = random.next() * weightOfAll;
  const at = groupNames.findIndex((name) => (left -= groups[name].weight) < 0);
  return Math.max(at, 0);
}

/** Picks a key, biased toward the first ones. */
function pickHot(client: Client, keys: readonly string[]): string {
  return keys[Math.floor(client.random.next() * client.random.next() * keys.length)]!;
}

/** Returns the last value seen, or null if there were none or several. */
function lastShown(seat: RoomSession, key: string): number | null {
  const values = seat.known.get(key)?.values ?? [];
  return values.length === 1 ? values[0]! : null;
}

async function contend(client: Client, seat: RoomSession): Promise<void> {
  const key = pickHot(client, seat.keys);
  const roll = client.random.next();
  const value = client.arena.newValue();
  if (roll < 0.4) await client.read(seat, key);
  else if (roll < 0.6) await client.write(seat, key, { op: 'write', value });
  else if (roll < 0.95) {
    await client.write(seat, key, { op: 'cas', expected: lastShown(seat, key), value });
  } else await client.write(seat, key, { op: 'delete' });
}

/** Reads or writes with the given probabilities, and otherwise deletes. */
async function readOrWrite(
  client: Client,
  seat: RoomSession,
  shares: { forget: number; read: number; write: number },
): Promise<void> {
  const key = client.pick(seat.keys);
  if (client.random.next() < shares.forget) seat.known.delete(key);
  const roll = client.random.next();
  const isDelete = roll >= shares.read + shares.write;
  // A delete needs a context, so read first.
  const isRead = roll < shares.read || (isDelete && !seat.group.blind && !seat.known.has(key));
  if (isRead) await client.read(seat, key);
  else if (isDelete) await client.write(seat, key, { op: 'delete' });
  else await client.write(seat, key, { op: 'write', value: client.arena.newValue() });
}

const otherQuorums = ['ALL', 'LOCAL_QUORUM', 'EACH_QUORUM'] as const;

/** Uses QUORUM and occasionally another quorum level. In a keyspace without regions, all satisfy the same checks. */
async function order(client: Client, seat: RoomSession): Promise<void> {
  const roll = client.random.next();
  const key = client.pick(seat.keys);
  const level = client.pick(otherQuorums);
  if (roll < 0.2) await client.read(seat, key, level);
  else if (roll < 0.4) {
    await client.write(seat, key, { op: 'write', value: client.arena.newValue(), level });
  } else await readOrWrite(client, seat, { forget: 0.05, read: 0.55, write: 0.4 });
}

function own(client: Client, seat: RoomSession): Promise<void> {
  return readOrWrite(client, seat, { forget: 0, read: 0.5, write: 0.5 });
}

/** Occasionally reads a whole room in a new session, which must see a consistent state. */
async function post(client: Client, seat: RoomSession): Promise<void> {
  if (client.random.next() > 0.1) {
    return readOrWrite(client, seat, { forget: 0.1, read: 0.35, write: 0.6 });
  }
  seat.restart(client.newSession());
  const keys = client.random.next() < 0.5 ? seat.keys : seat.keys.toReversed();
  for (const key of keys) await client.read(seat, key);
}

/** Passes tokens between clients. */
async function discuss(
  client: Client,
  seat: RoomSession,
  others: readonly RoomSession[],
): Promise<void> {
  const roll = client.random.next();
  if (roll < 0.2) seat.adopt(client.pick(others));
  else if (roll < 0.22) seat.restart(client.newSession());
  return readOrWrite(client, seat, { forget: 0.1, read: 0.4, write: 0.55 });
}

function shop(client: Client, seat: RoomSession): Promise<void> {
  return readOrWrite(client, seat, { forget: 0.1, read: 0.35, write: 0.55 });
}

function edit(client: Client, seat: RoomSession): Promise<void> {
  return readOrWrite(client, seat, { forget: 0, read: 0.3, write: 0.58 });
}

/** Mixes ordinary and LINEARIZABLE requests on the same keys. */
async function mix(client: Client, seat: RoomSession): Promise<void> {
  const key = client.pick(seat.keys);
  if (client.random.next() < 0.1) seat.known.delete(key);
  const roll = client.random.next();
  const value = client.arena.newValue();
  const level = 'LINEARIZABLE';
  if (roll < 0.2) await client.read(seat, key);
  else if (roll < 0.35) await client.read(seat, key, level);
  else if (roll < 0.6) await client.write(seat, key, { op: 'write', value });
  else if (roll < 0.75) await client.write(seat, key, { op: 'write', value, level });
  else if (roll < 0.92) {
    await client.write(seat, key, { op: 'cas', expected: lastShown(seat, key), value });
  } else if (roll < 0.95) await client.write(seat, key, { op: 'delete', level });
  else if (seat.known.has(key)) await client.write(seat, key, { op: 'delete' });
}
