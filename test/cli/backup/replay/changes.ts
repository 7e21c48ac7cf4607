import { changeCopies } from '../../../../src/data/topology/copy-changes.ts';
import {
  keyspaceId,
  mergeAt,
  rangesIn,
  splitAt,
  withRanges,
} from '../../../../src/data/topology/range-edits.ts';
import { cancelChange, setPaused, startChange } from '../../../../src/data/topology/record.ts';
import { Bench } from '../../../support/bench.ts';
import { regionsOf } from '../../../topology/region-world.ts';
import { openSite } from './site.ts';

export const idsOf = (...numbers) => numbers.map((number) => `replica-${number}`);

/** A site whose data can move quickly among `count` replicas, or replicas in these regions. */
export async function openMovingSite(count, initialMembers) {
  const moverTiming = { everyMs: 50, adoptMs: 100, leaseMs: 30_000 };
  const bench = new Bench(count, undefined, undefined, { share: 1, initialMembers, moverTiming });
  await bench.run(bench.gateway.topology.manager.initialize());
  const site = openSite(bench);
  for (const { cluster } of bench.gateways) await bench.run(cluster.refresh());
  return site;
}

/** Functions that start changes of the topology. None of them advances the clock. */
export function changesOf({ clock, gateway, replicas }, keyspace) {
  const { manager } = gateway.topology;
  const editRanges = (edit) =>
    manager.change((record) => withRanges(record, keyspace, edit(rangesIn(record, keyspace))));
  const start = (target) =>
    manager.change((record) => startChange(record, { plan: 'test', lost: [], ...target }));
  const memberOf = (id) => {
    const { region } = replicas.find((replica) => replica.id === id);
    return { id, ...(region && { region }) };
  };
  const until = async (isReached) => {
    while (manager.current.change && !isReached(manager.current.change)) await clock.sleep(10);
  };
  return {
    split: (at) => editRanges((ranges) => splitAt(ranges, at)),
    merge: (at) => editRanges((ranges) => mergeAt(ranges, at)),
    /** Gives each range the ring point that `pointOf` returns. */
    move: (pointOf) => editRanges((ranges) => ranges.map((one) => ({ ...one, point: pointOf() }))),
    members: (ids, lost = []) => start({ to: ids.map(memberOf), lost }),
    /** Takes a replication factor, or the copies by region. */
    copies(counts) {
      const replicationFactor = typeof counts === 'number' ? counts : undefined;
      const request = { replicationFactor, regions: regionsOf(counts) };
      return changeCopies({ ...gateway, manager }, manager.current, keyspace, request);
    },
    /** An empty list hashes the keys. */
    partition: (ranges) =>
      manager.change((record) => {
        const sides = [rangesIn(record, keyspace), ranges];
        const [before, after] = sides.map((side) => ({ [keyspaceId(keyspace)]: side }));
        return startChange(
          { ...record, ranges: before },
          { plan: 'test', ranges: after, lost: [] },
        );
      }),
    cancel: () => manager.change(cancelChange),
    pause: (isPaused = true) => manager.change((record) => setPaused(record, isPaused)),
    reach: (wanted) => until(({ stage }) => stage === wanted),
    finish: () => until(() => false),
  };
}
