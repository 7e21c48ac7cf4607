import { describe, expect, test } from '@jest/globals';
import { openRecords } from '../../../../src/app/assembly/tenancy.ts';
import { backupRecords } from '../../../../src/app/cli/backup/backup.ts';
import { restoreRecords } from '../../../../src/app/cli/backup/restore.ts';
import { StoreError } from '../../../../src/base/errors.ts';
import { ReplicaError } from '../../../../src/replication/replica/replica.ts';
import { RegionBench } from '../../../support/region-bench.ts';
import { admin, connect, failure } from './support.ts';

const sdl = ({ id = '@generated', owner = '@immutable', team = '', model = '' } = {}) => `
  type Note @model${model} { id: ID! ${id} owner: ID ${owner} team: ID ${team} text: String }`;
const plain = sdl({ id: '', owner: '' });
/** Longer than the waits for caches and for older writes. */
const preparedMs = 42_000;

/** Region `eu` keeps a majority when `us` is cut off. Only the preparation repairs. `damage` changes what `eu` pushes with. */
async function open(schema = plain, damage = (assembled) => assembled) {
  const bench = new RegionBench({ eu: 3, us: 1 }, { repair: { antiEntropyEveryMs: 0 } });
  const [eu, us] = [connect(damage(bench.gateways.get('eu'))), connect(bench.gateways.get('us'))];
  const push = (text, gateway = eu) => bench.run(gateway.push(text, { force: true }));
  if (schema) await push(schema);
  const write = ({ store }, key, value, options) => {
    const changes = Object.entries(value).map(([name, text]) => ({
      kind: 'set',
      path: `/${name}`,
      value: JSON.stringify(text),
    }));
    return store.update(admin, { keyspace: 'Note', key, changes }, options);
  };
  const health = async () => {
    const { advice } = await bench.run(eu.store.cluster().checkHealth());
    return advice.map(({ text }) => text).join();
  };
  return {
    bench,
    eu,
    us,
    push,
    write,
    health,
    pass: (ms) => bench.clock.advance(ms),
    fixed: async () => (await bench.run(eu.keyspace('Note'))).fixedFields,
    /** Returns the number of different copies of a key. */
    async copies(key) {
      const { ref, targets } = eu.assembled.cluster.placeKey(
        await bench.run(eu.keyspace('Note')),
        key,
      );
      const reads = targets.map(({ replica }) =>
        bench.replica(replica.id).read(ref, { deadlineMs: Infinity }),
      );
      return new Set((await bench.run(Promise.all(reads))).map(({ digest }) => digest)).size;
    },
    /** Starts a change of the owner at `us` that takes 28 seconds. Resolves with the fixed fields at its end. */
    async slowTransfer() {
      const { consensus } = us.assembled.deps;
      const run = consensus.run.bind(consensus);
      consensus.run = async (key, request) => {
        if (key.keyspace === 'Note') await bench.clock.sleep(28_000);
        return run(key, request);
      };
      await write(us, 'slow', { owner: 'bob' }, { level: 'LINEARIZABLE', timeoutMs: 30_000 });
      return (await eu.keyspace('Note')).fixedFields;
    },
  };
}

