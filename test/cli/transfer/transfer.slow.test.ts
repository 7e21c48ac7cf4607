import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, jest, test } from '@jest/globals';
import type { AssembledStore } from '../../../src/app/assembly/store.ts';
import { StoreError } from '../../../src/base/errors.ts';
import { systemClock } from '../../../src/base/runtime/clock.ts';
import { send, startMemoryEdge, type MemoryEdge } from '../../support/edge.ts';
import { openOverMemory } from '../../support/over-memory.ts';
import { runAt } from '../../support/command.ts';
import { throughShorthands } from '../../support/through-shorthands.ts';

let assembled: AssembledStore;
let edge: MemoryEdge;
const folder = mkdtempSync(join(tmpdir(), 'quorate-transfer-'));
const at = (name) => join(folder, name);
/** Counts the writes that reach the store. `override` replaces the result of `putMany`. */
const writes = { count: 0, override: undefined };
/** Overrides of other store methods, by name. Returning undefined calls the real method. */
const overrides = {};
const withOther = (store, methods) => throughShorthands({ ...store, ...methods });
beforeAll(async () => {
  assembled = openOverMemory({ requestMs: 5_000 });
  const { store } = assembled;
  const putMany = (caller, input, options, scope) => {
    writes.count += input.items.length;
    return (
      writes.override?.(caller, input, options) ?? store.putMany(caller, input, options, scope)
    );
  };
  const or =
    (name) =>
    (...args) =>
      overrides[name]?.(...args) ?? store[name](...args);
  const others = Object.fromEntries(
    ['getMany', 'range', 'resolveWrite'].map((name) => [name, or(name)]),
  );
  edge = await startMemoryEdge({ store: withOther(store, { ...others, putMany }) });
  for (const name of ['from', 'to', 'csv', 'small', 'faults'])
    await send(edge, `mutation { createKeyspace(input: { name: "${name}" }) { id } }`);
  const lines = Array.from(
    { length: 1_200 },
    (_, index) => `{"key":"k${index}","value":${index}.0}`,
  );
  writeFileSync(at('rows.jsonl'), lines.join('\n'));
});
afterAll(async () => {
  await edge.close();
  await assembled.close();
  rmSync(folder, { recursive: true });
});
const run = (...words) => runAt(edge, words);

test('export and import round-trip a keyspace exactly, including conflicts and expiry', async () => {
  expect(JSON.parse((await run('import', 'from', at('rows.jsonl'))).out)).toMatchObject({
    written: 1_200,
    kept: 0,
  });
  await run('put', 'from', 'k1', '"beside"', '--beside');
  await run('put', 'from', 'k2', '{"b":1,"1":1e400}', '--ttl', '5000');
  await run('export', 'from', at('out.jsonl'));
  // An expiry travels as a TTL, so it would otherwise depend on how long the import takes.
  const stopped = jest.spyOn(systemClock, 'nowMs').mockReturnValue(Date.now());
  await run('import', 'to', at('out.jsonl')).finally(() => stopped.mockRestore());
  await run('export', 'to', at('again.jsonl'));
  const [out, again] = ['out.jsonl', 'again.jsonl'].map((name) => readFileSync(at(name), 'utf8'));
  const withoutTime = (text) => text.replace(/"expiresAt":"[^"]*"/, 'expires');
  expect(withoutTime(out)).toContain('"value":{"b":1,"1":1e400},expires}\n');
  expect(out).toContain('{"key":"k1","siblings":[{"value":"beside"},{"value":1.0}]}\n');
  expect(
    withoutTime(again)
      .split('\n')
      .map((line) => line.length),
  ).toEqual(
    withoutTime(out)
      .split('\n')
      .map((line) => line.length),
  );
  expect(readdirSync(folder).filter((name) => name.includes('.part'))).toEqual([]);
});

test('an import that is repeated writes nothing, and leaves no conflict', async () => {
  writes.count = 0;
  const { out } = await run('import', 'to', at('out.jsonl'));
  expect(JSON.parse(out)).toMatchObject({ written: 0, kept: 1_200 });
  expect(writes.count).toBe(0);
});

test('the last row of a key wins without creating siblings', async () => {
  const rows = Array.from({ length: 1_100 }, (_, index) => `twice,${index}\nk${index},0`);
  writeFileSync(at('twice.csv'), `key,value\n${rows.join('\n')}\n`);
  await run('import', 'small', at('twice.csv'));
  expect(await run('get', 'small', 'twice', '--value')).toMatchObject({ code: 0, out: '1099\n' });
});

