import type { Cell, Sibling } from '../../../src/replication/causality/cell.ts';
import { formatDot } from '../../../src/replication/causality/dot.ts';
import {
  decodeDocument,
  encodeDocument,
} from '../../../src/replication/merging/stored-document.ts';
import { refIn } from '../../../src/replication/repair/anti-entropy/repair-keyspace.ts';
import { toEntry } from '../../../src/data/service/entry.ts';
import type { Caller, Store } from '../../../src/data/service/store.ts';
import {
  cascadeBesideMove,
  editAfterMove,
  importAfterPartialPurge,
  listAcrossSplit,
  listOfOnlyChild,
} from '../scripts/application.ts';
import type { World } from '../world/world.ts';
import type { Control } from './controls.ts';
import type { Defects } from './defects.ts';
import { onOldReplicas } from './feeds.ts';
import { silentAboutTrimming } from './logs.ts';
import { withOverrides } from './stores.ts';
import { finish } from '../../../src/base/runtime/time-slices.ts';
import { memoize } from '../../../src/base/runtime/memoize.ts';
import type { Keyspace } from '../../../src/data/metadata/keyspaces/keyspace.ts';
import { defaultColor } from '../checkers/application/marks.ts';

/** Replaces methods of the store below the access rules, which lookups and cascades use too. */
function overriding(methods: (store: Store, world: World) => Partial<Store>): () => Defects {
  return () => ({ store: ({ store }, world) => withOverrides(store, methods(store, world)) });
}

/** Where the attempts of several retried writes meet, drops the values that they set. */
function withoutCrossedAttempts(cell: Cell): Cell {
  const retried = [...(cell.outcomes?.values() ?? [])].filter(({ edited }) => edited?.[1]);
  if (cell.siblings.length < 2 || retried.length < 2) return cell;
  const attempts = new Set(
    retried.flatMap(({ edited }) =>
      edited!.map(([actor, counter]) => formatDot({ actor, counter })),
    ),
  );
  const undo = (version: Sibling): Sibling => {
    const parts = finish(decodeDocument(version)).parts.filter(
      ({ kind, dot }) => kind !== 'leaf' || !attempts.has(formatDot(dot)),
    );
    return { ...version, ...finish(encodeDocument({ parts }, version.dot)) };
  };
  return { ...cell, siblings: cell.siblings.map(undo) };
}

function undoingCrossedRetries(): Defects {
  return {
    link: (link) =>
      withOverrides(link, {
        swap(ref, request, options) {
          // Boards have no index, whose terms would have to change too.
          if (ref.storageName !== 'Board') return link.swap(ref, request, options);
          return link.swap(
            ref,
            { ...request, next: withoutCrossedAttempts(request.next) },
            options,
          );
        },
      }),
  };
}

/** Users and the server have a role, and cascades do not. */
const isCascade = ({ role }: Caller): boolean => role === undefined;

/** Makes a cascade's writes unconditional, which has the effect of a move that consensus does not order. */
const overwritingMoves = overriding((store) => {
  const unconditional = (caller, args) =>
    isCascade(caller) ? { ...args, context: undefined } : args;
  return {
    update: (caller, args, options, scope) =>
      store.update(caller, unconditional(caller, args), options, scope),
    delete: (caller, args, options, scope) =>
      store.delete(caller, unconditional(caller, args), options, scope),
  };
});

/** Brings a task back after its cascade if one replica had it on another board. */
const writingMovesBack = overriding((store, world) => ({
  async delete(caller, args, options, scope) {
    const { keyspace, key } = args;
    if (!isCascade(caller) || keyspace !== 'Task')
      return store.delete(caller, args, options, scope);
    const { entry } = await store.get(caller, args, { level: 'QUORUM' });
    const { boardId } = JSON.parse(entry.live[0]?.value ?? '{}');
    const value = world.servers
      .flatMap(({ replica }) => replica.snapshot().get(`${caller.tenant}\0Task\0${key}`) ?? [])
      .flatMap(({ cell }) => cell.siblings.map((version) => version.value))
      .find((text) => text && JSON.parse(text).boardId !== boardId);
    const writeBack = () => store.put(caller, { keyspace, key, value, overwrite: true }, options);
    if (value)
      void world
        .sleep(2_000)
        .then(writeBack)
        .catch(() => undefined);
    return store.delete(caller, args, options, scope);
  },
}));

