import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from '@jest/globals';
import type { AssembledStore } from '../../../src/assembly/store.ts';
import { StoreError } from '../../../src/errors.ts';
import { send, startMemoryEdge, type MemoryEdge } from '../../support/edge.ts';
import { openOverMemory } from '../../support/over-memory.ts';
import { runAt } from '../../support/command.ts';

let assembled: AssembledStore;
let edge: MemoryEdge;
const folder = mkdtempSync(join(tmpdir(), 'quorate-transfer-'));
const at = (name) => join(folder, name);
/** Of the store behind the gateway: how many writes it was asked for, and what it answers instead. */
const writes = { count: 0, instead: undefined };
/** What else the store answers, by the name of the method; undefined for its own answer. */
const instead = {};
/** The store with some of its methods replaced. */
const withOther = (store, methods) =>
  new Proxy(store, {
    get(target, name) {
      const own = methods[name] ?? target[name];
      return typeof own === 'function' ? own.bind(target) : own;
    },
  });
beforeAll(async () => {
  assembled = openOverMemory({ requestMs: 5_000 });
  const { store } = assembled;
  const putMany = (caller, what, asked) => {
    writes.count += what.items.length;
    return writes.instead?.(caller, what, asked) ?? store.putMany(caller, what, asked);
  };
  const or =
    (name) =>
    (...asked) =>
      instead[name]?.(...asked) ?? store[name](...asked);
  const others = Object.fromEntries(
    ['getMany', 'range', 'resolveWrite'].map((name) => [name, or(name)]),
  );
  edge = await startMemoryEdge({ store: withOther(store, { ...others, putMany }) });
  for (const name of ['from', 'to', 'csv', 'small', 'faults'])
    await send(edge, `mutation { createKeyspace(input: { name: "${name}" }) { id } }`);
  const lines = Array.from({ length: 1_200 }, (_, nth) => `{"key":"k${nth}","value":${nth}.0}`);
  writeFileSync(at('rows.jsonl'), lines.join('\n'));
});
afterAll(async () => {
  await edge.close();
  await assembled.close();
  rmSync(folder, { recursive: true });
});
const run = (...words) => runAt(edge, words);