describe('adding directives to a model with records', () => {
  test('brings each record to all replicas first, so that a cut-off region can then change it', async () => {
    const { bench, eu, us, push, write, pass, fixed, copies, health } = await open();
    await bench.run(write(eu, 'raised', { owner: 'ada' }, { level: 'LINEARIZABLE' }));
    await bench.run(write(eu, 'split', { owner: 'ada' }, { level: 'ALL' }));
    bench.replica('us-1').all('refuse');
    await bench.run(write(eu, 'split', { owner: 'bob' }, {}));
    await bench.run(write(eu, 'missed', { owner: 'bob' }, { level: 'LINEARIZABLE' }));
    await pass(500);
    bench.replica('us-1').all(undefined);
    eu.schemas.startFinishing();
    await push(sdl());
    expect([await fixed(), await copies('split'), await copies('missed')]).toEqual([
      undefined,
      2,
      2,
    ]);
    expect(await health()).toMatch(/model Note .* in progress/);
    expect(await push(sdl())).toMatchObject({ applied: false, changes: [] });
    await pass(preparedMs);
    expect([await fixed(), await copies('split'), await copies('missed')]).toEqual([
      ['owner'],
      1,
      1,
    ]);
    expect(await push(sdl())).toMatchObject({ applied: false, changes: [] });
    expect(await health()).not.toMatch(/Note|push/);
    await bench.run(us.keyspace('Note'));
    bench.isolated.add('us');
    for (const key of ['raised', 'split', 'missed'])
      await bench.run(write(us, key, { text: 'local' }, { level: 'LOCAL_QUORUM' }));
  });

  test.each([
    ['waits for a write that started under the old schema', {}, undefined],
    [
      'control: without that wait, the write ends too late',
      { timeouts: { requestMaxMs: 0 } },
      ['owner'],
    ],
  ])('%s', async (_, damage, fixedAtEnd) => {
    const { bench, eu, push, pass, slowTransfer } = await open(plain, (assembled) => ({
      ...assembled,
      ...damage,
    }));
    const transfer = slowTransfer();
    await pass(1_000);
    eu.schemas.startFinishing();
    await push(sdl());
    expect(await bench.run(transfer)).toEqual(fixedAtEnd);
  });

  test.each([
    ['waits for a gateway that was cut off', false, undefined],
    ['control: without that wait, its write ends too late', true, ['owner']],
  ])('%s', async (_, ignoresCut, fixedAtEnd) => {
    const { bench, eu, us, push, write, pass, slowTransfer, health, fixed } = await open(
      plain,
      (assembled) => {
        if (!ignoresCut) return assembled;
        assembled.directory.replicate = async () => undefined;
        for (const member of assembled.cluster.members) member.ping = async () => undefined;
        return assembled;
      },
    );
    await bench.run(us.keyspace('Note'));
    bench.isolated.add('us');
    eu.schemas.startFinishing();
    await push(sdl());
    await pass(preparedMs);
    await bench.run(write(us, 'stale', { owner: 'bob' }, { level: 'LOCAL_QUORUM' }));
    if (!ignoresCut) expect(await health()).toMatch(/needs every replica.*"us-1" does not respond/);
    const transfer = slowTransfer();
    await pass(200);
    bench.isolated.clear();
    expect(await bench.run(transfer)).toEqual(fixedAtEnd);
    await pass(preparedMs / 2);
    expect(await fixed()).toEqual(['owner']);
  });

  test.each([
    ['stops a gateway that reaches its replicas but not the directory', false, /model has changed/],
    ['control: without the required version, it changes the field', true, /^written$/],
  ])('%s', async (_, isDamaged, outcome) => {
    const { bench, eu, us, push, write, pass, fixed } = await open();
    const transfer = () =>
      bench.run(write(us, 'a', { owner: 'bob' }, { level: 'LOCAL_QUORUM' })).then(
        () => 'written',
        ({ message }) => message,
      );
    await bench.run(write(us, 'a', { owner: 'ada' }, { level: 'ALL' }));
    for (const replica of us.assembled.cluster.replicas)
      for (const call of ['read', 'readDigests']) {
        const send = replica[call].bind(replica);
        replica[call] = (refs, options) =>
          [refs].flat()[0].storageName === 'keyspaces'
            ? Promise.reject(new ReplicaError('DOWN', 'unreachable', false))
            : send(refs, options);
      }
    if (isDamaged) us.directory.checkWritable = async () => undefined;
    await pass(5_000);
    expect(await transfer()).toBe('written');
    eu.schemas.startFinishing();
    await push(sdl());
    await pass(preparedMs);
    expect(await fixed()).toEqual(['owner']);
    expect(await transfer()).toMatch(outcome);
  });

  test.each(['is slow', 'failed long ago'])(
    'an idle gateway enforces them although its reload %s',
    async (fault) => {
      const { bench, eu, us, push, write, pass } = await open();
      await bench.run(write(us, 'a', { owner: 'ada' }, {}));
      if (fault !== 'is slow') {
        await pass(5_000);
        bench.isolated.add('us');
        await bench.run(us.directory.find('t', 'Note'));
        await pass(6_000);
        bench.isolated.clear();
      }
      eu.schemas.startFinishing();
      await push(sdl());
      await pass(preparedMs);
      if (fault === 'is slow') for (const replica of bench.replicas) replica.all({ afterMs: 200 });
      const error = await failure(bench.run(write(us, 'a', { owner: 'bob' }, {})));
      expect(error.message).toMatch(/cannot change/);
    },
  );

  test('stored records must pass new limits, and refused inputs count as breaking', async () => {
    const { bench, eu, push, write } = await open(
      plain.replace('text: String', 'text: String n: Int! @counter'),
    );
    const withFields = (fields) => plain.replace('text: String', fields);
    await bench.run(write(eu, 'a', { text: 'long', n: 3 }, {}));
    for (const [fields, message] of [
      [
        'text: String @check(maxLength: 3) n: Int! @counter',
        /"a": field "text" fails.*at most 3 char/,
      ],
      ['text: String n: Int! @counter(max: 2)', /"a": field "n" fails.*at most 2/],
      ['text: String n: Int! @counter by: ID! @createdBy', /"a": field "by"/],
      ['text: String n: Int! @counter at: DateTime! @createdAt', /"a": field "at"/],
    ])
      expect((await failure(push(withFields(fields)))).message).toMatch(message);
    const { changes } = await push(
      sdl({ team: '@createdBy' }).replace(
        'text: String',
        'text: String @check(maxLength: 4) n: Int! @counter(max: 3)',
      ),
    );
    expect(
      changes
        .filter(({ breaking }) => breaking)
        .map(({ description }) => description)
        .join(),
    ).toMatch(/UpdateNoteInput.owner.*Note.id becomes @generated.*Note.team becomes @createdBy/);
  });

  test('another gateway resumes the scan at its stored position', async () => {
    const { bench, eu, us, push, write, pass, fixed } = await open();
    const keys = Array.from({ length: 210 }, (_, index) => `k${1_000 + index}`);
    await bench.run(
      Promise.all(keys.map((key) => write(eu, key, { owner: 'ada' }, { level: 'ALL' }))),
    );
    const loop = eu.schemas.startFinishing();
    const starts = [];
    const replica = bench.replica('eu-1');
    const scan = replica.scan.bind(replica);
    replica.scan = (request, options) => {
      if (request.storageName !== 'Note' || starts.push(request.from?.slice(0, 5)) !== 2)
        return scan(request, options);
      loop.stop();
      return Promise.reject(new StoreError('OVERLOADED', 'The gateway stops.'));
    };
    await push(sdl());
    await pass(preparedMs);
    expect(await fixed()).toBeUndefined();
    us.schemas.startFinishing();
    expect(
      await bench.run(us.run('{ tenant { jobs { description processed obstacle } } }')),
    ).toEqual({
      jobs: [
        {
          description: 'Prepare the records of Note',
          processed: 200,
          obstacle: 'The gateway stops.',
        },
      ],
    });
    await pass(5_000);
    expect([await fixed(), starts]).toEqual([['owner'], [undefined, 'k1199', 'k1199']]);
  });

  test('a later push restarts the wait, and keeps the fields that are fixed', async () => {
    const { eu, push, pass, fixed } = await open(sdl());
    eu.schemas.startFinishing();
    await push(sdl({ team: '@immutable' }));
    await pass(20_000);
    await push(sdl({ team: '' }));
    await push(sdl({ team: '@immutable' }));
    await pass(25_000);
    expect(await fixed()).toEqual(['owner']);
    await pass(preparedMs - 25_000);
    expect(await fixed()).toEqual(['owner', 'team']);
  });

  test('a model that accepted only consensus writes is prepared when that ends', async () => {
    const { push, fixed, health } = await open(sdl({ model: '(minimumWriteLevel: LINEARIZABLE)' }));
    await push(sdl());
    expect([await fixed(), await health()]).toEqual([
      undefined,
      expect.stringMatching(/in progress/),
    ]);
  });
});

