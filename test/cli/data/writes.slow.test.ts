import { afterAll, afterEach, beforeAll, describe, expect, test } from '@jest/globals';
import { runAt } from '../../support/command.ts';
import { send, startMemoryEdge } from '../../support/edge.ts';
import { memoryReplicas, openSite } from '../backup/cluster.ts';
import { after, faults, refuse, startLossyGateway } from '../lossy-gateway.ts';

const keyspaces = {
  plain: '',
  newest: 'conflicts: LAST_WRITE_WINS',
  led: 'replication: LEADER',
  strict: 'replication: LEADER, strictContext: true',
  merged: 'replication: LEADER, conflicts: MERGE',
  strictMerged: 'replication: LEADER, conflicts: MERGE, strictContext: true',
  weak: 'defaultReadLevel: ONE, defaultWriteLevel: ONE',
};

/** Starts a gateway over three replicas, behind a proxy. Replicas listed in `down` fail every call. */
async function startSite() {
  const down = new Set();
  const { assembled } = openSite(memoryReplicas((id) => down.has(id)));
  const edge = await startMemoryEdge({ store: assembled.store });
  for (const [name, settings] of Object.entries(keyspaces))
    await send(edge, `mutation { createKeyspace(input: { name: "${name}" ${settings} }) { id } }`);
  const proxy = await startLossyGateway(edge);
  const close = async () => {
    proxy.close();
    await edge.close();
    await assembled.close();
  };
  return { edge, proxy, down, close };
}

let site;
beforeAll(async () => void (site = await startSite()));
afterEach(() => expect(site.proxy.pending.splice(0)).toEqual([]));
afterAll(() => site.close());

const run = (...words) => runAt(site.proxy, words);
const direct = (...words) => runAt(site.edge, words);
const stored = async (keyspace, key) => JSON.parse((await direct('get', keyspace, key)).out);
const values = async (keyspace, key) =>
  (await stored(keyspace, key)).siblings.map(({ value }) => value);

describe.each(['lostResponse', 'lostRequest', 'truncatedResponse', 'badGateway', 'uncertain'])(
  'after the fault %s',
  (fault) => {
    test('cas --absent reports that it holds the lock', async () => {
      site.proxy.intercept(faults[fault]);
      const { code, out } = await run('cas', 'plain', `lock-${fault}`, '"me"', '--absent');
      expect([code, JSON.parse(out).applied]).toEqual([0, true]);
    });

    test.each(['plain', 'led', 'strictMerged'])('put in %s writes one version', async (name) => {
      site.proxy.intercept(faults[fault]);
      expect((await run('put', name, fault, '1')).code).toBe(0);
      expect(await values(name, fault)).toEqual([1]);
    });
  },
);

