import { describe, expect, test } from '@jest/globals';
import { openSchemas } from '../../../../src/app/assembly/schemas.ts';
import { withSchemas } from '../../../../src/app/cli/backup/backup-schemas.ts';
import { formatStatus } from '../../../../src/app/cli/maintenance/status.ts';
import { StoreError } from '../../../../src/base/errors.ts';
import { toSettings } from '../../../../src/data/metadata/keyspaces/keyspace.ts';
import { simulated } from '../../../feed/simulated.ts';
import { checkPushes } from '../../../simulation/checkers/pushes.ts';
import { pushControls, withoutFencing } from '../../../simulation/controls/pushes.ts';
import { Pusher } from '../../../simulation/workloads/pushes.ts';
import { GatewayKilled } from '../../../simulation/world/gateway.ts';
import { admin, beforeStep, connect, failure, withGateways } from './support.ts';

const never = new Promise(() => undefined);
const noQuorum = () => Promise.reject(new StoreError('QUORUM_UNAVAILABLE', 'No quorum.'));
const health = ({ store }) => store.cluster().checkHealth();

/** Each interrupts the push of schema 2 at the gateway `here`. It resolves when that gateway may continue. */
const faults = {
  'its gateway dies': ({ here }) => (here.kill(), never),
  'a step fails': noQuorum,
  'its gateway freezes while others finish it and push again': async ({ world, pusher, there }) => {
    await world.sleep(20_000);
    await pusher.push(there, 3);
  },
  'its gateway freezes, and the previous schema is pushed': ({ pusher, there }) =>
    pusher.push(there, 1),
};

/** Interrupts a push at each of its steps in turn, until a run has violations. Returns those and the number of steps. */
async function atEveryStep(fault, defects = {}) {
  for (let step = 1; ; step += 1) {
    let [wasReached, violations] = [false, []];
    const body = async (world) => {
      const [here, there] = world.gateways;
      const pusher = new Pusher(world);
      await pusher.begin();
      let interruption;
      beforeStep(
        here.assembled,
        step,
        () => (interruption = fault({ world, pusher, here, there })),
      );
      await pusher.push(here, 2);
      wasReached = interruption !== undefined;
      // The frozen step may belong to an index build, which the push does not wait for.
      if (here.process.alive) await interruption?.catch(() => undefined);
      await pusher.settle(there);
      violations = checkPushes(pusher.history).map((text) => `step ${step}: ${text}`);
      const wasStored = pusher.history.states.some(({ Board }) => Board.users[0] !== 1);
      const isLast = pusher.history.pushes.length === 2;
      if (isLast && wasStored && pusher.history.final.user !== 2)
        violations.push(`step ${step}: the push is half applied or undone`);
    };
    await simulated(body, { defects });
    if (violations.length > 0 || !wasReached) return { violations, steps: step - 1 };
  }
}

describe('a push that is interrupted at any step', () => {
  test.each(Object.keys(faults))('ends as one schema if %s', async (name) => {
    const { violations, steps } = await atEveryStep(faults[name]);
    expect(violations).toEqual([]);
    expect(steps).toBeGreaterThan(12);
  });

  test.each(pushControls)('control: $name', async ({ defects, violation }) => {
    const { violations } = await atEveryStep(faults['its gateway dies'], defects());
    expect(violations.join()).toMatch(violation);
  });

  test('control: keyspaces ignore fencing tokens', async () => {
    const fault = faults['its gateway freezes while others finish it and push again'];
    expect((await atEveryStep(fault, withoutFencing())).violations.join()).toMatch(/half applied/);
  });
});

const model = (name, user, field = '') =>
  `type ${name} @model @allow(to: [READ], when: "auth.sub == '${user}'") { id: ID! a: Int ${field} }`;
const schema = (user, { board = '', task = '', more = '' } = {}) =>
  [model('Board', user, board), model('Task', user, task), more].join('\n');
const readers = async ({ directory }) =>
  (await directory.list('t')).map(({ rules }) => rules?.[0].when.slice(-2, -1) ?? '-').join('');
const outcomes = async ({ audited }) => (await audited()).map(({ outcome }) => outcome).sort();

/** Pushes `before`, and kills the gateway while it pushes `after`, just before it changes Task. */
function afterDeath({ before = schema('a'), after = schema('b'), prepare }, body) {
  return withGateways(async ({ world, here, there }) => {
    await here.push(before);
    await prepare?.(here);
    const change = here.directory.changeForPush.bind(here.directory);
    here.directory.changeForPush = (tenant, name, modify) =>
      name === 'Task' ? (world.gateways[0].kill(), never) : change(tenant, name, modify);
    const pushing = world.gateways[0].ask(() => here.push(after, { force: true }));
    await expect(pushing).rejects.toThrow(GatewayKilled);
    const finish = async () => {
      const loop = there.schemas.startFinishing();
      await world.sleep(22_000);
      loop.stop();
    };
    await body({ ...there, world, finish, records: openSchemas(there.assembled) });
  });
}

