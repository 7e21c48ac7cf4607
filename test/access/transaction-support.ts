import { intentOf } from '../../src/replication/causality/cell.ts';
import { StoreError } from '../../src/base/errors.ts';
import { revisionOf } from '../../src/data/service/entry.ts';
import { admin, rules, withAccess } from './support.ts';

const linearizable = { minimumWriteLevel: 'LINEARIZABLE', defaultWriteLevel: 'LINEARIZABLE' };

/** Users can join and leave the board `open` themselves. */
const teamRules = [
  { keys: 'open/{user}', allow: ['READ', 'CREATE', 'UPDATE', 'DELETE'], when: 'auth.sub == user' },
];
const teamRule = {
  keys: 'cards/{id}',
  allow: ['READ', 'CREATE', 'UPDATE'],
  when: "exists('teams', 'open/' + auth.sub)",
};
const valueLookupRule = {
  keys: 'notes/{id}',
  allow: ['READ', 'UPDATE'],
  when: "exists('teams', value.team + '/' + auth.sub)",
};

/** Like `withAccess`, where `app` and the further keyspace `teams` allow transactions. */
export function withTransactions(body, settings = {}, teamSettings = {}) {
  return withAccess(
    async ({ world, here, there }) => {
      const teams = { ...linearizable, rules: teamRules, ...teamSettings };
      await world.createKeyspace('t', 'teams', teams);
      await body({ world, here: extend(here, world), there: extend(there, world) });
    },
    { ...linearizable, rules: [...rules, teamRule, valueLookupRule], ...settings },
  );
}

/** A key is in `app`, unless it is written as `keyspace:key`. */
export function ref(name) {
  const [key, keyspace = 'app'] = name.split(':').reverse();
  return { keyspace, key };
}
export const put = (name, value) => ({ ...ref(name), kind: 'put', value: JSON.stringify(value) });
export const remove = (name) => ({ ...ref(name), kind: 'delete' });
export const absent = (name) => ({ ...ref(name), expect: { absent: true } });
export const equals = (name, value) => ({ ...ref(name), expect: { value: JSON.stringify(value) } });

export const valuesIn = ({ entries }) =>
  entries.map(({ live }) => (live[0] ? JSON.parse(live[0].value) : null));

function extend(gateway, world) {
  const { store } = gateway;
  const transact = (caller, args, options = {}, scope = {}) =>
    store.transact(caller, { checks: [], writes: [], ...args }, options, scope);
  const snapshot = (caller, names, options = {}, scope = {}) =>
    store.snapshot(caller, { keys: names.map(ref) }, options, scope);
  const stored = async (...names) => valuesIn(await snapshot(admin, names));
  const isLocked = async (name) =>
    (await store.copies(admin, ref(name), {})).every(({ cell }) => intentOf(cell));

  /** Starts a transaction, and stops it with `write` prepared. Returns a function that commits or aborts it. */
  async function prepare(write) {
    const { promise, resolve } = Promise.withResolvers();
    let isAllowed = false;
    const guard = {
      canWrite: () => isAllowed,
      canRead: () => true,
      canReplace: () => true,
      denial: () => new StoreError('FORBIDDEN', 'The test has not allowed this write.'),
      refresh: async () => (isAllowed = await promise),
    };
    const writes = [write, { ...put('teams:~gate', 1), guard }];
    const running = transact(admin, { writes }, { timeoutMs: 20_000 }).catch((error) => error);
    while (!(await isLocked(`${write.keyspace}:${write.key}`))) await world.sleep(1);
    return (commits) => {
      resolve(commits);
      return running;
    };
  }

  /** Returns all that a caller can observe of a request. */
  const observe = (caller, request) =>
    request.then(
      (result) => ({
        ...result,
        session: result.session,
        entries: result.entries.map((entry) => ({
          live: entry.live.map(({ value }) => value),
          revision: revisionOf(entry.cell),
          context: store.contextOf(entry, caller),
        })),
      }),
      ({ code, message, details }) => ({ code, message, details }),
    );
  return { ...gateway, transact, snapshot, stored, isLocked, prepare, observe };
}
