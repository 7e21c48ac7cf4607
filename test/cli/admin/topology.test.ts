import { afterAll, beforeAll, beforeEach, expect, test } from '@jest/globals';
import { UsageError } from '../../../src/app/cli/args.ts';
import { queryGateway } from '../../../src/app/cli/client/graphql-client.ts';
import { commandHelp, commands } from '../../../src/app/cli/help.ts';
import { StoreError } from '../../../src/base/errors.ts';
import { systemClock } from '../../../src/base/runtime/clock.ts';
import { runAt } from '../../support/command.ts';
import { startMemoryEdge } from '../../support/edge.ts';

const change = {
  ...{ plan: '7c1e5a20', epoch: 8, stage: 'COPYING', isPaused: false, isCancelled: false },
  isQueued: false,
  ...{ members: ['a', 'b'], joining: ['b'], leaving: [], lost: [], partitionsMoving: 9 },
  notes: [],
};
const plan = {
  ...{ id: '7c1e5a20', epoch: 7, expiresAtMs: 0, lost: [], notes: ['Much moves'] },
  ...{
    keys: 30_000,
    keysMoving: 12_345,
    keysMovingIdeal: 10_000,
    bytesMoving: 5e6,
    minutes: 3,
    minutesMost: 6,
  },
  replicas: [
    {
      ...{ id: 'b', zone: undefined, partitionsBefore: 0, partitionsAfter: 9 },
      ...{ keysBefore: 0, keysAfter: 12_345, bytesBefore: 0, bytesAfter: 5e6 },
    },
  ],
};

let edge;
let calls;
let changes;
let listed;
const topology = {
  plan: async (request) => {
    calls.push(request);
    if (request.add.includes('x')) throw new StoreError('BAD_USER_INPUT', 'There is no "x"');
    return plan;
  },
  commit: async (id) => ({ ...change, plan: id, isPaused: id === 'paused' }),
  change: async () => changes.shift(),
  pause: async () => changes.shift(),
  cancel: async () => changes.shift(),
  ranges: {
    list: async (name) => (calls.push(name), listed),
    split: async (...args) => (calls.push(args), listed),
    merge: async (...args) => (calls.push(args), ranges),
    storage: async (query) => {
      calls.push(query);
      const replicas = [{ id: 'a', bytes: 6e6, shareBytes: 5e6 }];
      const tenants = [{ name: 'demo', bytes: 5e6, replicas: ['a', 'b'], keyspaces: [] }];
      return { replicas, tenants, tenantCount: 3, isComplete: true };
    },
    move: async (...args) => (calls.push(args), [{ ...ranges[1], movingTo: ['b'] }]),
  },
};
const ranges = [
  {
    tenant: 'demo',
    keyspace: 'log',
    from: '',
    replicas: ['a', 'b'],
    movingTo: [],
    bytes: 5e6,
    requestsPerSecond: 1234,
  },
  { tenant: 'demo', keyspace: 'log', from: 'm\n\u009b2J"', replicas: ['a'], movingTo: [] },
];

beforeAll(async () => {
  edge = await startMemoryEdge({ topology });
});
beforeEach(() => {
  calls = [];
  changes = [];
  listed = ranges;
});
afterAll(() => edge.close());

/** Returns the command's exit code and output. */
async function run(line) {
  const clock = { ...systemClock, sleep: () => systemClock.sleep(1) };
  const { code, out } = await runAt(edge, ['topology', ...line.split(' ')], { clock });
  return [code, out];
}

test('plan prints the data to move, warnings and the commit command', async () => {
  const [code, output] = await run('plan --add b,c --replace old=new --remove d --accept-loss');
  expect(code).toBe(0);
  expect(calls).toEqual([
    { add: ['b', 'c'], remove: ['d'], replace: [{ old: 'old', new: 'new' }], acceptLoss: true },
  ]);
  expect(output).toMatch(/^REPLICA .*\nb +- +0 → 9 +0 → 12\.3k +0 B → 4\.8 MiB\n/);
  expect(output).toContain('About 12.3k of 30.0k key copies will move (4.8 MiB)');
  expect(output).toContain('Estimated time: 3 min, up to about 6 min. The cluster continues');
  expect(output).toContain('! Much moves.\n');
  expect(output).toMatch(/\n {2}quorate topology commit 7c1e5a20\n$/);
});

test('sizes prints the replicas and the largest tenants', async () => {
  const [code, output] = await run('sizes --tenant de');
  expect([code, calls]).toEqual([0, [{ search: 'de', first: 20 }]]);
  expect(output).toMatch(
    /^REPLICA .*\na +5\.7 MiB +120%\n\nTENANT .*\ndemo +4\.8 MiB +a,b\n… and 2 more\n$/,
  );
});

test('reports a rejection with its message and code', async () => {
  await expect(run('plan --add x')).rejects.toThrow('There is no "x" (BAD_USER_INPUT)');
});

test('the audit log records the paused plan and its replicas', async () => {
  changes = [{ ...change, leaving: ['c', 'd'], lost: ['c'] }];
  await run('pause');
  const query = '{ auditLog(first: 1) { nodes { action target { name value } } } }';
  const { auditLog } = await queryGateway(
    { url: edge.origin, timeoutMs: 10_000, clock: systemClock },
    query,
    {},
  );
  const [{ action, target }] = auditLog.nodes;
  expect(action).toBe('Mutation.pauseTopology');
  expect(Object.fromEntries(target.map(({ name, value }) => [name, value]))).toEqual({
    plan: '7c1e5a20',
    joining: 'b',
    leaving: 'c,d',
    lost: 'c',
  });
});

test('committing a paused plan reports the pause', async () => {
  expect(await run('commit paused')).toEqual([
    0,
    expect.stringMatching(/^This change has already started and is PAUSED/),
  ]);
});