test('the last row of a key wins in a MERGE keyspace', async () => {
  await send(
    edge,
    `mutation { createKeyspace(input: { name: "merge", conflicts: MERGE }) { id } }`,
  );
  const others = Array.from({ length: 1_100 }, (_, index) => `{"key":"k${index}","value":{}}`);
  const rows = ['{"key":"a","value":{"x":1}}', ...others, '{"key":"a","value":{"y":2}}'];
  await runAt(edge, ['import', 'merge'], { input: rows.join('\n') });
  expect(await run('get', 'merge', 'a', '--value')).toMatchObject({ code: 0, out: '{"y":2}\n' });
});

test('a CSV export has the newest version of a key in conflict, and warns', async () => {
  await run('import', 'csv', at('rows.jsonl'));
  await run('put', 'csv', 'k1', '"=1+1"', '--beside');
  const { code, err } = await run('export', 'csv', at('out.csv'), '--prefix', 'k1');
  expect([code, err]).toEqual([4, expect.stringContaining('newest version of 1 key in conflict')]);
  expect(readFileSync(at('out.csv'), 'utf8')).toMatch(
    /^\ufeffkey,value,expiresAt\r\nk1,'=1\+1,\r\nk10,10\.0,\r\n/,
  );
});

test('an interrupted export resumes from its checkpoint', async () => {
  await run('export', 'from', at('whole.jsonl'));
  const whole = readFileSync(at('whole.jsonl'), 'utf8');
  const { store } = assembled;
  let pages = 0;
  const range = (...args) => {
    pages += 1;
    if (pages === 2) throw new StoreError('BAD_USER_INPUT', 'cut off');
    return store.range(...args);
  };
  const cut = await startMemoryEdge({ store: withOther(store, { range }) });
  await expect(runAt(cut, ['export', 'from', at('cut.jsonl')])).rejects.toThrow('cut off');
  await cut.close();
  expect(readdirSync(folder)).toContain('cut.jsonl.part');
  writeFileSync(at('cut.jsonl.part'), '{"key":"half', { flag: 'a' });
  await expect(run('export', 'to', at('cut.jsonl'), '--resume')).rejects.toThrow(
    'different options',
  );
  await run('export', 'from', at('cut.jsonl'), '--resume');
  expect(readFileSync(at('cut.jsonl'), 'utf8')).toBe(whole);
});

test('a new export removes an old checkpoint, and a truncated export cannot resume', async () => {
  const mark = { what: '{"keyspace":"from","name":"json"}', bytes: 99, after: 'somewhere' };
  const leave = () => {
    writeFileSync(at('lost.jsonl.part'), 'short');
    writeFileSync(at('lost.jsonl.part.json'), JSON.stringify(mark));
  };
  leave();
  await expect(run('export', 'from', at('lost.jsonl'), '--resume')).rejects.toThrow('is truncated');
  await expect(run('export', 'nowhere', at('lost.jsonl'))).rejects.toThrow('nowhere');
  await expect(run('export', 'from', at('lost.jsonl'), '--resume')).rejects.toThrow(
    /Cannot resume the export: .*part\.json does not exist/,
  );
  expect(readdirSync(folder)).not.toContain('lost.jsonl.part.json');
  await expect(run('export', 'from', at('no/folder.jsonl'))).rejects.toThrow('ENOENT');
});

test('retries rejected writes without duplicating applied ones', async () => {
  const rejections = [
    () => Promise.reject(new StoreError('OVERLOADED', 'too much to do', { retryAfterMs: 5 })),
    async (caller, input, options) => {
      const { results, ...more } = await assembled.store.putMany(caller, input, options);
      const error = { code: 'WRITE_UNCERTAIN', message: 'who knows', outcome: 'UNKNOWN' };
      const uncertain = ({ key, result }) => ({ key, writeId: result.writeId, error });
      return {
        results: results.map((result, index) => (index < 3 ? uncertain(result) : result)),
        ...more,
      };
    },
  ];
  writes.override = (...args) => rejections.shift()?.(...args);
  const rows = Array.from({ length: 9 }, (_, index) => `{"key":"f${index}","value":1}`).join('\n');
  const { code } = await runAt(edge, ['import', 'faults'], { input: rows });
  writes.override = undefined;
  expect([code, rejections]).toEqual([0, []]);
  const { out } = await run('range', 'faults');
  const found = out
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line));
  expect(found.map(({ inConflict, value }) => [inConflict, value])).toEqual(
    Array(9).fill([false, 1]),
  );
});

