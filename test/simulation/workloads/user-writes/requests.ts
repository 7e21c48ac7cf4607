import type { LevelName } from '../../../../src/data/metadata/levels.ts';
import { firstMark, firstTitle, type RecordWrite } from '../../checkers/user-writes.ts';
import type { Device, Request } from './device.ts';

const initial = { title: firstTitle, isOpen: true, isShared: true, marks: [firstMark] };

/** Users who pass the same `key` and `topic` send identical requests. */
export function creation(
  { user }: Device,
  args: { key: string | undefined; topic: string; level: LevelName; ttlSeconds?: number },
): Request {
  const { key: idempotencyKey, topic, level, ttlSeconds } = args;
  const facts = { creates: { authorId: user!, topic }, expires: ttlSeconds !== undefined };
  const input = { ...initial, topic, likes: 0, seats: 0 };
  return { action: 'create', input, idempotencyKey, level, ttlSeconds, facts };
}

/** A WRITER's creation for another user. */
export function importing(device: Device, id: string, authorId: string): Request {
  const creates = { authorId, topic: `import ${device.world.newValue()}` };
  return {
    action: 'create',
    input: { ...initial, ...creates, id, likes: 0, seats: 0 },
    idempotencyKey: creates.topic,
    level: device.pick(['ONE', 'QUORUM', 'LINEARIZABLE']),
    isGeneric: device.chance(0.3),
    facts: { creates },
  };
}

type Changes = Pick<RecordWrite, 'seats' | 'revokes' | 'setsTitle'>;

export function update(device: Device, id: string, level: LevelName, changes: Changes): Request {
  const number = device.world.newValue();
  const { seats, revokes, setsTitle = false } = changes;
  const removesFirstMark = device.chance(0.2);
  const input = {
    marks: { add: [number], remove: removesFirstMark ? [firstMark] : [] },
    likes: { increment: 1 },
    ...(setsTitle && { title: `title ${number}` }),
    ...(seats && { seats: { increment: seats } }),
    ...(revokes && { [revokes]: false }),
  };
  const facts = { ...changes, number, setsTitle, removesFirstMark };
  return { action: 'update', id, input, level, facts, ...howToSend(device) };
}

export function deletion(device: Device, id: string, level: LevelName): Request {
  return { action: 'delete', id, level, ...howToSend(device) };
}

function howToSend(device: Device): Pick<Request, 'idempotencyKey' | 'isGeneric'> {
  const idempotencyKey = device.chance(0.6) ? `key ${device.world.newValue()}` : undefined;
  // A WRITER's generic deletion also succeeds if there is no record, so its response would prove nothing.
  return { idempotencyKey, isGeneric: device.user !== undefined && device.chance(0.2) };
}