/** Stores the default only if there is no record, which is harmless without a race. */
const upsertingDefaults = overriding((store) => ({
  async update(caller, args, options, scope) {
    const { record, changes } = args;
    if (record?.action !== 'upsert' || changes.some(({ path }) => path === '/color'))
      return store.update(caller, args, options, scope);
    const { entry } = await store.get(caller, args, { level: 'QUORUM' });
    const color = { kind: 'set', path: '/color', value: JSON.stringify(defaultColor) };
    const all = entry.live.length > 0 ? changes : [...changes, color];
    return store.update(caller, { ...args, changes: all }, options, scope);
  },
}));

const repeatingBatches = overriding((store) => ({
  putMany(caller, args, options, scope) {
    const items = args.items.map((item) =>
      item.changes ? { ...item, idempotencyKey: undefined } : item,
    );
    return store.putMany(caller, { ...args, items }, options, scope);
  },
}));

const skippingReferences = overriding((store) => ({
  update: (caller, args, options, scope) =>
    store.update(caller, args, options, { ...scope, checkReferences: undefined }),
}));

/** Gives every private field another condition. */
function readingFieldsWhen(when: string): () => Defects {
  const rewrite = memoize((keyspace: Keyspace) => {
    const fieldRules = keyspace.model!.fieldRules!.map((rule) => ({ ...rule, when }));
    return { ...keyspace, model: { ...keyspace.model!, fieldRules } };
  });
  return () => ({
    store({ store, directory }) {
      const findRecent = directory.findRecent.bind(directory);
      directory.findRecent = async (tenant, name) => {
        const keyspace = await findRecent(tenant, name);
        return keyspace?.model?.fieldRules ? rewrite(keyspace) : keyspace;
      };
      return store;
    },
  });
}

const waitingForAll = overriding((store) => ({
  findEach: (caller, args, options, scope) =>
    store.findEach(caller, args, isCascade(caller) ? { ...options, level: 'ALL' } : options, scope),
}));

const shorteningLists = overriding((store) => ({
  async find(caller, args, options, scope) {
    const page = await store.find(caller, args, options, scope);
    return isCascade(caller) ? page : { ...page, edges: page.edges.slice(1) };
  },
}));

const reusingLookups = overriding((store, { schedule }) => {
  const recent = new Map<string, { untilMs: number; result }>();
  return {
    async getMany(caller, args, options, scope) {
      if (!args.isLookup) return store.getMany(caller, args, options, scope);
      const name = JSON.stringify(args);
      if ((recent.get(name)?.untilMs ?? 0) <= schedule.nowMs) {
        const untilMs = schedule.nowMs + 1_000;
        recent.set(name, { untilMs, result: await store.getMany(caller, args, options, scope) });
      }
      return recent.get(name)!.result;
    },
  };
});

function listingStoredValues(): Defects {
  return {
    access(guard, store) {
      const guarded = guard(store);
      return withOverrides(guarded, {
        async range(caller, args, options, scope) {
          const page = await guarded.range(caller, args, options, scope);
          const edges = page.edges.map(({ entry, ...edge }) => {
            const { live } = toEntry(entry.keyspace, entry.key, { cell: entry.cell, nowMs: 0 });
            return { ...edge, entry: { ...entry, live } };
          });
          return { ...page, edges };
        },
      });
    },
  };
}

/** After a pause, briefly uses the rules and the model from before it. */
function keepingRulesWhileIdle(): Defects {
  return {
    store({ store, directory }, { schedule }) {
      const findRecent = directory.findRecent.bind(directory);
      const used = new Map<string, { atMs: number; keyspace; keptUntilMs: number }>();
      directory.findRecent = async (tenant, name) => {
        const [last, atMs] = [used.get(name), schedule.nowMs];
        if (last && atMs - last.atMs > 5_000)
          Object.assign(last, { atMs, keptUntilMs: atMs + 300 });
        if (last && atMs < last.keptUntilMs) return last.keyspace;
        const keyspace = await findRecent(tenant, name);
        used.set(name, { atMs, keyspace, keptUntilMs: 0 });
        return keyspace;
      };
      return store;
    },
  };
}

