import { describe, expect, test } from '@jest/globals';
import { runSeed } from '../support/seed.ts';
import { catchControl, scenarioNamed } from './catch.ts';
import { controls } from './controls/controls.ts';
import type { ReplicaOptions } from './controls/defects.ts';
import { RepeatingReplica } from './controls/replicas.ts';
import { expectNoViolation } from './expect-no-violation.ts';
import { runScenario } from './run.ts';
import { scenarios } from './scenarios.ts';
import { shrink } from './shrink.ts';

// More seeds: npm run simulate -- --all --runs 2000, and npm run simulate -- --controls
const seeds = [runSeed, runSeed + 1];

// The scenarios that move data are in long-runs.slow.test.ts.
const withoutMoves = scenarios.filter(({ setting }) => setting?.initialMembers === undefined);

describe.each(withoutMoves.map(({ name, guarantee }) => ({ name, promise: guarantee })))(
  '$promise',
  ({ name }) => {
    test(`holds in ${name}`, () => expectNoViolation(name, runSeed));
  },
);

// These cover consensus, leaders, hints, the change feed, lost disks and data moves.
test.each(['leader', 'sloppy', 'changes', 'quorum-disks', 'linearizable-moving'])(
  'a seed determines a run of %s byte for byte, and another seed gives another run',
  async (name) => {
    const run = (seed: number) => runScenario(scenarioNamed(name), { seed, trace: 'hash' });
    const [first, again, other] = [await run(runSeed), await run(runSeed), await run(runSeed + 1)];
    expect(again.traceHash).toBe(first.traceHash);
    expect(again.history).toEqual(first.history);
    expect(other.traceHash).not.toBe(first.traceHash);
  },
);

describe('hints that are delivered twice, out of order, and concurrently', () => {
  test.each(['handoff', 'sloppy'])('do no harm in %s', async (name) => {
    const scenario = scenarioNamed(name);
    const defects = { replica: (options: ReplicaOptions) => new RepeatingReplica(options) };
    for (const seed of seeds) {
      const { violations } = await runScenario(scenario, { seed, defects });
      expect({ seed, violations }).toEqual({ seed, violations: [] });
    }
  });
});

describe('a failing run', () => {
  test('shrinks to a prefix of the same run', async () => {
    const control = controls.find(({ scenario }) => scenario === 'one-lww')!;
    const scenario = scenarioNamed(control.scenario);
    const { seed } = await catchControl(control, runSeed);
    const options = { seed, defects: control.defects() };
    const failed = await runScenario(scenario, options);
    expect(failed.violations).not.toEqual([]);
    const { operationsMax, result } = await shrink(scenario, options, failed);
    expect(operationsMax).toBeLessThan(failed.operations);
    expect(result.violations).not.toEqual([]);
    const begun = ({ op, key, start }: { op: string; key: string; start: number }) => ({
      op,
      key,
      start,
    });
    const prefix = failed.history.slice(0, operationsMax).map(begun);
    expect(result.history.slice(0, operationsMax).map(begun)).toEqual(prefix);
  });
});
