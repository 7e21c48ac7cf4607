import { beforeAll, describe, expect, test } from '@jest/globals';
import { planForKey, requiredOf } from '../../../src/replication/coordinator/plan.ts';
import { levels } from '../../../src/data/metadata/levels.ts';
import { resolveLevel } from '../../../src/data/service/request/request-plan.ts';
import { routeOf } from '../../../src/data/service/write/route.ts';
import { RegionBench } from '../../support/region-bench.ts';

const shape = { fields: [] };
const record = (action, more = {}) => ({ record: { action, shape, ...more } });

/** `replacesCurrent` is what `prepareWrite` sets for each action. */
const actions = {
  put: {},
  overwrite: { replacesCurrent: true },
  create: record('create', { isKeyGenerated: true }),
  createWithId: record('create'),
  update: { ...record('update'), replacesCurrent: true },
  delete: { ...record('delete'), replacesCurrent: true },
  withContext: { ...record('update'), replacesCurrent: true, hasContext: true },
};

const columns = {
  policy: ['SIBLINGS', 'MERGE', 'LWW'],
  level: Object.keys(levels),
  /** `value` stands for a rule that reads the stored value. */
  rule: ['none', 'value'],
  action: Object.keys(actions),
  idempotent: ['yes', 'no'],
  /** Three replicas without regions, or three in each of two regions. */
  regions: ['1', '2'],
};

/** Names that a table can use for several values. */
const groups = {
  single: ['ONE', 'READ_YOUR_WRITES', 'SESSION', 'CAUSAL'],
  regional: ['LOCAL_QUORUM', 'EACH_QUORUM'],
  plain: ['put', 'overwrite', 'create', 'delete'],
  reads: ['overwrite', 'update', 'delete'],
};

/** A row has one pattern for each of `columns`. The first row that matches a combination gives its result. */
const tables = {
  'the protocol, and why the write is raised': {
    describe: ({ via, raisedBy }) => [via, raisedBy ?? '-'],
    rows: `
      *         LINEARIZABLE  *      *             *  *  => consensus  -
      LWW       *             *      createWithId  *  *  => lww        chosenId
      LWW       *             *      *             *  *  => lww        -
      *         *             *      createWithId  *  *  => consensus  chosenId
      *         *             *      withContext   *  *  => consensus  record
      SIBLINGS  *             *      update        *  *  => consensus  record
      *         *             value  *             *  *  => consensus  rules
      *         *             none   *             *  *  => quorum     -`,
  },
  'the first read and the replicas of a consensus write': {
    only: ({ via }) => via === 'consensus',
    describe: ({ readFirst }, waitsFor) => [readFirst ?? '-', waitsFor],
    rows: `
      *  ALL           *  *  *  1  => -        3
      *  *             *  *  *  1  => -        2
      *  LOCAL_QUORUM  *  *  *  2  => regions  4
      *  EACH_QUORUM   *  *  *  2  => regions  4
      *  ALL           *  *  *  2  => -        6
      *  *             *  *  *  2  => -        4`,
  },
  'the first read of an ordinary write': {
    only: ({ via }) => via !== 'consensus',
    describe: ({ readFirst }) => [readFirst ?? '-'],
    rows: `
      *    *             *  createWithId  yes  *  => majority
      *    *             *  createWithId  no   *  => level
      *    *             *  *             yes  1  => majority
      *    single        *  *             yes  2  => local
      *    LOCAL_QUORUM  *  *             yes  2  => local
      *    QUORUM        *  *             yes  2  => overlap
      *    QUORUM        *  reads         no   2  => overlap
      *    *             *  reads         yes  2  => majority
      LWW  ALL           *  *             yes  2  => majority
      *    *             *  *             yes  2  => localFirst
      *    *             *  reads         no   *  => level
      *    *             *  *             no   *  => -`,
  },
  'the replicas of an ordinary write': {
    only: ({ via }) => via !== 'consensus',
    describe: (_route, waitsFor) => [waitsFor],
    rows: `
      *  ALL           *  *             *    1  => 3
      *  ALL           *  *             *    2  => 6
      *  *             *  createWithId  *    1  => 2
      *  *             *  createWithId  *    2  => 4
      *  single        *  *             no   *  => 1
      *  *             *  *             *    1  => 2
      *  single        *  *             yes  2  => 2-local
      *  LOCAL_QUORUM  *  *             *    2  => 2-local
      *  *             *  *             *    2  => 4`,
  },
  'the steps before the acknowledgment': {
    describe: ({ after, via }) => [
      via === 'consensus' ? 'consensus' : 'ordinary',
      after.join('+') || '-',
    ],
    rows: `
      LWW       *             *     *       *  *  => ordinary   -
      MERGE     LINEARIZABLE  *     *       *  *  => consensus  indexes
      SIBLINGS  LINEARIZABLE  *     *       *  *  => consensus  -
      MERGE     *             none  plain   *  *  => ordinary   indexes
      MERGE     *             none  update  *  *  => ordinary   indexes
      SIBLINGS  *             none  plain   *  *  => ordinary   -
      MERGE     regional      *     *       *  2  => consensus  regions+indexes
      SIBLINGS  regional      *     *       *  2  => consensus  regions
      MERGE     *             *     *       *  *  => consensus  indexes
      SIBLINGS  *             *     *       *  *  => consensus  -`,
  },
};