test('a keyspace goes out and in again byte by byte, conflicts and expiry included', async () => {
  expect(JSON.parse((await run('import', 'from', at('rows.jsonl'))).out)).toMatchObject({
    written: 1_200,
    kept: 0,
  });
  await run('put', 'from', 'k1', '"beside"', '--beside');
  await run('put', 'from', 'k2', '{"b":1,"1":1e400}', '--ttl', '5000');
  await run('export', 'from', at('out.jsonl'));
  await run('import', 'to', at('out.jsonl'));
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

test('the last row of a key stands, and does not stand beside the others', async () => {
  const rows = Array.from({ length: 1_100 }, (_, nth) => `twice,${nth}\nk${nth},0`);
  writeFileSync(at('twice.csv'), `key,value\n${rows.join('\n')}\n`);
  await run('import', 'small', at('twice.csv'));
  expect(await run('get', 'small', 'twice', '--value')).toMatchObject({ code: 0, out: '1099\n' });
});

test('the last row of a key stands alone where documents merge', async () => {
  await send(
    edge,
    `mutation { createKeyspace(input: { name: "merge", conflicts: MERGE }) { id } }`,
  );
  const others = Array.from({ length: 1_100 }, (_, nth) => `{"key":"k${nth}","value":{}}`);
  const rows = ['{"key":"a","value":{"x":1}}', ...others, '{"key":"a","value":{"y":2}}'];
  await runAt(edge, ['import', 'merge'], { input: rows.join('\n') });
  expect(await run('get', 'merge', 'a', '--value')).toMatchObject({ code: 0, out: '{"y":2}\n' });
});

test('for a spreadsheet a key in conflict has its newest version, which is told', async () => {
  await run('import', 'csv', at('rows.jsonl'));
  await run('put', 'csv', 'k1', '"=1+1"', '--beside');
  const { code, err } = await run('export', 'csv', at('out.csv'), '--prefix', 'k1');
  expect([code, err]).toEqual([4, expect.stringContaining('1 of them have several versions')]);
  expect(readFileSync(at('out.csv'), 'utf8')).toMatch(
    /^\ufeffkey,value,expiresAt\r\nk1,'=1\+1,\r\nk10,10\.0,\r\n/,
  );
});

test('an export that was cut off goes on where it was', async () => {
  await run('export', 'from', at('whole.jsonl'));
  const whole = readFileSync(at('whole.jsonl'), 'utf8');
  const { store } = assembled;
  let pages = 0;
  const range = (...asked) => {
    pages += 1;
    if (pages === 2) throw new StoreError('BAD_USER_INPUT', 'cut off');
    return store.range(...asked);
  };
  const cut = await startMemoryEdge({ store: withOther(store, { range }) });
  await expect(runAt(cut, ['export', 'from', at('cut.jsonl')])).rejects.toThrow('cut off');
  await cut.close();
  expect(readdirSync(folder)).toContain('cut.jsonl.part');
  writeFileSync(at('cut.jsonl.part'), '{"key":"half', { flag: 'a' });
  await expect(run('export', 'to', at('cut.jsonl'), '--resume')).rejects.toThrow('another export');
  await run('export', 'from', at('cut.jsonl'), '--resume');
  expect(readFileSync(at('cut.jsonl'), 'utf8')).toBe(whole);
});

test('an export that begins anew forgets where an earlier one was, and one that lost its end is not gone on with', async () => {
  const mark = { what: '{"keyspace":"from","name":"json"}', bytes: 99, after: 'somewhere' };
  const leave = () => {
    writeFileSync(at('lost.jsonl.part'), 'short');
    writeFileSync(at('lost.jsonl.part.json'), JSON.stringify(mark));
  };
  leave();
  await expect(run('export', 'from', at('lost.jsonl'), '--resume')).rejects.toThrow('lost its end');
  await expect(run('export', 'nowhere', at('lost.jsonl'))).rejects.toThrow('nowhere');
  await expect(run('export', 'from', at('lost.jsonl'), '--resume')).rejects.toThrow(
    'no export to go on with',
  );
  expect(readdirSync(folder)).not.toContain('lost.jsonl.part.json');
  await expect(run('export', 'from', at('no/folder.jsonl'))).rejects.toThrow('ENOENT');
});

test('what the gateway refuses for now is written later, and what it has written is not written again', async () => {
  const refusals = [
    () => Promise.reject(new StoreError('OVERLOADED', 'too much to do', { retryAfterMs: 5 })),
    async (caller, what, asked) => {
      const { results, ...more } = await assembled.store.putMany(caller, what, asked);
      const error = { code: 'WRITE_UNCERTAIN', message: 'who knows', outcome: 'UNKNOWN' };
      const uncertain = ({ key, answer }) => ({ key, writeId: answer.writeId, error });
      return { results: results.map((one, nth) => (nth < 3 ? uncertain(one) : one)), ...more };
    },
  ];
  writes.instead = (...asked) => refusals.shift()?.(...asked);
  const rows = Array.from({ length: 9 }, (_, nth) => `{"key":"f${nth}","value":1}`).join('\n');
  const { code } = await runAt(edge, ['import', 'faults'], { input: rows });
  writes.instead = undefined;
  expect([code, refusals]).toEqual([0, []]);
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
  const rows = Array.from({ length: 9 }, (_, nth) => `{"key":"u${nth}","value":1}`).join('\n');
  writes.instead = async (caller, what, asked) => {
    writes.instead = undefined;
    // The gateway has lost sight of all of them; six took place.
    const items = what.items.slice(0, 6);
    const { session } = await assembled.store.putMany(caller, { ...what, items }, asked);
    const error = { code: 'WRITE_UNCERTAIN', message: 'who knows', outcome: 'UNKNOWN' };
    return { results: what.items.map(({ key }) => ({ key, writeId: key, error })), session };
  };
  const settled = [];
  instead.resolveWrite = (caller, { key }) => {
    settled.push(key);
    return Promise.reject(new StoreError('BAD_USER_INPUT', 'not in this keyspace'));
  };
  const { code, out } = await runAt(edge, ['import', 'faults'], { input: rows });
  delete instead.resolveWrite;
  expect([code, JSON.parse(out)]).toEqual([0, { written: 9, kept: 0, expired: 0, replaced: 0 }]);
  expect(settled).toEqual([]);
  const found = await run('range', 'faults', '--prefix', 'u');
  expect(found.out.match(/"value":1,"inConflict":false/g)).toHaveLength(9);
  expect(found.out.match(/"deleted":false/g)).toHaveLength(9);
});

test('a quota that is used up by reading is enough, because what was read is kept for a write that was refused', async () => {
  let isFull = true;
  const charge = () => {
    isFull = !isFull;
    return isFull
      ? Promise.reject(new StoreError('LIMIT_EXCEEDED', 'not now', { retryAfterMs: 5 }))
      : undefined;
  };
  [instead.getMany, writes.instead] = [charge, charge];
  const { code, out } = await runAt(edge, ['import', 'faults'], { input: '{"key":"q","value":1}' });
  [instead.getMany, writes.instead] = [undefined, undefined];
  expect([code, JSON.parse(out).written]).toEqual([0, 1]);
});

test('an export waits for a gateway that has too much to do', async () => {
  const refusals = [undefined, 'OVERLOADED', 'READ_TIMEOUT'];
  instead.range = () => {
    const code = refusals.shift();
    return code && Promise.reject(new StoreError(code, 'not now', { retryAfterMs: 5 }));
  };
  const { code } = await run('export', 'to', at('patient.jsonl'));
  delete instead.range;
  expect([code, refusals]).toEqual([0, []]);
  expect(readFileSync(at('patient.jsonl'))).toEqual(readFileSync(at('again.jsonl')));
});

test('of versions in conflict none is left out when one was written and the other was not', async () => {
  writes.instead = async (caller, what, asked) => {
    writes.instead = undefined;
    const [first, second] = what.items;
    const { results, ...more } = await assembled.store.putMany(
      ...[caller, { ...what, items: [first] }, asked],
    );
    const [{ key, answer }] = results;
    const uncertain = { code: 'WRITE_UNCERTAIN', message: 'who knows', outcome: 'UNKNOWN' };
    const refused = { code: 'QUORUM_UNAVAILABLE', message: 'not now', outcome: 'NONE' };
    const both = [
      { key, writeId: answer.writeId, error: uncertain },
      { key: second.key, error: refused },
    ];
    return { results: both, ...more };
  };
  const row = '{"key":"two","siblings":[{"value":"one"},{"value":"other"}]}';
  await runAt(edge, ['import', 'faults'], { input: row });
  const { code, out } = await run('get', 'faults', 'two');
  expect([code, out]).toEqual([4, expect.stringMatching(/"one".*"other"|"other".*"one"/)]);
});

test('a row that never will be taken is named by its line, with how far the import is', async () => {
  const long = `{"key":"long","value":"${'x'.repeat(300_000)}"}`;
  writeFileSync(at('long.jsonl'), `${readFileSync(at('rows.jsonl'), 'utf8')}\n${long}\n`);
  await expect(run('import', 'to', at('long.jsonl'))).rejects.toThrow(/^Line 1201: .*262144 bytes/);
  await expect(run('import', 'nowhere', at('rows.jsonl'))).rejects.toThrow(
    'There is no keyspace "nowhere": "quorate keyspace create nowhere" makes it',
  );
  expect((await run('import', 'to', at('long.jsonl'), '--skip', '1201')).code).toBe(0);
});