/** Purges each tombstone with the versions that it hides, and misses one replica. */
function purgingHiddenVersions(): Defects {
  return {
    store({ store, repair, deps }) {
      repair.reaper.reap = async (keyspace) => {
        const { tenant, storageName } = keyspace;
        const options = { deadlineMs: deps.clock.monotonicMs() + 5_000 };
        const request = { tenant, storageName, beforeMs: deps.clock.nowMs(), limit: 100 };
        let collected = 0;
        for (const replica of keyspace.primariesOf(0).slice(1))
          for (const { key } of await replica.listTombstones(request, options)) {
            const ref = refIn(keyspace, key);
            const { digest } = await replica.read(ref, options);
            if (await replica.collect(ref, digest, options)) collected += 1;
          }
        return { collected, kept: 0 };
      };
      return store;
    },
  };
}

/** Lets a scan of the tasks take only the keys of their first range. */
function missingSecondHalf(): Defects {
  return {
    store({ store, cluster }) {
      const placeScan = cluster.placeScan.bind(cluster);
      cluster.placeScan = (keyspace, bounds, maxFactor) => {
        const placed = placeScan(keyspace, bounds, maxFactor);
        const [to] = placed.splitKeys ?? [];
        if (keyspace.name !== 'Task' || to === undefined) return placed;
        const { targets, groups, shares, regions } = placeScan(keyspace, { to }, maxFactor);
        return { ...placed, targets, groups, shares, regions };
      };
      return store;
    },
  };
}

function ignoringChangeLogs(): Defects {
  return {
    link: (link) =>
      withOverrides(link, {
        async pollChanges(request, options) {
          const result = await link.pollChanges(request, options);
          return request.listedIn ? { ...result, changes: [] } : result;
        },
      }),
  };
}

function blankingCountDigests(): Defects {
  return {
    link: (link) =>
      withOverrides(link, {
        async countRows(request, options) {
          const reply = await link.countRows(request, options);
          return { ...reply, tallies: reply.tallies.map((tally) => ({ ...tally, digest: '' })) };
        },
      }),
  };
}

function ignoringFailedCalls(): Defects {
  return { handlers: (real) => ({ ...real, run: (call) => real.run(call).then(() => undefined) }) };
}

function ignoringVersions(): Defects {
  return { handlers: (real) => ({ ...real, run: (call) => real.run({ ...call, version: '' }) }) };
}

function notAwaitingCalls(): Defects {
  const signal = () => new AbortController().signal;
  return {
    handlers: (real) => ({ ...real, run: async (call) => void real.run({ ...call, signal }) }),
  };
}

/** Treats a late creation like any other. */
const ignoringUnusedKeys = overriding((store) => ({
  put: (caller, args, options, scope) =>
    store.put(caller, args, options, { ...scope, unusedKeys: undefined }),
}));

/** Keeps only the latest subtotals of a counter, whether or not they are confirmed. */
function droppingSubtotals(): Defects {
  const shorten = ({ parts, ...version }) => {
    const more = parts?.more?.map((part) =>
      part.plainSums ? { ...part, plainSums: part.plainSums.slice(-11) } : part,
    );
    return { ...version, ...(parts && { parts: more ? { ...parts, more } : parts }) };
  };
  return {
    link: (link) =>
      withOverrides(link, {
        swap(ref, request, options) {
          const next = { ...request.next, siblings: request.next.siblings.map(shorten) };
          return link.swap(
            ref,
            ref.storageName === 'Topic' ? { ...request, next } : request,
            options,
          );
        },
      }),
  };
}

const scenario = 'application';

