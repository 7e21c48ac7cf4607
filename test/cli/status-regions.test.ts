import { expect, test } from '@jest/globals';
import { getAdvice } from '../../src/app/cli/maintenance/status-advice.ts';
import type { StatusReport } from '../../src/app/cli/maintenance/status-report.ts';

test('status warns against replacing a region that may only be cut off', () => {
  const adviceFor = (states: readonly string[]): string => {
    const replicas = states.map((state, index) => {
      return { id: `r${index}`, region: index < 2 ? 'eu' : 'us', state, ownedPartitions: 1 };
    });
    return getAdvice({ replicas } as unknown as StatusReport).join('\n');
  };
  expect(adviceFor(['UP', 'UP', 'DOWN', 'DOWN'])).toMatch(/^Region "us" is unreachable/);
  const advice = adviceFor(['UP', 'UP', 'DOWN', 'DOWN']);
  expect(advice).toMatch(/check the network before .*If their data is permanently lost.*admit/);
  expect(advice).not.toMatch(/do not replace|\n/);
  expect(adviceFor(['UP', 'UP', 'DOWN'])).toMatch(/^Region "us" .*treat its data as lost$/);
  expect(adviceFor(['UP', 'DOWN', 'UP', 'DOWN'])).not.toMatch(/Region/);
});