test('writes of unknown outcome are retried, applied once, and never passed to resolveWrite', async () => {
  const rows = Array.from({ length: 9 }, (_, index) => `{"key":"u${index}","value":1}`).join('\n');
  writes.override = async (caller, input, options) => {
    writes.override = undefined;
    // The gateway reports all nine writes as uncertain, although six were applied.
    const items = input.items.slice(0, 6);
    const { session } = await assembled.store.putMany(caller, { ...input, items }, options);
    const error = { code: 'WRITE_UNCERTAIN', message: 'who knows', outcome: 'UNKNOWN' };
    return { results: input.items.map(({ key }) => ({ key, writeId: key, error })), session };
  };
  const settled = [];
  overrides.resolveWrite = (caller, { key }) => {
    settled.push(key);
    return Promise.reject(new StoreError('BAD_USER_INPUT', 'not in this keyspace'));
  };
  const { code, out } = await runAt(edge, ['import', 'faults'], { input: rows });
  delete overrides.resolveWrite;
  expect([code, JSON.parse(out)]).toEqual([0, { written: 9, kept: 0, expired: 0, replaced: 0 }]);
  expect(settled).toEqual([]);
  const found = await run('range', 'faults', '--prefix', 'u');
  expect(found.out.match(/"value":1,"inConflict":false/g)).toHaveLength(9);
  expect(found.out.match(/"deleted":false/g)).toHaveLength(9);
});

test('a retry reuses its read, so that a tight quota does not starve the write', async () => {
  let isFull = true;
  const charge = () => {
    isFull = !isFull;
    return isFull
      ? Promise.reject(new StoreError('LIMIT_EXCEEDED', 'not now', { retryAfterMs: 5 }))
      : undefined;
  };
  [overrides.getMany, writes.override] = [charge, charge];
  const { code, out } = await runAt(edge, ['import', 'faults'], { input: '{"key":"q","value":1}' });
  [overrides.getMany, writes.override] = [undefined, undefined];
  expect([code, JSON.parse(out).written]).toEqual([0, 1]);
});

test('an export waits for an overloaded gateway', async () => {
  const rejections = [undefined, 'OVERLOADED', 'READ_TIMEOUT'];
  overrides.range = () => {
    const code = rejections.shift();
    return code && Promise.reject(new StoreError(code, 'not now', { retryAfterMs: 5 }));
  };
  const { code } = await run('export', 'to', at('patient.jsonl'));
  delete overrides.range;
  expect([code, rejections]).toEqual([0, []]);
  expect(readFileSync(at('patient.jsonl'))).toEqual(readFileSync(at('again.jsonl')));
});

test('imports all siblings even if only one of their writes is applied at first', async () => {
  writes.override = async (caller, input, options) => {
    writes.override = undefined;
    const [first, second] = input.items;
    const { results, ...more } = await assembled.store.putMany(
      ...[caller, { ...input, items: [first] }, options],
    );
    const [{ key, result }] = results;
    const uncertain = { code: 'WRITE_UNCERTAIN', message: 'who knows', outcome: 'UNKNOWN' };
    const refused = { code: 'QUORUM_UNAVAILABLE', message: 'not now', outcome: 'NONE' };
    const both = [
      { key, writeId: result.writeId, error: uncertain },
      { key: second.key, error: refused },
    ];
    return { results: both, ...more };
  };
  const row = '{"key":"two","siblings":[{"value":"one"},{"value":"other"}]}';
  await runAt(edge, ['import', 'faults'], { input: row });
  const { code, out } = await run('get', 'faults', 'two');
  expect([code, out]).toEqual([4, expect.stringMatching(/"one".*"other"|"other".*"one"/)]);
});

test('reports an oversized row by its line number, and --skip passes it', async () => {
  const long = `{"key":"long","value":"${'x'.repeat(300_000)}"}`;
  writeFileSync(at('long.jsonl'), `${readFileSync(at('rows.jsonl'), 'utf8')}\n${long}\n`);
  await expect(run('import', 'to', at('long.jsonl'))).rejects.toThrow(/^Line 1201: .*262144 bytes/);
  await expect(run('import', 'nowhere', at('rows.jsonl'))).rejects.toThrow(
    'Keyspace "nowhere" does not exist. Create it with "quorate keyspace create nowhere"',
  );
  expect((await run('import', 'to', at('long.jsonl'), '--skip', '1201')).code).toBe(0);
});

test('the progress bar of an import shows the rows stored, not the bytes read', async () => {
  await send(edge, 'mutation { createKeyspace(input: { name: "progress" }) { id } }');
  let nowMs = 0;
  // Every reading is late enough for a redraw.
  const clock = { ...systemClock, monotonicMs: () => (nowMs += 200) };
  const { err } = await runAt(edge, ['import', 'progress', at('rows.jsonl')], {
    clock,
    isErrorTty: true,
  });
  const frames = [...err.matchAll(/(\d+)% {2}([\d,]+) rows/g)];
  expect(frames.length).toBeGreaterThan(1);
  for (const [, percent, rows] of frames)
    expect(Number(percent)).toBe(Math.floor((100 * Number(rows.replace(',', ''))) / 1_200));
});
