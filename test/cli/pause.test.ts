import { expect, test } from '@jest/globals';
import { pauseError } from '../../src/app/cli/maintenance/pause.ts';

test('a failed pause reports that nothing is paused only if it was undone everywhere', () => {
  const failures = ['replica-3: unreachable'];
  expect(pauseError(failures, []).message).toMatch(/none were paused:\nreplica-3: unreachable$/);
  const { message } = pauseError(failures, ['replica-1: timeout']);
  expect(message).not.toContain('none were paused');
  expect(message).toMatch(/replica-3: unreachable\n.*"quorate resume":\nreplica-1: timeout$/);
});
