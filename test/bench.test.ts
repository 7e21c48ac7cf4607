import { spawnSync } from 'node:child_process';
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { describe, expect, test } from '@jest/globals';
import { benchmarks, parseCommand } from '../bench/benchmarks.ts';
import { isSelected, parseFlags, usage } from '../bench/compare/flags.ts';
import { manualTables, readmeTable } from '../bench/compare/manual.ts';
import { keyAt, load, WrongResponsesError } from '../bench/harness/load.ts';
import { ratiosTable } from '../bench/compare/markdown.ts';
import { workloads } from '../bench/harness/operations.ts';
import { entryRequest } from '../bench/peers/entry-request.ts';

describe('the entry point', () => {
  test.each([
    [[], 'compare', []],
    [['--before', 'backup'], 'compare', ['--before', 'backup']],
    [['backup', '1000', '3'], 'backup', ['1000', '3']],
  ])('%j runs %s', (all, name, args) => {
    expect(parseCommand(all)).toEqual({ kind: 'run', name, args });
  });

  test.each([
    [['--help'], 'help', /\n {2}backup +How long/],
    [['bakcup'], 'refuse', /^Unknown benchmark "bakcup".*\n {2}backup +How long/s],
    [['regions', '--help'], 'help', /bench -- regions \[--round-trip-ms/],
  ])('%j only prints', (all, kind, text) => {
    expect(parseCommand(all)).toEqual({ kind, text: expect.stringMatching(text) });
  });

  test('lists every script', () => {
    const names = [...Object.keys(benchmarks), 'benchmarks', 'main'];
    expect(globSync('*.ts', { cwd: 'bench' }).sort()).toEqual(names.map((n) => `${n}.ts`).sort());
  });

  test('has every benchmark that the manual names', () => {
    const commands = globSync(['*.md', 'docs/**/*.md']).flatMap(
      (path) =>
        readFileSync(path, 'utf8').match(/(?<=npm run (?:--silent )?bench -- )[a-z][\w-]*/g) ?? [],
    );
    expect(commands).toContain('overload');
    expect(commands.filter((name) => !(name in benchmarks))).toEqual([]);
  });
});

describe('options', () => {
  test.each([
    [['--round', '3'], "Unknown option '--round'."],
    [['--rounds', 'many'], '--rounds must be an integer of at least 1; got "many".'],
    [['--only', 'get,gte'], 'Unknown workload "gte".'],
    [['--contenders', 'etc'], 'Unknown contender "etc".'],
    [['--contenders', 'before'], 'The contender "before" needs --before DIRECTORY.'],
  ])('%j is refused', (args, message) => {
    expect(() => parseFlags(args)).toThrow(message);
  });

  test('the usage names every workload', () => {
    expect(workloads.filter(({ name }) => !usage.includes(name))).toEqual([]);
  });

  test('--aims runs a workload beside its rivals only', () => {
    const flags = parseFlags(['--aims', '--only', 'tasks']);
    const names = ['quorate', 'before', 'postgraphile', 'etcd'];
    const selected = names.filter((name) => isSelected(flags, name, flags.workloads[0]));
    expect(selected).toEqual(['quorate', 'postgraphile']);
  });
});

test('a ratio compares the rounds that both contenders completed', () => {
  const rates = { quorate: { 1: 70, 3: 210 }, postgraphile: { 1: 100, 2: 5, 3: 300 } };
  const samples = Object.entries(rates).flatMap(([contender, rounds]) =>
    Object.entries(rounds).map(([round, perSecond]) => ({
      workload: 'boards',
      contender,
      round,
      perSecond,
    })),
  );
  expect(ratiosTable(samples, workloads)).toMatch(
    /\| boards +\| postgraphile +\| 0.70 +\| 0.70–0.70 \| 0.80, missed \|$/,
  );
});

test('--manual measures every row of its tables, and the uncached list beside the cached one', () => {
  const flags = parseFlags(['--manual']);
  const rates = { quorate: 1_500, postgraphile: 1_000 };
  const samples = flags.workloads.flatMap((workload) =>
    Object.entries(rates)
      .filter(([contender]) => isSelected(flags, contender, workload))
      .map(([contender, perSecond]) => ({
        workload: workload.name,
        contender,
        round: 1,
        perSecond,
      })),
  );
  const [manual, readme] = [manualTables(samples), readmeTable(samples)];
  expect(`${manual}\n${readme}`).not.toMatch(/^\|[^|]+\| +\|/m);
  expect(manual).toMatch(/50 tasks, with the cache off +\| 1,500 +\| 1,000 \(1.50\)/);
  expect(readme).toMatch(
    /from the cache +\| 1,500 +\| 1,000 +\|\n.*cache off +\| 1,500 +\| 1,000 /,
  );
});

const hasWrk = !spawnSync('wrk', ['--version']).error;

(hasWrk ? describe : describe.skip)('the load generator', () => {
  const operations = {
    range: { ...entryRequest('{ range }', '{"from":"{{key}}","to":"{{end}}"}', 5), span: 5 },
    getMany: entryRequest('{ getMany }', '{"keys":["{{key}}","{{key}}","{{key}}"]}', 3),
    put: entryRequest('mutation { put }', '{"keys":["{{key}}"]}'),
  };
  const allKeys = Array.from({ length: 21 }, (_, number) => keyAt(number));

  /** Runs a round over 20 keys against a server whose reads return `alter(entries)`. */
  async function run(workload, alter = (entries) => entries) {
    const received = { range: [], getMany: [], put: [] };
    const server = createServer(async (request, response) => {
      const { query, variables } = await json(request);
      const field = /\{ (\w+)/.exec(query)[1];
      const { from, to, keys = allKeys.filter((key) => key >= from && key < to) } = variables;
      received[field].push(keys);
      const entries = [...new Set(keys)].map((key) => ({ key, value: key }));
      response.end(
        JSON.stringify({ data: { [field]: field === 'put' ? entries : alter(entries) } }),
      );
    });
    await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
    const directory = mkdtempSync(join(tmpdir(), 'quorate-bench-test-'));
    try {
      const { requests } = await load(
        { origin: `http://127.0.0.1:${server.address().port}`, operations },
        { draw: 'zipfian', valueBytes: 100, trickle: 'put', ...workload },
        { connections: 4, seconds: 0.2, seed: 1, keys: 20, firstFresh: 0, directory },
      );
      return { requests, received };
    } finally {
      server.close();
      rmSync(directory, { recursive: true });
    }
  }

  test('counts every read, and sends the trickle without counting it', async () => {
    const mix = { range: 0.5, getMany: 0.5 };
    const { requests, received } = await run({ mix, alignsPages: true });
    expect(requests).toBe(received.range.length + received.getMany.length);
    expect(received.put).toHaveLength(4);
    expect(received.range.filter(([first]) => allKeys.indexOf(first) % 5 !== 0)).toEqual([]);
  });

  test.each([
    ['a short page', (entries) => entries.slice(1)],
    ["another key's value", (entries) => entries.map(({ key }) => ({ key, value: keyAt(99) }))],
  ])('control: rejects %s', async (_, alter) => {
    await expect(run({ mix: { range: 1 } }, alter)).rejects.toThrow(WrongResponsesError);
  });
});
