import { nextBallot } from '../../../src/replication/causality/ballot.ts';
import { ballotOf, emptyCell, registerOf } from '../../../src/replication/causality/cell.ts';
import { joinInto } from '../../../src/replication/repair/join-into.ts';
import { consensusCell, intentFor } from '../../support/intent-cells.ts';
import { openBank } from './support.ts';

/** A bank whose gateways do not sweep. `sweep` runs one pass on a new gateway, which has seen no transaction. */
export async function unsweptBank() {
  const bank = await openBank();
  const { bench, keyspace } = bank;
  for (const { sweeper } of bench.gateways) sweeper.stop();
  return {
    ...bank,
    async sweep() {
      // A released lease expires only when time passes.
      await bench.clock.advance(1);
      const { sweeper } = bench.addGateway();
      await bench.run(sweeper.sweep()).finally(() => sweeper.stop());
    },
    stored: (key) => bench.replicas.flatMap((replica) => bench.values(replica, keyspace, key)),
  };
}

/** Stores an intent of an unknown transaction on `replicas`, as a gateway would that then died. */
export async function plantIntent({ bench, keyspace }, key, replicas = bench.replicas) {
  const nowMs = bench.clock.nowMs();
  const before = bench.held(replicas[0], keyspace, key) ?? emptyCell;
  const { dot: _, ...version } = registerOf(before) ?? { value: null, isPlaceholder: true };
  const intent = { ...intentFor(`of-${key}`), attemptUs: nowMs * 1_000, deadlineMs: nowMs };
  const ballot = nextBallot(ballotOf(before) + 100 * 4_096, { number: 9, nowMs });
  const cell = consensusCell(ballot, { ...version, intent });
  const { ref, convergence } = bench.place(keyspace, key);
  for (const { inner } of replicas)
    await joinInto(inner, { ref, cell, convergence }, { deadlineMs: Infinity });
  return cell;
}
