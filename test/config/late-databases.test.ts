import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { bootstrap } from '../../src/app/assembly/bootstrap.ts';
import { StoreError } from '../../src/base/errors.ts';
import { capturedLog } from '../support/captured-log.ts';
import { ManualClock } from '../support/manual-clock.ts';
import { memoryTenants } from '../support/memory-records.ts';
import { openOverMemory } from '../support/over-memory.ts';
import { eventually } from '../support/store.ts';

let assembled, clock, lines, started, isUp, attempts;
beforeEach(async () => {
  assembled = openOverMemory({ requestMs: 5_000 });
  clock = new ManualClock();
  const captured = capturedLog();
  ({ lines } = captured);
  [isUp, attempts] = [false, 0];
  const { tenants } = memoryTenants(assembled.store);
  const ensure = async (name) => {
    attempts += 1;
    if (!isUp) throw new StoreError('QUORUM_UNAVAILABLE', 'no replica responds');
    return tenants.ensure(name);
  };
  const config = {
    auth: { apiKeys: [], identityProviders: [] },
    keyspaces: [{ tenant: 't', name: 'carts' }],
  };
  const deps = { ...assembled.deps, clock, log: captured.log };
  started = await clock.settled(bootstrap({ ...assembled, deps }, { tenants: { ensure } }, config));
});
afterEach(() => assembled.close());

test('configured keyspaces are created no matter how late the databases start', async () => {
  await clock.advance(5 * 60_000);
  expect(started.isComplete()).toBe(false);
  expect(lines[0]).toMatchObject({ tenant: 't', reason: 'no replica responds' });
  expect(lines.length).toBeLessThanOrEqual(6);
  isUp = true;
  await clock.advance(2_000);
  await eventually(async () => expect(started.isComplete()).toBe(true));
  expect(await assembled.store.keyspace({ tenant: 't' }, 'carts')).toMatchObject({ name: 'carts' });
  expect(lines.at(-1).msg).toMatch(/now exist/);
});

test('a stopped gateway does not retry', async () => {
  const before = attempts;
  started.stop();
  await clock.advance(60_000);
  expect([attempts, clock.timers]).toEqual([before, 0]);
});
