import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { levels } from '../../src/data/metadata/levels.ts';
import { checkLinearizable } from '../simulation/checkers/linearizable.ts';
import { checkQuorum } from '../simulation/checkers/quorum.ts';
import type { Operation } from '../simulation/history.ts';
import type { SoakResult } from '../soak/result.ts';
import { runSoak } from '../soak/soak.ts';
import { runSeed as seed } from '../support/seed.ts';

/** Those that are over in seconds; replaced and full disks have tests of their own. */
const kinds = [
  'kill of a replica',
  'freeze of a replica',
  'kill of a gateway',
  'kill of a gateway mid-commit',
  'cuts after COMMIT',
  'one-way black hole',
  'leader cut off one way',
  'clock step of a gateway',
] as const;

/** The short form of `npm run soak`: two gateway processes, three databases, faults of all these kinds. */
describe('a short soak', () => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-soak-test-'));
  const file = join(directory, 'history.jsonl');
  let result: SoakResult;
  let history: readonly Operation[];

  beforeAll(async () => {
    result = await runSoak(
      {
        minutes: 20 / 60,
        clients: 8,
        stepMs: 0,
        seed,
        history: file,
        operations: undefined,
        quiet: true,
        fast: true,
        rules: false,
        application: true,
        regions: false,
        everything: false,
        control: undefined,
        // Two workers, the databases and the gateways share two cores: what never comes is later than this too.
        slackMs: 20_000,
        kinds,
      },
      { say: () => undefined },
    );
    const lines = readFileSync(file, 'utf8').trimEnd().split('\n');
    history = lines.map((line) => JSON.parse(line) as Operation);
  }, 240_000);
  afterAll(() => rmSync(directory, { recursive: true, force: true }));

  test(`finds no violation (seed ${seed})`, () => {
    const found = result.verdicts.flatMap(({ group, checker, violations }) =>
      violations.map((violation) => `${group}, ${checker}: ${violation}`),
    );
    expect(found).toEqual([]);
  });

  test('sees a fault of every kind', () => {
    expect([...result.faults.keys()].toSorted()).toEqual(kinds.toSorted());
  });

  test('reads and writes at every level', () => {
    for (const level of Object.keys(levels)) {
      expect(result.counts.get(`${level} read`)?.ok).toBeGreaterThan(0);
      expect(result.counts.get(`${level} write`)?.ok).toBeGreaterThan(0);
    }
  });

  test('commits transfers, and kills a gateway that leaves intents behind', () => {
    const count = (name: string) =>
      result.verdicts.find(({ checker }) => checker === name)?.operations;
    expect(count('transfers are all or nothing')).toBeGreaterThan(0);
    expect(count('intents of killed gateways are finished')).toBeGreaterThan(0);
  });

  test('runs the typed application', () => {
    expect(result.activity.get('application: updates')).toBeGreaterThan(0);
  });

  test('writes every operation down', () => {
    expect(history).toHaveLength(result.operations);
    for (const { process, op, key, start, end, status } of history) {
      expect(['read', 'write', 'cas', 'delete']).toContain(op);
      expect([typeof process, typeof start]).toEqual(['number', 'number']);
      expect(key).toMatch(/^\w+\/k\d+$/);
      expect(status === 'unknown' ? undefined : typeof end).toBe(
        status === 'unknown' ? undefined : 'number',
      );
    }
  });

  // The control appends its operations, because a busy machine may not complete enough on any one key.
  test('would notice a stale read at the end of its history', () => {
    const endingWith = (keyspace: string, shown: number): readonly Operation[] => {
      const own = history.filter(({ key }) => key.startsWith(`${keyspace}/`));
      const { key, process, level } = own[0]!;
      const lastNs = own.reduce((last, { start, end }) => Math.max(last, end ?? start), 0);
      const added = [
        { op: 'write', value: older },
        { op: 'write', value: newer, replaced: [older] },
        { op: 'read', value: shown },
      ].map((operation, nth) => {
        const start = lastNs + 2_000 * (nth + 1);
        return { ...operation, key, process, level, start, end: start + 1_000, status: 'ok' };
      });
      return [...own, ...added] as Operation[];
    };
    const [older, newer] = [2 ** 40, 2 ** 40 + 1];
    expect(checkLinearizable(endingWith('locks', newer))).toEqual([]);
    expect(checkLinearizable(endingWith('locks', older))).toHaveLength(1);
    // The added writes do not replace the key's recorded values, so only violations about their own values count.
    const violations = (shown: number) =>
      checkQuorum(endingWith('orders', shown)).filter((text) =>
        text.includes(`shows ${older}, which`),
      );
    expect(violations(newer)).toEqual([]);
    expect(violations(older)).toHaveLength(1);
  });
});