test('commits a change and watches it until it finishes', async () => {
  expect(await run('commit 7c1e5a20')).toEqual([
    0,
    expect.stringMatching(
      /^Started the topology change: moving data to b \(9 partitions\)\.\n.*quorate topology watch.*\n$/,
    ),
  ]);
  const progress = { copiedKeys: 1_500, waitsFor: 'a is unavailable', atMs: 0, epoch: 8 };
  const notes = ['Gateway "host 2" cannot reach b'];
  const copying = {
    ...change,
    notes,
    done: 0.25,
    minutesLeft: 2,
    waitsFor: progress.waitsFor,
    progress: { ...progress, gateway: 'host 1' },
  };
  changes = [copying, copying, { ...change, isPaused: true }, { ...change, stage: 'CLEARING' }];
  const [code, output] = await run('watch');
  expect(code).toBe(0);
  expect(output.split('\n')).toEqual([
    '! Gateway "host 2" cannot reach b.',
    'Step 1 of 2: copying  ██████░░░░░░░░░░░░░░░░░░ 25%  1.5k keys copied, about 2 min left  BLOCKED: a is unavailable',
    expect.stringContaining('PAUSED: run "quorate topology resume" to continue'),
    'Step 2 of 2: deleting old copies',
    expect.stringMatching(/^Done\. The data is on /),
    '',
  ]);
});

test('watch reports a canceled change as canceled', async () => {
  changes = [{ ...change, stage: 'CLEARING', isCancelled: true, members: ['a'] }];
  expect((await run('watch'))[1]).toMatch(/\nCanceled\. The data is on a\.\n$/);
});

test('watch continues with a queued change', async () => {
  const queued = { ...change, plan: 'queued', isQueued: true };
  changes = [{ ...change, stage: 'CLEARING', isCancelled: true }, queued, { ...change, plan: 'b' }];
  expect((await run('watch'))[1].split('\n')).toEqual([
    'Rolling back: deleting new copies',
    '! The previous change was canceled.',
    'Waiting for the next change to start',
    expect.stringMatching(/^Step 1 of 2/),
    'Done. The data is on a, b.',
    '',
  ]);
  changes = [queued];
  expect((await run('watch'))[1]).toContain('\nNo topology change is in progress.');
});

test('a keyspace with many ranges is summarized, except in JSON', async () => {
  const many = Array.from({ length: 256 }, (_, at) => ({
    ...{ tenant: 'demo', keyspace: 'Chat', from: at === 0 ? '' : `k${100 + at}` },
    ...{ replicas: [`r${at % 12}`], movingTo: at === 9 ? ['r1'] : [] },
    ...{ bytes: at === 7 ? 2_048 : 0, requestsPerSecond: at === 200 ? 50 : 0 },
  }));
  const rowsOf = async (line) =>
    (await run(line))[1]
      .split('\n')
      .flatMap((row) => (row.startsWith('demo/') ? row.replace(/ +/g, ' ') : []));
  const summary = 'demo/Chat (256 ranges) 2.0 KiB 50 12 replicas r1';
  listed = [...many, ranges[0]];
  expect(await rowsOf('ranges')).toEqual([summary, 'demo/log (first) 4.8 MiB 1.2k a,b -']);
  listed = many;
  expect(await rowsOf('ranges Chat')).toEqual([
    summary,
    'demo/Chat "k107" 2.0 KiB 0 r7 -',
    'demo/Chat "k109" 0 B 0 r9 r1',
    'demo/Chat "k300" 0 B 50 r8 -',
  ]);
  expect(await rowsOf('split Chat k112')).toEqual([summary, 'demo/Chat "k112" 0 B 0 r0 -']);
  expect((await run('ranges Chat --json'))[1].match(/"from"/g)).toHaveLength(256);
});

test('ranges are shown, split, merged and moved', async () => {
  const log = { tenant: 'demo', keyspace: 'log' };
  const [code, output] = await run('ranges');
  expect(code).toBe(0);
  expect(output.split('\n')).toEqual([
    'KEYSPACE  FROM                SIZE  REQ/S  REPLICAS  MOVING TO',
    'demo/log  (first)          4.8 MiB   1.2k  a,b       -',
    'demo/log  "m\\n\\u{9b}2J\\""        -      -  a         -',
    '',
  ]);
  expect((await run('split log m'))[1]).toContain('Split the range. No data needs to move.');
  expect((await run('merge log --key=-1 --tenant demo'))[1]).toContain('Merged the ranges.');
  expect((await run('move log m --to a,b'))[1]).toContain('quorate topology watch');
  // Each change reads the ranges first, to recognize its effect if the response is lost.
  const mutations = [
    [log, 'm'],
    [log, '-1'],
    [log, 'm', ['a', 'b']],
  ];
  expect(calls).toEqual([undefined, ...mutations.flatMap((args) => [log, args])]);
});

test('pause, resume and cancel fail if no change is in progress', async () => {
  for (const subcommand of ['pause', 'resume', 'cancel']) {
    changes = [undefined, change];
    expect(await run(subcommand)).toEqual([1, 'No topology change is in progress.\n']);
    expect((await run(subcommand))[0]).toBe(0);
  }
});

test.each([
  'nothing',
  'commit',
  'commit a b',
  'plan a',
  'plan --replace a',
  'plan --add ,',
  'split log',
  'merge',
  'move log m',
  'split log m n',
  '__proto__',
])('"topology %s" is a usage error', async (line) => {
  await expect(async () => run(line)).rejects.toThrow(UsageError);
});

test('the help lists every subcommand', () => {
  const help = commandHelp('topology');
  for (const usage of Object.keys(commands.topology.subcommands))
    expect(help).toContain(`\n  ${usage}  `);
});
