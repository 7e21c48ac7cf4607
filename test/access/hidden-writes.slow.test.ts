import { expect, test } from '@jest/globals';
import { edit } from '../merging/world.ts';
import { ada, admin, bob, follow, withAccess } from './support.ts';

const rules = [
  { keys: '**', allow: ['READ', 'UPDATE', 'DELETE'], when: 'value.owner == auth.sub' },
  { keys: '**', allow: ['CREATE'] },
];
const put = (caller, gateway, n) =>
  gateway.put(caller, 'x', { owner: 'bob', list: 1, n }, { overwrite: true });
const update = (caller, gateway, n) =>
  gateway.call('update')(caller, {
    key: 'x',
    changes: [edit('set', `/n${n % 3}`, n)],
    idempotencyKey: `k${n}`,
  });
const inTurn =
  (...writes) =>
  (gateways, n) =>
    writes[n % writes.length](gateways[n % 2], n);
const by = (caller, write) => (gateway, n) => write(caller, gateway, n);
const remove = (caller, gateway) => gateway.delete(caller, 'x');
const together =
  (...writes) =>
  (gateways, n) =>
    Promise.all(writes.map((write, at) => write(gateways[at % 2], writes.length * n + at)));

const workloads = {
  "a user's edits": inTurn(by(bob, update)),
  "a server's edits": inTurn(by(admin, update)),
  'edits of both': inTurn(by(bob, update), by(admin, update), by(admin, put)),
  deletions: inTurn(
    by(bob, remove),
    by(bob, put),
    by(admin, remove),
    by(bob, put),
    by(bob, remove),
    by(admin, put),
  ),
  "a server's concurrent edits": together(by(admin, update), by(admin, update)),
  bursts: together(
    ...Array(3)
      .fill([by(bob, update), by(admin, update), by(admin, update)])
      .flat(),
  ),
  'concurrent writes of large values': together(by(bob, update), (gateway, n) =>
    put(admin, gateway, `${n}`.padEnd(12_000)),
  ),
  'concurrent edits of both': together(by(bob, update), by(admin, update)),
};
const selections = [{}, { index: 'byList', equal: ['1'] }].flatMap((args) => [
  args,
  { ...args, consistency: 'QUORUM' },
]);

const cases = Object.keys(workloads).flatMap((name) => [0, 1].map((down) => [name, down, 1]));

/** With this seed, the first bursts need no gap, so there must be none. */
const seedWithoutGap = 2;

test.each([...cases, ...[seedWithoutGap, 3, 4].map((seed) => ['bursts', 0, seed])])(
  'subscribers that start during %s to a hidden key hear nothing, with %i replicas down and seed %i',
  (name, down, seed) =>
    withAccess(
      async ({ world, here, there }) => {
        let count = 0;
        const write = async (rounds) => {
          for (let round = 0; round < rounds; round++) {
            await workloads[name]([here, there], count++);
            await world.sleep(200);
          }
        };
        await here.index('byList', ['/list']);
        await put(admin, here, 0);
        await world.sleep(3_000);
        if (down) world.servers[2].crash();
        await write(5);
        const takes = await Promise.all(selections.map((args) => follow(here, ada, args)));
        const heard = () => takes.flatMap((take) => take());
        if (name === 'bursts' && !down && seed !== seedWithoutGap) {
          // Concurrent writes in the first second may be older than the subscription, which needs a gap.
          await write(5);
          await world.sleep(2_500);
          for (const take of takes) expect([[], ['gap'], ['gap', 'gap']]).toContainEqual(take());
        }
        await write(40);
        expect(heard()).toEqual([]);
        if (!down) return;
        // Its old states may need a gap, but that must not cause further ones.
        world.servers[2].recover();
        await write(40);
        heard();
        await write(20);
        expect(heard()).toEqual([]);
      },
      { rules, conflicts: 'MERGE' },
      {},
      { seed },
    ),
);