describe('letting a fixed field change', () => {
  const removals = [
    ['@immutable', sdl({ owner: '' })],
    ['@generated', sdl({ id: '' })],
    ['the field', sdl().replace('owner: ID @immutable', '')],
    ['the model', ''],
  ];

  /** Returns what `us` relies on at the moment when `eu` stores a keyspace record with another shape. */
  async function reliedOnAtRelease(schema, damage) {
    const { bench, eu, us, push } = await open(sdl());
    const { model } = await bench.run(us.keyspace('Note'));
    damage?.(eu.directory);
    const change = eu.directory.changeForPush.bind(eu.directory);
    let relied;
    eu.directory.changeForPush = async (...args) => {
      const keyspace = await change(...args);
      if (JSON.stringify(keyspace.model) !== JSON.stringify(model))
        relied ??= (await us.directory.find('t', 'Note')).fixedFields ?? [];
      return keyspace;
    };
    // A busy gateway keeps its cached record fresh.
    const use = () => void us.directory.find('t', 'Note').then(() => bench.clock.after(300, use));
    use();
    await push(schema);
    return relied;
  }

  test.each(removals)('removing %s first reaches every gateway', async (_, schema) => {
    expect(await reliedOnAtRelease(schema)).toEqual([]);
  });

  test('control: without that step, a gateway still relies on the field', async () => {
    const hideDirective = (directory) => {
      const list = directory.list.bind(directory);
      directory.list = async (tenant) =>
        (await list(tenant)).map((one) => ({
          ...one,
          model: { ...one.model, isGenerated: undefined },
        }));
    };
    expect(await reliedOnAtRelease(sdl({ owner: '' }), hideDirective)).toEqual(['owner']);
  });

  test('is refused while a region is cut off', async () => {
    const { bench, push, fixed } = await open(sdl());
    bench.isolated.add('us');
    for (const [, schema] of removals)
      expect((await failure(push(schema))).message).toMatch(
        /nothing was changed.*"us-1" does not respond/,
      );
    expect(await fixed()).toEqual(['owner']);
  });

  test('is undone if a region is cut off midway, and the field is fixed again afterward', async () => {
    const { bench, eu, push, pass, fixed } = await open(sdl());
    bench.clock.after(3_000, () => bench.isolated.add('us'));
    expect((await failure(push(sdl({ owner: '' })))).outcome).toBe('UNKNOWN');
    eu.schemas.startFinishing();
    await pass(15_000);
    const { model } = await bench.run(eu.keyspace('Note'));
    expect([await fixed(), model.fields[0].isImmutable]).toEqual([[], true]);
    bench.isolated.clear();
    await pass(preparedMs + 5_000);
    expect(await fixed()).toEqual(['owner']);
  });
});

