import type { AssembledStore } from '../../src/app/assembly/store.ts';
import type { Edit } from '../../src/replication/merging/edit.ts';
import { Bench, me } from '../support/bench.ts';

export const keyspace = 'lists';
export const key = 'weekend';

/** Creates a MERGE keyspace with one key and two gateways. */
export async function world(settings = {}) {
  const bench = new Bench();
  await bench.keyspace(keyspace, { conflicts: 'MERGE', ...settings });
  const [one, other] = [bench.addGateway(), bench.addGateway()];
  const put = ({ store }: AssembledStore, value: unknown, more = {}, asked = {}) =>
    store.put(me, { keyspace, key, value: JSON.stringify(value), ...more }, asked);
  const update = ({ store }: AssembledStore, changes: readonly Edit[], more = {}, asked = {}) =>
    store.update(me, { keyspace, key, changes, ...more }, asked);
  const get = async (gateway = one, asked = {}) => {
    const { entry } = await bench.run(gateway.store.get(me, { keyspace, key }, asked));
    const values = entry.live.map(({ value }) => JSON.parse(value!));
    return { entry, values, value: values[0], context: gateway.store.contextOf(entry) };
  };
  return { bench, one, other, put, update, get };
}

export const edit = (kind: Edit['kind'], path: string, value: unknown = null): Edit => ({
  ...{ kind, path },
  value: JSON.stringify(value),
});