const combinations = Object.entries(columns)
  .reduce(
    (partial, [name, values]) =>
      partial.flatMap((known) => values.map((value) => ({ ...known, [name]: value }))),
    [{}],
  )
  // These are refused before they have a route.
  .filter(
    ({ policy, level, action }) =>
      policy !== 'LWW' || (level !== 'LINEARIZABLE' && action !== 'withContext'),
  );

const bench = new RegionBench();
const keyspaces = new Map();

beforeAll(async () => {
  for (const policy of columns.policy) {
    const conflicts = policy === 'LWW' ? 'LAST_WRITE_WINS' : policy;
    const oneRegion = { conflicts, regions: undefined, replicationFactor: 3 };
    keyspaces.set(`${policy} 1`, await bench.keyspace(`${policy}-1`, oneRegion));
    keyspaces.set(`${policy} 2`, await bench.keyspace(`${policy}-2`, { conflicts }));
  }
});

function writeOf({ policy, level, rule, action, idempotent, regions }, settings = {}) {
  const keyspace = { ...keyspaces.get(`${policy} ${regions}`), ...settings };
  const context = { path: 'write', times: { startMs: 0, deadlineMs: 1 }, region: 'eu' };
  return {
    ...resolveLevel(keyspace, { level }, context),
    keyspace,
    key: bench.gateways.get('eu').cluster.placeKey(keyspace, 'k'),
    change: {},
    replacesCurrent: policy === 'LWW' && action === 'createWithId',
    guard: rule === 'value' ? {} : undefined,
    retryable: idempotent === 'yes' ? { id: 'once' } : undefined,
    ...actions[action],
  };
}

function replicasOf({ key }, { plan }) {
  const placed = planForKey(key, plan);
  return `${requiredOf(placed)}${placed.staysLocal ? '-local' : ''}`;
}

function parseRows(text) {
  const lines = text.trim().split('\n');
  return lines.map((line) => line.split('=>').map((side) => side.trim().split(/ +/)));
}

const matches = (pattern, value) =>
  pattern === '*' || pattern === value || groups[pattern]?.includes(value);

describe('the route of every write', () => {
  test.each(Object.entries(tables))('%s', (_title, { only = () => true, describe, rows: text }) => {
    const rows = parseRows(text);
    const unused = new Set(rows);
    for (const combination of combinations) {
      const write = writeOf(combination);
      const route = routeOf(write);
      if (!only(route)) continue;
      const values = Object.values(combination);
      const row = rows.find(([patterns]) => patterns.every((p, i) => matches(p, values[i])));
      unused.delete(row);
      const result = describe(route, replicasOf(write, route));
      expect({ ...combination, result }).toEqual({ ...combination, result: row?.[1] });
    }
    expect([...unused]).toEqual([]);
  });

  const fixed = {
    fields: [
      { name: 'owner', isImmutable: true },
      { name: 'stock', bounds: { min: 0 } },
    ],
  };
  const generated = { ...fixed, isGenerated: true };
  const edit = (path) => ({ change: { value: null, merging: { edits: [{ path }] } } });
  const creation = (shape) => record('create', { shape, isKeyGenerated: true });
  const visitor = { protection: { shape: generated, author: { isUser: true } } };

  test.each([
    ['a creation', creation(generated), undefined],
    ['an update', { ...record('update'), ...edit('/title') }, undefined],
    ['a generic update', edit('/title'), undefined],
    ['a deletion', record('delete'), undefined],
    ["a visitor's creation", { ...creation(generated), ...visitor }, 'creation'],
    [
      'a creation without @generated',
      { ...creation(fixed), protection: { shape: fixed, author: {} } },
      'creation',
    ],
    ['an import', record('create'), 'chosenId'],
    ['a generic put', { change: { value: '{}' } }, 'wholeRecord'],
    ['a change to a bounded counter', edit('/stock'), 'bound'],
    ['an update with a context', { ...record('update'), hasContext: true }, 'record'],
    ['a generic update with a context', { ...edit('/title'), hasContext: true }, 'rules'],
    ['a rule that needs another field', { ...edit('/title'), isUndecided: true }, 'rules'],
  ])('with a guard and fixed fields, %s', (_name, changes, raisedBy) => {
    const guarded = {
      policy: 'MERGE',
      level: 'LOCAL_QUORUM',
      rule: 'value',
      action: 'put',
      regions: '2',
    };
    const route = routeOf({
      ...writeOf(guarded, { fixedFields: ['owner'] }),
      change: { value: null },
      protection: { shape: generated, author: { isUser: true, sub: 'ada' } },
      ...changes,
    });
    expect(route).toMatchObject({ via: raisedBy ? 'consensus' : 'quorum', raisedBy });
  });

  test('a LINEARIZABLE write reaches each region if its keyspace requires that of every write', () => {
    const put = { policy: 'SIBLINGS', level: 'LINEARIZABLE', action: 'put', regions: '2' };
    expect(routeOf(writeOf(put, { minimumWriteLevel: 'EACH_QUORUM' })).after).toEqual(['regions']);
  });
});
