import { encodeCell } from '../../src/replication/causality/cell-codec.ts';
import { visibleVersions } from '../../src/replication/causality/cell.ts';
import { mergedVersions } from '../../src/replication/merging/merged-cell.ts';
import type { Keyspace } from '../../src/data/metadata/keyspaces/keyspace.ts';
import type { StoredCell } from '../../src/replication/replica/replica.ts';
import type { FinalState } from './checkers/siblings.ts';
import { valuesIn } from './history.ts';
import type { World } from './world/world.ts';

type Held = FinalState extends ReadonlyMap<string, infer Cells> ? Cells : never;
type HeldCell = Held extends ReadonlyMap<string, infer One> ? One : never;

/** Returns the cells that each key's replicas currently hold. */
export function finalState(world: World, keyspace: Keyspace): FinalState {
  const { initialMembers, regions } = world.options;
  return initialMembers !== undefined || regions
    ? copies(world, keyspace)
    : ownRows(world, keyspace);
}

/** Returns the cells of each replica, limited to the keys it owns. */
export function ownRows(world: World, keyspace: Keyspace): FinalState {
  return new Map(
    world.servers.map(({ id }) => {
      const own = rowsOf(world, keyspace, id).filter(({ isOwner }) => isOwner);
      return [id, new Map(own.map(({ key, held }) => [key, held]))];
    }),
  );
}

/** Like `ownRows`, but indexed by position in the preference list, for scenarios with moves or regions. */
function copies(world: World, keyspace: Keyspace): FinalState {
  const places = Array.from(
    { length: keyspace.replicationFactor },
    () => new Map<string, HeldCell>(),
  );
  for (const { id } of world.servers)
    for (const { key, held } of rowsOf(world, keyspace, id))
      places[world.owners(keyspace, key).indexOf(id)]?.set(key, held);
  return new Map(places.map((cells, place) => [`copy ${place + 1}`, cells]));
}

/**
 * Finds rows on replicas that no longer own their keys. Ignores rows that a restore put back on a former member,
 * because no gateway manages it.
 */
export function leftovers(
  world: World,
  keyspace: Keyspace,
  leavesStrays = false,
): readonly string[] {
  const members = world.gateways[0]!.assembled.cluster.members.map(({ id }) => id);
  const nameOf = (key: string): string => [keyspace.tenant, keyspace.storageName, key].join('\0');
  return world.servers.flatMap(({ id, broughtBack }) =>
    rowsOf(world, keyspace, id)
      .filter(({ isOwner }) => !isOwner)
      .filter(({ key }) => (members.includes(id) ? !leavesStrays : !broughtBack.has(nameOf(key))))
      .map(({ key }) => `after the faults ended, ${id} still holds ${key}, which has moved`),
  );
}

/** Returns whether a restore put moved rows back on a member. The mover does not remove those. */
export function hasRestoredStrays(world: World, keyspace: Keyspace): boolean {
  const members = world.gateways[0]!.assembled.cluster.members.map(({ id }) => id);
  return world.servers.some(
    ({ id, broughtBack }) =>
      members.includes(id) &&
      broughtBack.size > 0 &&
      rowsOf(world, keyspace, id).some(
        ({ key, isOwner }) =>
          !isOwner && broughtBack.has([keyspace.tenant, keyspace.storageName, key].join('\0')),
      ),
  );
}

function rowsOf(
  world: World,
  keyspace: Keyspace,
  server: string,
): readonly { key: string; isOwner: boolean; held: HeldCell }[] {
  const { replica } = world.servers.find(({ id }) => id === server)!;
  return [...replica.snapshot()].flatMap(([name, stored]) => {
    const [tenant, storageName, key = ''] = name.split('\0');
    const isHere = tenant === keyspace.tenant && storageName === keyspace.storageName;
    if (!isHere || stored.cell.context.size === 0) return [];
    const isOwner = world.owners(keyspace, key).includes(server);
    return [{ key, isOwner, held: heldOf(stored, keyspace) }];
  });
}

function heldOf({ cell }: StoredCell, { conflicts }: Keyspace): HeldCell {
  const { siblings, context } = encodeCell(cell);
  const versions = conflicts === 'MERGE' ? mergedVersions(cell, 0) : visibleVersions(cell);
  const values = versions.flatMap(({ value }) => valuesIn(value));
  return { text: `${siblings} ${context}`, values };
}