describe('a retry', () => {
  const thenWrite = (keyspace, key) => async (forward, response) => {
    await forward();
    await direct('put', keyspace, key, '"later"');
    response.destroy();
  };

  test.each([
    ['plain', ['delete']],
    ['led', ['delete']],
    ['newest', ['put', '2']],
    ['plain', ['put', '2', '--overwrite']],
    ['weak', ['put', '2']],
  ])('in %s of %j keeps a write that came in between', async (name, [command, ...more]) => {
    const key = `between-${command}`;
    await direct('put', name, key, '1');
    site.proxy.intercept(thenWrite(name, key));
    expect((await run(command, name, key, ...more)).code).toBe(0);
    expect(await values(name, key)).toEqual(['later']);
  });

  test('follows a transient rejection or a lost response to the initial read', async () => {
    site.proxy.intercept(faults.lostResponse, /"query \(\$name/);
    site.proxy.intercept(faults.lostResponse, /"query \(\$keyspace/);
    site.proxy.intercept(refuse({ code: 'OVERLOADED', retryable: true, retryAfterMs: 1 }));
    expect((await run('put', 'plain', 'transient', '1')).code).toBe(0);
  });

  test('follows a rate limit on a page of a range', async () => {
    await run('put', 'plain', 'paged', '1');
    const limited = refuse({ code: 'LIMIT_EXCEEDED', retryable: true, retryAfterMs: 1 });
    site.proxy.intercept(limited, /range\(/);
    expect((await run('range', 'plain', '--prefix', 'paged')).code).toBe(0);
  });

  test('is not sent after a permanent rejection', async () => {
    site.proxy.intercept(refuse({ code: 'FORBIDDEN', outcome: 'NONE' }));
    await expect(run('put', 'plain', 'final', '1')).rejects.toThrow(/^refused \(FORBIDDEN\)$/);
    expect(await values('plain', 'final')).toEqual([]);
  });

  test('that is rejected still reports that the first attempt may have been applied', async () => {
    site.proxy.intercept(faults.lostResponse);
    site.proxy.intercept(refuse({ code: 'UNAUTHENTICATED', outcome: 'NONE' }));
    await expect(run('cas', 'plain', 'unknown', '1', '--absent')).rejects.toThrow(
      'may or may not have been applied',
    );
  });

  test('does not call the outcome unknown if no connection was made', async () => {
    const stopped = await startLossyGateway(site.edge);
    stopped.close();
    await expect(runAt(stopped, ['cas', 'plain', 'k', '1', '--absent'])).rejects.toThrow(
      /^Cannot reach a Quorate gateway at [^\n]*$/,
    );
  });
});

describe('without a majority', () => {
  let alone;
  beforeAll(async () => {
    alone = await startSite();
    alone.down.add('r2').add('r3');
  });
  afterAll(() => alone.close());
  const run = (...words) => runAt(alone.proxy, words);

  test.each([[['plain', 'k', '--level', 'ONE']], [['weak', 'k']]])(
    'put and delete of %j work',
    async (at) => {
      expect((await run('put', ...at, '1')).code).toBe(0);
      expect((await run('get', ...at, '--value')).out).toBe('1\n');
      expect((await run('delete', ...at)).code).toBe(0);
      expect((await run('get', ...at)).code).toBe(3);
    },
  );

  test('a write whose response is lost is confirmed by a read, and never sent twice', async () => {
    const withoutKey = /^(?!.*idempotencyKey).*"mutation/;
    alone.proxy.intercept(faults.lostResponse, withoutKey);
    const { code, out } = await run('put', 'weak', 'lost', '1');
    expect([code, JSON.parse(out).siblings.length]).toEqual([0, 1]);
    alone.proxy.intercept(faults.lostRequest, withoutKey);
    await expect(run('put', 'weak', 'lost', '2')).rejects.toThrow('may or may not');
  });

  test('a write at QUORUM fails', async () => {
    await expect(run('put', 'plain', 'q', '1', '--beside')).rejects.toThrow('QUORUM_UNAVAILABLE');
  });
});

describe.each([
  ['led', []],
  ['strict', []],
  ['merged', []],
  ['newest', []],
  ['plain', ['--level', 'LINEARIZABLE']],
])('in %s %j', (name, level) => {
  test.each([[['put', '3']], [['delete']]])(
    '%j with a stale context changes nothing and shows the newer value',
    async ([command, ...value]) => {
      const key = `stale-${command}`;
      await direct('put', name, key, '1', ...level);
      const { context } = await stored(name, key);
      await direct('put', name, key, '2222', ...level);
      const refused = await run(command, name, key, ...value, '--context', context, ...level);
      expect(refused).toMatchObject({ code: 4, out: '' });
      expect(refused.err).toMatch(/changed after it was read\. It now has:\n {2}1 {2}2222 /);
      const current = await stored(name, key);
      expect(current.value).toBe(2222);
      const done = await run(command, name, key, ...value, '--context', current.context, ...level);
      expect([done.code, JSON.parse(done.out).overwritten]).toEqual([0, 0]);
      expect(await values(name, key)).toEqual(value.map(Number));
    },
  );

  test('--overwrite is unconditional, and delete needs no context', async () => {
    await direct('put', name, 'forced', '1', ...level);
    expect((await run('put', name, 'forced', '2', '--overwrite', ...level)).code).toBe(0);
    expect(await values(name, 'forced')).toEqual([2]);
    expect((await run('delete', name, 'forced', ...level)).code).toBe(0);
    expect(await values(name, 'forced')).toEqual([]);
  });

  test('--keep-expiry keeps the expiry, and a put without it warns', async () => {
    await direct('put', name, 'expiring', '1', '--ttl', '5000', ...level);
    const { expiresAt } = await stored(name, 'expiring');
    const kept = await run('put', name, 'expiring', '2', '--keep-expiry', '--ttl', '9', ...level);
    expect([kept.err, JSON.parse(kept.out).expiresAt]).toEqual(['', expiresAt]);
    const dropped = await run('put', name, 'expiring', '3', ...level);
    expect(dropped.err).toMatch(/was due to expire at .* --keep-expiry/);
    expect((await run('put', name, 'expiring', '4', ...level)).err).toBe('');
  });
});

test.each(['led', 'strict', 'merged'])(
  'a plain put in %s keeps a write that came after its read',
  async (name) => {
    site.proxy.intercept(after(() => direct('put', name, 'raced', '"theirs"')));
    expect((await run('put', name, 'raced', '"mine"')).code).toBe(4);
    expect(await values(name, 'raced')).toEqual(['theirs']);
  },
);

test('a strict MERGE keyspace applies only the changes since a stale context', async () => {
  await direct('put', 'strictMerged', 'post', '{"title":"a"}');
  const { context } = await stored('strictMerged', 'post');
  await direct('put', 'strictMerged', 'post', '{"title":"a","likes":5}');
  await run('put', 'strictMerged', 'post', '{"title":"b"}', '--context', context);
  expect((await stored('strictMerged', 'post')).value).toEqual({ title: 'b', likes: 5 });
});

test('CONFLICT from the gateway shows the current value', async () => {
  await direct('put', 'strictMerged', 'conflict', '7');
  site.proxy.intercept(refuse({ code: 'CONFLICT', outcome: 'NONE' }));
  const { code, err } = await run('put', 'strictMerged', 'conflict', '8');
  expect([code, err]).toEqual([4, expect.stringMatching(/ {2}1 {2}7 .*\n.*--overwrite/)]);
});

test('a put reports unseen versions that it replaced', async () => {
  const makeLinearizable = async () => {
    const input = '{ defaultWriteLevel: LINEARIZABLE }';
    await send(site.edge, `mutation { updateKeyspace(name: "late", input: ${input}) { id } }`);
    await direct('put', 'late', 'k', '1');
  };
  await direct('keyspace', 'create', 'late');
  site.proxy.intercept(after(makeLinearizable));
  const { out, err } = await run('put', 'late', 'k', '2');
  expect([JSON.parse(out).overwritten, err]).toEqual([1, expect.stringContaining('1 version')]);
});

test('cas, --overwrite and --resolve keep an expiry or warn that they remove it', async () => {
  const expiring = (...more) => direct('put', 'plain', 'lease', ...more, '--ttl', '5000');
  await expiring('1');
  const kept = await run('cas', 'plain', 'lease', '2', '--expect', '1', '--keep-expiry');
  expect(JSON.parse(kept.out).expiresAt).not.toBeNull();
  expect((await run('cas', 'plain', 'lease', '3', '--expect', '2')).err).toContain('due to expire');
  await expiring('1');
  expect((await run('put', 'plain', 'lease', '2', '--overwrite')).err).toContain('due to expire');
  await expiring('1', '--beside');
  expect((await run('put', 'plain', 'lease', '3', '--resolve')).err).toContain('due to expire');
});

test('retries without the new fields on an older gateway', async () => {
  const invalid = refuse({ code: 'GRAPHQL_VALIDATION_FAILED' });
  site.proxy.intercept(invalid, /overwritten/);
  expect((await run('put', 'plain', 'older', '1')).code).toBe(0);
  expect(site.proxy.requests.at(-1).query).not.toMatch(/overwrit|keepExpiry|#new/);
});

test('an indented value is printed on one line, with its numbers and strings unchanged', async () => {
  const pretty = '{\r\n\t"id": 9007199254740993,\n  "list": [\n    1.50,\n    "a\\n  b"\n  ]\n}';
  const { out: written } = await direct('put', 'plain', 'pretty', pretty);
  const { out: read } = await direct('get', 'plain', 'pretty', '--json');
  const { out: listed } = await direct('range', 'plain', '--prefix', 'pretty');
  for (const out of [written, read, listed]) {
    expect(out).toMatch(/^[^\r\n]+\n$/);
    expect(out).toContain('"value":{"id": 9007199254740993,"list": [1.50,"a\\n  b"]}');
  }
  expect((await direct('get', 'plain', 'pretty', '--value')).out).toBe(`${pretty}\n`);
});

test('watch retries without the new fields on an older gateway', async () => {
  site.proxy.intercept(refuse({ code: 'GRAPHQL_VALIDATION_FAILED' }), /subscription/);
  site.proxy.intercept(refuse({ code: 'FORBIDDEN' }), /^(?!.*#new).*subscription/);
  await expect(run('watch', 'plain')).rejects.toThrow('FORBIDDEN');
});

test('a range of default-sized pages shows the expiry of each version', async () => {
  for (const more of [['1', '--ttl', '5000'], ['2']])
    await direct('put', 'plain', 'versions', ...more, '--beside');
  const { siblings } = JSON.parse((await direct('range', 'plain', '--prefix', 'versions')).out);
  expect(siblings.map(({ expiresAt }) => expiresAt)).toEqual([null, expect.any(String)]);
});
