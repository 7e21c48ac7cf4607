import { StoreError, type ErrorCode } from '../../../../src/base/errors.ts';
import type { Keyspace } from '../../../../src/data/metadata/keyspaces/keyspace.ts';
import type { LevelName } from '../../../../src/data/metadata/levels.ts';
import type { EntryResult } from '../../../../src/data/service/store.ts';
import type { Device, Request, Response, Snapshot } from './device.ts';

export interface Target {
  readonly keyspace: Keyspace;
  readonly key: string;
}

interface Intent {
  /** The owner to assign. Undefined deletes the key. */
  readonly owner: string | undefined;
  /** The state whose context the write carries. */
  readonly basis: Snapshot | undefined;
}

type Method = 'put' | 'putMany' | 'update' | 'delete' | 'compareAndSet';

const levels: readonly LevelName[] = ['ONE', 'SESSION', 'QUORUM', 'QUORUM', 'ALL', 'LINEARIZABLE'];

export const nameOf = ({ keyspace, key }: Target): string => `${keyspace.name}:${key}`;

function toResponse(result: EntryResult & { applied?: boolean }): Response {
  return { entries: [result.entry], session: result.session, applied: result.applied ?? true };
}

export async function read(device: Device, target: Target, level = device.pick(levels)) {
  const { caller } = device;
  const { key } = target;
  const keyspace = target.keyspace.name;
  const isRange = level !== 'LINEARIZABLE' && device.chance(0.2);
  const send: Request['send'] = async (store, options) => {
    if (!isRange) return toResponse(await store.get(caller, { keyspace, key }, options));
    const { edges, session } = await store.range(caller, { keyspace, prefix: key }, options);
    return { entries: edges.map(({ entry }) => entry), session };
  };
  const label = isRange ? 'range' : 'get';
  await device.attempt({ op: 'read', key: nameOf(target) }, { label, level, send });
}

/** Sends a write through a random method, at a random level. */
export function write(device: Device, target: Target, intent: Intent): Promise<void> {
  const { world } = device;
  const { conflicts, replication, strictContext } = target.keyspace;
  const { owner, basis } = intent;
  const isMerged = conflicts === 'MERGE';
  const method = device.pick<Method>([
    ...(owner === undefined ? (['delete', 'delete'] as const) : (['put', 'put'] as const)),
    ...(owner !== undefined && isMerged ? (['update', 'update'] as const) : []),
    device.pick(['putMany', 'compareAndSet'] as const),
  ]);
  const isConsensus = replication === 'LEADER' || method === 'compareAndSet';
  const level = isConsensus ? 'LINEARIZABLE' : device.pick(levels);
  const isReplacing = method !== 'update' && method !== 'compareAndSet';
  const overwrite = isReplacing && device.chance(0.05);
  const isStrict = strictContext && !overwrite;
  // `overwrite` does not widen a deletion that has a context; it only lifts `strictContext`.
  const isBlind = (level === 'LINEARIZABLE' && !isStrict) || (owner ? overwrite : !basis);
  const id = world.newValue();
  const idempotencyKey = device.chance(0.7) ? `write-${id}` : undefined;
  const send = sender(device, target, { ...intent, id, method, overwrite, idempotencyKey });
  const label = `${method} ${id} (owner ${owner}, saw ${basis?.marks.join() ?? 'no context'})`;
  return device.submit(
    {
      ...{ id, user: device.user!, key: nameOf(target), owner, isMerged },
      seen: basis?.marks ?? [],
      replacesAll: isReplacing && isBlind,
      allowsSibling: !isMerged && !isStrict && level !== 'LINEARIZABLE',
      ...{ isSibling: false, start: world.history.tick(), end: Infinity, status: 'unknown' },
    },
    { label: overwrite ? `overwriting ${label}` : label, level, send },
    idempotencyKey !== undefined,
  );
}

function sender(
  { caller, user }: Device,
  target: Target,
  args: Intent & { id: number; method: Method; overwrite: boolean; idempotencyKey?: string },
): Request['send'] {
  const { owner, basis, id, method, overwrite, idempotencyKey } = args;
  const keyspace = target.keyspace.name;
  const ref = { keyspace, key: target.key, idempotencyKey };
  const replacing = { ...ref, context: basis?.context, overwrite };
  const kept = target.keyspace.conflicts === 'MERGE' ? basis?.value : {};
  const value = owner && JSON.stringify({ ...kept, owner, [`m${id}`]: 1 });
  const expect = basis?.value ? { context: basis.context } : { absent: true };
  const keepsOwner = owner === user && basis?.value !== undefined;
  const changes = [
    { kind: 'increment', path: `/m${id}`, value: '1' } as const,
    ...(keepsOwner ? [] : [{ kind: 'set', path: '/owner', value: `"${owner}"` } as const]),
  ];
  const senders: Record<Method, (...args: Parameters<Request['send']>) => Promise<EntryResult>> = {
    put: (store, options) => store.put(caller, { ...replacing, value: value! }, options),
    update: (store, options) => store.update(caller, { ...ref, changes }, options),
    delete: (store, options) => store.delete(caller, replacing, options),
    compareAndSet: (store, options) =>
      store.compareAndSet(caller, { ...ref, expect, value }, options),
    async putMany(store, options) {
      const items = [{ ...replacing, value: value ?? null }];
      const { results, session } = await store.putMany(caller, { keyspace, items }, options);
      const item = results[0]!;
      if ('result' in item)
        return { entry: item.result.entry, receipt: item.result.receipt, session };
      const { code, message, outcome } = item.error;
      throw new StoreError(code as ErrorCode, message, { outcome });
    },
  };
  return async (store, options) => toResponse(await senders[method](store, options));
}
