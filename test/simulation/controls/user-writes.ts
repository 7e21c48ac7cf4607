import { PI } from '../../../src/replication/causality/dot.ts';
import type { Store } from '../../../src/data/service/store.ts';
import { maxSeats } from '../checkers/user-writes.ts';
import {
  editAfterRevocation,
  editOfLosingProposal,
  editOfReplacedRecord,
} from '../scripts/user-writes.ts';
import type { Control } from './controls.ts';
import type { Defects } from './defects.ts';
import { withOverrides } from './stores.ts';

/** Replaces methods of the store below the access rules. */
function overriding(methods: (store: Store) => Partial<Store>): () => Defects {
  return () => ({ store: ({ store }) => withOverrides(store, methods(store)) });
}

function withShape(args, changes: object) {
  const { record } = args;
  return record ? { ...args, record: { ...record, shape: { ...record.shape, ...changes } } } : args;
}

const trustingMutableField = overriding((store) => ({
  update(caller, { guard, ...args }, options) {
    const decideFixed = (before, fields) => guard.decideFixed(before, [...fields, 'isOpen']);
    return store.update(caller, { ...args, guard: guard && { ...guard, decideFixed } }, options);
  },
}));

/** Checks the bound on a read, and then increments without consensus. */
const checkingBoundOnRead = overriding((store) => ({
  async update(caller, args, options) {
    const increment = args.changes.find(({ path }) => path === '/seats');
    if (!increment || !args.record) return store.update(caller, args, options);
    const { entry } = await store.get({ tenant: caller.tenant }, args, { level: 'LOCAL_QUORUM' });
    const seats = JSON.parse(entry.live[0]?.value ?? '{}').seats + Number(increment.value);
    const fields = args.record.shape.fields.map(({ bounds: _, ...field }) => field);
    const fits = seats >= 0 && seats <= maxSeats;
    return store.update(caller, fits ? withShape(args, { fields }) : args, options);
  },
}));

/** Changes each version of a post on its way to a replica. */
function storing(change: (version) => object): () => Defects {
  return () => ({
    link: (link) =>
      withOverrides(link, {
        swap(ref, request, options) {
          const next = { ...request.next, siblings: request.next.siblings.map(change) };
          return link.swap(
            ref,
            ref.storageName === 'Post' ? { ...request, next } : request,
            options,
          );
        },
      }),
  });
}

const markingEveryProposal = storing((version) =>
  version.dot.actor === PI ? { ...version, isChosen: true } : version,
);

const omittingCreation = storing((version) =>
  version.parts ? { ...version, parts: { ...version.parts, created: undefined } } : version,
);

const scenario = 'user-writes';

export const userWriteControls: readonly Control[] = [
  {
    name: 'a generated ID omits the user',
    scenario,
    violation: /two owners/,
    defects: () => ({ idInputs: { user: 'anyone' } }),
  },
  {
    name: 'a generated ID omits the input',
    scenario,
    violation: /immutable topic/,
    defects: () => ({ idInputs: { input: {} } }),
  },
  {
    name: 'a mutable field is treated as fixed',
    scenario,
    script: editAfterRevocation,
    violation: /the rules deny .* after/,
    defects: trustingMutableField,
  },
  {
    name: 'a bounded counter is incremented without consensus',
    scenario,
    violation: /cross the bound/,
    defects: checkingBoundOnRead,
  },
  {
    name: 'a proposal is marked as chosen before it is',
    scenario,
    script: editOfLosingProposal,
    violation: /lost|count as|cross the bound/,
    defects: markingEveryProposal,
  },
  {
    name: 'a record under a reused ID does not name its creation',
    scenario,
    script: editOfReplacedRecord,
    violation: /changed the record of/,
    defects: omittingCreation,
  },
];