export const applicationControls: readonly Control[] = [
  {
    name: 'retried edits undo each other',
    ...{ scenario, violation: /lacks title, which no write set/ },
    defects: undoingCrossedRetries,
  },
  {
    name: 'a cascade undoes an acknowledged move',
    ...{ scenario, violation: /(is missing|has lost its reference), although/ },
    defects: overwritingMoves,
  },
  {
    name: 'a cascade deletes a moved task and writes it back',
    ...{ scenario, violation: /^Comment .* is gone .* survives/ },
    script: cascadeBesideMove,
    defects: writingMovesBack,
  },
  {
    name: 'a cascade waits for every replica',
    ...{ scenario, violation: /outlives .* with a replica down/ },
    defects: waitingForAll,
  },
  {
    name: 'a list omits a child',
    ...{ scenario, violation: /in the list by parent .* is missing, although/ },
    script: listOfOnlyChild,
    defects: shorteningLists,
  },
  {
    name: 'an upsert writes a default',
    ...{ scenario, violation: /a default has replaced upsert/ },
    defects: upsertingDefaults,
  },
  {
    name: 'the retry of a batch changes its records again',
    ...{ scenario, violation: /miscounts update/ },
    defects: repeatingBatches,
  },
  {
    name: 'every user sees a private field',
    ...{ scenario, violation: /sees its secret/ },
    defects: readingFieldsWhen('true'),
  },
  {
    name: 'no user sees a private field',
    ...{ scenario, violation: /its owner misses its secret/ },
    defects: readingFieldsWhen('false'),
  },
  {
    name: 'an upsert skips its references',
    ...{ scenario, violation: /refers to a missing card/ },
    defects: skippingReferences,
  },
  {
    name: 'a scan ignores the change log',
    ...{ scenario, violation: /omits the card/ },
    defects: ignoringChangeLogs,
  },
  {
    name: 'a count trusts differing replicas',
    ...{ scenario, violation: /counts \d+ cards instead of/ },
    defects: blankingCountDigests,
  },
  {
    name: 'a lookup is older than the record that it reveals',
    ...{ scenario, violation: /when that user was no member/ },
    defects: reusingLookups,
  },
  {
    name: 'a user gets the members that a model does not declare',
    ...{ scenario, violation: /reveals the removed field/ },
    defects: listingStoredValues,
  },
  {
    name: 'an idle gateway keeps its rules and its model',
    ...{ scenario, violation: /reveals the removed field/ },
    defects: keepingRulesWhileIdle,
  },
  {
    name: 'a partial purge leaves the versions that a deletion hid',
    ...{ scenario, violation: /final audit .* misses import/ },
    script: importAfterPartialPurge,
    defects: purgingHiddenVersions,
  },
  {
    name: 'a late creation ignores a tombstone',
    ...{ scenario, violation: /^a late creation undid a deletion/ },
    defects: ignoringUnusedKeys,
  },
  {
    name: 'a replica drops unconfirmed subtotals',
    ...{ scenario, violation: /^a reused ID has/ },
    defects: droppingSubtotals,
  },
  {
    name: 'triggers do not scan after a gap in the logs',
    ...{ scenario, violation: /^the trigger of .* misses the last state/ },
    defects: () => ({ triggerLog: silentAboutTrimming }),
  },
  {
    name: 'a trigger that has failed is not called again',
    ...{ scenario, violation: /^the trigger of .* did not finish/ },
    defects: ignoringFailedCalls,
  },
  {
    name: 'a trigger is called again before it has returned',
    ...{ scenario, violation: /^the call for .* overlaps the call for/ },
    defects: notAwaitingCalls,
  },
  {
    name: "a trigger's idempotency key ignores the state",
    ...{ scenario, violation: /^the idempotency key .* comes with different states/ },
    defects: ignoringVersions,
  },
  {
    name: 'a query misses half of a split range',
    ...{
      scenario: 'application-growing',
      violation: /in the list by parent .* is missing, although/,
    },
    script: listAcrossSplit,
    defects: missingSecondHalf,
  },
  {
    name: "a page's subscription stays on the old replicas",
    ...{ scenario: 'application-growing', violation: /to Task .* is silent about update/ },
    script: editAfterMove,
    defects: () => ({ feedTopology: onOldReplicas }),
  },
  {
    name: 'a query across regions misses half of a split range',
    scenario: 'application-growing-regions',
    violation: /in the final audit .* is missing, although/,
    script: listAcrossSplit,
    defects: missingSecondHalf,
  },
];
