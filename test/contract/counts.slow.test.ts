import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import fc from 'fast-check';
import { systemClock } from '../../src/base/runtime/clock.ts';
import { isMatch, partsOf } from '../../src/data/service/count/count-parts.ts';
import { toEntry } from '../../src/data/service/entry.ts';
import { catalogOf } from '../../src/data/service/indexes/index-lookup.ts';
import { digestOf } from '../../src/replication/causality/cell-codec.ts';
import { termsOfCell } from '../../src/replication/indexing/cell-terms.ts';
import { decodeValue, encodeAnyScalar } from '../../src/replication/indexing/encoding.ts';
import { strictTermsOf } from '../../src/replication/indexing/terms.ts';
import { IndexNotReadyError } from '../../src/replication/replica/replica.ts';
import { admin } from '../graphql/models/support.ts';
import { long, withTasks, writeRandomly } from '../queries/counts/workload.ts';
import { startTestCluster } from '../support/cluster.ts';
import { MemoryReplica } from '../support/memory-replica/memory-replica.ts';
import { runSeed } from '../support/seed.ts';
import { openReplica } from '../support/store.ts';

const inTime = () => ({ deadlineMs: systemClock.monotonicMs() + 20_000 });
const memory = new MemoryReplica({ id: 'm', incarnation: 'm', clock: systemClock });
let cluster, postgres;
beforeAll(async () => {
  cluster = await startTestCluster({ replicas: 1, shared: true });
  postgres = openReplica(cluster.replicas[0]);
  await postgres.ping(inTime());
});
afterAll(async () => {
  await postgres.close();
  await cluster.stop();
});

const on = (index, ...values) => ({ index, equal: values.map((one) => JSON.stringify(one)) });
const queries = [
  { keyRanges: [{}] },
  { indexRanges: [on('byOwner', 'ada')] },
  { indexRanges: [on('byOwner', 'ada'), on('byOwner', 'bob')], groupBy: 1 },
  { indexRanges: [on('byStatus', 'todo'), on('byStatus', null), on('byStatus', `${long}a`)] },
  { indexRanges: [on('byTag', 'a'), on('byTag', 'b'), on('byStatus', 'done')] },
  { indexRanges: [on('byTag', 'a'), on('byTag', 'b')], groupBy: 1 },
  { indexRanges: [on('byTag')], groupBy: 0 },
  { indexRanges: [{ index: 'byVotes', from: '2147483648' }, on('byVotes', 1)] },
];

describe.each(['MERGE', 'SIBLINGS'])(
  'every state that random writes to %s records pass through',
  (conflicts) => {
    const cells = new Map();
    let keyspace, base;

    beforeAll(async () => {
      await withTasks(
        { model: `conflicts: ${conflicts}`, seed: runSeed },
        async ({ world, store }) => {
          world.onStored = ({ storageName }, cell) =>
            storageName.startsWith('Task') && cells.set(`é"${digestOf(cell)}`, cell);
          keyspace = await store.keyspace(admin, 'Task');
          const random = world.randomFor('writes');
          // The gateways mint on different replicas, so their writes are concurrent.
          for (const [at, { name }] of world.gateways.entries()) world.network.cut(name, `r${at}`);
          await writeRandomly(world, random, { writes: 400, keys: 25 });
          const nowMs = world.gateways[0].assembled.deps.clock.nowMs() + 5_000;
          base = {
            tenant: 'counts',
            storageName: conflicts,
            merges: conflicts === 'MERGE',
            nowMs,
            limit: 5_000,
            except: [],
            needsDependencies: false,
            bucketing: { arcs: 1 },
          };
        },
      );
      const catalog = catalogOf(keyspace);
      const { version } = catalog;
      for (const replica of [memory, postgres]) {
        await replica.installIndexes(base, catalog, inTime());
        const early = replica.countRows({ ...base, ...partsOf(keyspace, queries[1])[0] }, inTime());
        await expect(early).rejects.toThrow(IndexNotReadyError);
        await replica.writeTerms({ ...base, version, after: '', scanned: 0, rows: [] }, inTime());
        const storing = Array.from(cells, ([key, next], at) => {
          // Some rows have the terms of an earlier release.
          const terms = {
            version,
            terms: termsOfCell(catalog, next, at % 5 ? undefined : strictTermsOf),
          };
          return replica.swap({ ...base, key }, { expected: 0n, next, terms }, inTime());
        });
        await Promise.all(storing);
      }
    });

    test('is counted only if it matches, and is otherwise named if it does', async () => {
      for (const [part] of queries.map((query) => partsOf(keyspace, query))) {
        const { tallies, others } = await postgres.countRows(
          { ...base, terms: part.terms, listedBuckets: [0] },
          inTime(),
        );
        const counted = tallies.filter(({ count }) => count > 0).map(({ key }) => key);
        const matches = [...cells.keys()].filter((key) =>
          isMatch(part, toEntry(keyspace, key, { ...base, cell: cells.get(key) })),
        );
        expect(counted.sort()).toEqual(matches.filter((key) => !others.includes(key)).sort());
        expect(new Set(tallies.map(({ digest }) => digest)).size).toBe(tallies.length);
        if (!part.terms)
          expect(counted.some((key) => cells.get(key).siblings.length > 1)).toBe(true);
      }
    });

    test('has the same counts in Postgres and in memory', () => {
      const key = fc.constantFrom(...cells.keys());
      const splitKeys = ['é"-5', 'é"3'];
      const requests = fc.record({
        terms: fc.constantFrom(...queries.map((query) => partsOf(keyspace, query)[0].terms)),
        from: fc.option(key, { nil: undefined, freq: 2 }),
        to: fc.option(key, { nil: undefined, freq: 2 }),
        limit: fc.constantFrom(1, 30, 5_000),
        maxEntries: fc.constantFrom(undefined, 50, 100_000),
        except: fc.array(key),
        needsDependencies: fc.boolean(),
        bucketing: fc.constantFrom(
          { arcs: 4 },
          { divisor: 3 },
          { splitKeys },
          { splitKeys, arcsPerRange: 2 },
        ),
        listedBuckets: fc.constantFrom(undefined, [0, 2]),
      });
      const ask = (replica) => async (request) => {
        const maxEntries = request.terms && request.maxEntries;
        const reply = await replica.countRows({ ...base, ...request, maxEntries }, inTime());
        const tallies = Object.fromEntries(
          reply.tallies.map((one) => [one.key, [one.count, one.groups]]),
        );
        return { ...reply, tallies, others: reply.others.toSorted(), bytes: 0 };
      };
      const property = fc.asyncProperty(
        fc.array(requests, { minLength: 4, maxLength: 4 }),
        async (some) => {
          expect(await Promise.all(some.map(ask(postgres)))).toEqual(
            await Promise.all(some.map(ask(memory))),
          );
        },
      );
      return fc.assert(property, { numRuns: 30, endOnFailure: true });
    });
  },
);

test("a group's value is decoded from its term", () => {
  const unit = fc.constantFrom('\0', '\u0003', '5', '\ufffd', '\ud800', '\udc00', 'a');
  const number = fc.double({ noNaN: true, noDefaultInfinity: true }).map((one) => one + 0);
  const values = fc.oneof(fc.string({ unit }), number, fc.boolean(), fc.constant(null));
  fc.assert(fc.property(values, (value) => decodeValue(encodeAnyScalar(value)) === value));
});