test.each([
  ['a new keyspace', ''],
  ['an open keyspace', sdl()],
])('a restore into %s leaves the records to be prepared', async (_, existing) => {
  const deploymentOf = ({ eu: { assembled } }) => {
    const { tenantRecords, apiKeyRecords, issuerRecords } = openRecords(assembled, 30);
    return { assembled, tenants: tenantRecords, apiKeys: apiKeyRecords, issuers: issuerRecords };
  };
  const source = await open(plain);
  await source.bench.run(source.write(source.eu, 'a', { owner: 'ada' }, { level: 'LINEARIZABLE' }));
  await source.push(sdl());
  const records = await source.bench.run(
    Array.fromAsync(backupRecords(deploymentOf(source), {}, () => undefined)),
  );
  // A restore must not trust a file that has the setting.
  records.find(({ keyspace }) => keyspace).keyspace.settings.fixedFields = ['owner'];
  const target = await open(existing);
  const { bench, eu, us, pass, fixed, write } = target;
  let fixedAtFirstCell;
  const file = async function* () {
    for (const record of records) {
      if (record.key) fixedAtFirstCell = (await eu.keyspace('Note')).fixedFields ?? [];
      yield record;
    }
  };
  const options = { selection: {}, configured: [], onCells: () => undefined };
  const report = await bench.run(restoreRecords(file(), deploymentOf(target), options));
  expect([fixedAtFirstCell, await fixed()]).toEqual([[], undefined]);
  expect(report.text()).toMatch(/until a gateway has prepared/);
  eu.schemas.startFinishing();
  await pass(preparedMs);
  expect(await fixed()).toEqual(['owner']);
  await bench.run(us.keyspace('Note'));
  bench.isolated.add('us');
  await bench.run(write(us, 'a', { text: 'local' }, { level: 'LOCAL_QUORUM' }));
});