describe('after a gateway has died during a push', () => {
  test('health and the audit log show it until another gateway has finished it', () =>
    afterDeath({}, async (there) => {
      expect(await outcomes(there)).toEqual(['OK', 'STARTED']);
      expect((await health(there)).advice).toEqual([{ text: expect.stringMatching(/progress/) }]);
      await there.world.sleep(3_500);
      expect(await health(there)).toMatchObject({
        status: 'DEGRADED',
        headline: 'A schema push was interrupted',
        advice: [{ text: expect.stringContaining('version 2 of tenant "t"') }],
      });
      const report = { replicas: [], ranges: [], change: null, health: await health(there) };
      expect(formatStatus(report, false)).toMatch(/was interrupted.*version 2 of tenant "t"/s);
      await there.finish();
      expect(await readers(there)).toBe('bb');
      expect(await health(there)).toMatchObject({ status: 'HEALTHY', advice: [] });
      const records = await there.audited();
      const [started, ended] = [
        records.find(({ outcome }) => outcome === 'STARTED'),
        records.at(-1),
      ];
      const target = { sha256: started.target.sha256, version: '2' };
      expect(ended).toMatchObject({ actor: 'admin', role: 'ADMIN', outcome: 'OK', target });
    }));

  test('a push that passes its checks replaces it, and a refused one does not', () =>
    afterDeath({}, async (there) => {
      expect((await failure(there.push(schema('c'), { expectedVersion: 7 }))).code).toBe(
        'CONFLICT',
      );
      expect(await there.records.unfinished.list()).toHaveLength(1);
      expect(await there.push(schema('c'), { force: true })).toMatchObject({ version: 2 });
      await there.finish();
      expect(await readers(there)).toBe('cc');
      expect(await outcomes(there)).toEqual(['CONFLICT', 'CONTENDED', 'OK', 'OK', 'STARTED']);
    }));

  const duplicate = async ({ put }, name) => {
    for (const key of ['x', 'y']) await put(name, key, { a: 1 });
  };
  const note = model('Note', 'b');

  test.each([
    ['a duplicate is written', { task: '@unique' }, (there) => duplicate(there, 'Task'), 'aa'],
    ['a record lacks a new field', { task: 'b: Int!' }, (there) => duplicate(there, 'Task'), 'aa'],
    [
      'a keyspace takes the name of a new model',
      { more: note },
      ({ store }) => store.createKeyspace(admin, 'Note', {}),
      'a-a',
    ],
  ])('it is undone if %s', (_, changes, interfere, expected) =>
    afterDeath({ after: schema('b', changes) }, async (there) => {
      await interfere(there);
      await there.finish();
      expect([await readers(there), (await there.schemas.reload('t')).version]).toEqual([
        expected,
        1,
      ]);
      expect(await outcomes(there)).toEqual(['CONFLICT', 'OK', 'STARTED']);
      expect((await health(there)).status).toBe('HEALTHY');
    }),
  );

  test('it is finished if the records fit neither schema, and health names the failed index', () =>
    afterDeath(
      { before: schema('a', { board: '@unique' }), after: schema('b', { task: '@unique' }) },
      async (there) => {
        await there.assembled.indexBuilder.sweep();
        for (const name of ['Board', 'Task']) await duplicate(there, name);
        await there.finish();
        await there.world.sleep(20_000);
        expect(await readers(there)).toBe('bb');
        expect((await health(there)).advice[0].text).toMatch(/Task.byA .* is not enforced/);
      },
    ));

  test('health says what blocks it, if it can be neither finished nor undone', () =>
    afterDeath(
      {
        prepare: ({ store }) => store.createKeyspace(admin, 'Old', { conflicts: 'MERGE' }),
        after: `${model('Old', 'b')} ${schema('b', { more: note })}`,
      },
      async (there) => {
        await there.store.createKeyspace(admin, 'Note', {});
        await there.finish();
        const { status, advice } = await health(there);
        expect([status, advice[0].text]).toEqual(['DEGRADED', expect.stringMatching(/"Note" was/)]);
        await there.store.dropKeyspace(admin, 'Note');
        await there.finish();
        await there.finish();
        expect(await readers(there)).toBe('bbbb');
      },
    ));

  test.each([
    ['a new version', 'c', 2],
    ['the published version', 'a', 1],
  ])('it does not overwrite %s that an older gateway has pushed since', (_, user, version) =>
    afterDeath({}, async (there) => {
      const { unfinished } = there.records;
      const ignore = () => Promise.resolve();
      const ignored = { read: ignore, store: ignore, remove: ignore };
      Object.assign(unfinished, ignored);
      await there.push(schema(user), { force: true });
      for (const name of Object.keys(ignored)) Reflect.deleteProperty(unfinished, name);
      await there.finish();
      expect(await readers(there)).toBe(user + user);
      expect((await there.schemas.reload('t')).version).toBe(version);
      expect(await unfinished.list()).toEqual([]);
    }),
  );

  test.each(['this', 'an older'])('it ends when %s release drops the tenant', (release) =>
    afterDeath({}, async (there) => {
      const { unfinished } = there.records;
      if (release !== 'this') unfinished.remove = () => Promise.resolve();
      await there.records.remove('t');
      Reflect.deleteProperty(unfinished, 'remove');
      for (const name of ['Board', 'Task'])
        await there.directory.drop('t', name, { evenIfModel: true });
      await there.finish();
      expect([await there.state(), await unfinished.list()]).toEqual([[[], null], []]);
      expect((await there.records.readHead('t')).fence).toBe(0);
    }),
  );

  test('a backup has the published schema, with keyspaces that match it', async () => {
    const backUp = async ({ assembled, directory }) => {
      const { records, keyspaces } = await withSchemas(assembled, await directory.list('t'));
      const names = ({ indexes = [] }) => indexes.map(({ name }) => name);
      return [records, keyspaces.map(toSettings), keyspaces.map(names)];
    };
    let expected;
    const prepare = async (here) => (expected = await backUp(here));
    await afterDeath({ before: schema('a', { board: '@unique' }), prepare }, async (there) => {
      expect(await readers(there)).toBe('ba');
      expect(await backUp(there)).toEqual(expected);
    });
  });
});

