import type { AssembledStore } from '../../../src/app/assembly/store.ts';
import type { CellRef, Replica } from '../../../src/replication/replica/replica.ts';
import type { Control } from './controls.ts';
import type { Defects } from './defects.ts';
import { withOverrides } from './stores.ts';
import { without } from './transactions.ts';

/** Gives each gateway claims of its own, so that it misses the names that were taken through the others. */
const withPrivateClaims: NonNullable<Defects['link']> = (link, { process }) => {
  const own = (ref: CellRef): CellRef =>
    ref.storageName === 'claims' ? { ...ref, storageName: `claims of ${process.name}` } : ref;
  return withOverrides<Replica>(link, {
    read: (ref, ...args) => link.read(own(ref), ...args),
    readMany: (refs, ...args) => link.readMany(refs.map(own), ...args),
    readDigests: (refs, ...args) => link.readDigests(refs.map(own), ...args),
    prepare: (ref, ...args) => link.prepare(own(ref), ...args),
    swap: (ref, ...args) => link.swap(own(ref), ...args),
  });
};

const withHiddenFallbackRows: NonNullable<Defects['link']> = (link, { world }) =>
  withOverrides<Replica>(link, {
    async scan(request, options) {
      const page = await link.scan(request, options);
      const keyspace = world.keyspaces.find(({ name }) => name === request.storageName);
      if (!keyspace || request.index !== undefined) return page;
      const cells = page.cells.filter(({ key }) => world.owners(keyspace, key).includes(link.id));
      return { ...page, cells };
    },
  });

function withUncheckedProposals({ cluster, store }: AssembledStore) {
  for (const replica of cluster.replicas) {
    const swap = replica.swap.bind(replica);
    replica.swap = (ref, request, options) =>
      swap(ref, replica.votes ? request : { ...request, decidedFor: undefined }, options);
  }
  return store;
}

function withoutInstalledCatalogs({ repair, store }: AssembledStore) {
  repair.installCatalogs = () => Promise.resolve();
  return store;
}

export const uniqueControls: readonly Control[] = [
  {
    name: 'gateways do not share the claims on unique values',
    ...{ scenario: 'unique-names', violation: /^lasting duplicate name/ },
    defects: () => ({ link: withPrivateClaims }),
  },
  {
    name: 'a transaction reads the clock again for each wave of keys',
    ...{ scenario: 'unique-names', violation: /^lasting duplicate name/ },
    defects: without('oneTime', 'keepExpiredClaims'),
  },
  {
    name: 'a name is taken from an expired key that a slower clock still shows',
    ...{ scenario: 'unique-names', violation: /^duplicate name/ },
    defects: without('keepExpiredClaims'),
  },
  {
    name: 'the build overlooks a row on a fallback',
    ...{ scenario: 'unique-build', violation: /^duplicate name.* of loose/ },
    defects: () => ({ link: withHiddenFallbackRows }),
  },
  {
    name: 'a wiped replica stores proposals before it has its catalogs',
    ...{ scenario: 'unique-build', violation: /^duplicate name.* of strict/ },
    defects: () => ({ store: withUncheckedProposals }),
  },
  {
    name: 'a wiped replica mints before it has its catalogs',
    ...{ scenario: 'unique-build', violation: /^duplicate name.* of raised/ },
    defects: () => ({ store: withoutInstalledCatalogs }),
  },
];