test('a dropped unique index stays enforced until the one that its push adds is ready', () =>
  withGateways(async ({ world, here, there }) => {
    const sdl = (field) =>
      `type Task @model @index(name: "by_${field}", unique: true, fields: ["${field}"]) { id: ID! a: Int b: Int }`;
    await here.push(sdl('a'));
    await here.put('Task', 'x', { a: 1, b: 1 });
    for (const { assembled } of [here, there]) assembled.indexBuilder.stop();
    here.schemas.startFinishing();
    expect(await here.push(sdl('b'), { force: true })).toMatchObject({ version: 2 });
    await world.sleep(10_000);
    expect((await failure(here.put('Task', 'y', { a: 1, b: 1 }))).code).toBe('UNIQUE_VIOLATION');
    expect((await health(here)).status).toBe('HEALTHY');
    await world.replaceGateway(1);
    connect(world.gateways[1].assembled).schemas.startFinishing();
    await world.sleep(30_000);
    const { indexes } = await here.keyspace('Task');
    expect(indexes).toMatchObject([{ name: 'by_b', fields: ['/b'], isReady: true }]);
    expect(await openSchemas(here.assembled).unfinished.list()).toEqual([]);
  }));

test('an idle gateway makes the same calls for any number of tenants', async () => {
  const idleCalls = async (tenants) => {
    let count = 0;
    await withGateways(async ({ world, here, there }) => {
      for (let n = 0; n < tenants; n += 1)
        await here.push(schema('a'), { as: { ...admin, tenant: `t${n}` } });
      for (const replica of there.assembled.cluster.replicas)
        for (const call of ['read', 'readMany', 'scan']) {
          const real = replica[call].bind(replica);
          replica[call] = (first, ...args) => {
            if (JSON.stringify(first).includes('"schema')) count += 1;
            return real(first, ...args);
          };
        }
      there.schemas.startFinishing();
      await world.sleep(9_000);
    });
    return count;
  };
  const few = await idleCalls(1);
  expect(few).toBeGreaterThan(0);
  expect(await idleCalls(12)).toBe(few);
});

test('a push that its credential may not make leaves no STARTED record', () =>
  withGateways(async ({ here }) => {
    await here.push(schema('a'));
    const limited = { ...admin, keyspaces: ['Board'] };
    expect((await failure(here.push(schema('b'), { as: limited }))).code).toBe('FORBIDDEN');
    const { records } = await here.audit.page('t', { first: 1 });
    expect(records).toMatchObject([{ outcome: 'OK' }]);
  }));

test('an unfinished push is found behind the tombstones of thousands of finished ones', () =>
  afterDeath(
    { prepare: ({ push }) => push(schema('a'), { as: { ...admin, tenant: 'a' } }) },
    async ({ world, records }) => {
      for (const { replica } of world.servers) {
        const { cell } = replica.snapshot().get('$system\0schemas\0$unfinished/a');
        for (let n = 0; n < 6_000; n += 1) {
          const ref = { tenant: '$system', storageName: 'schemas', key: `$unfinished/a${n}` };
          await replica.swap(ref, { expected: 0n, next: cell }, { deadlineMs: Infinity });
        }
      }
      expect(await records.unfinished.list()).toMatchObject([{ tenant: 't' }]);
    },
  ));
