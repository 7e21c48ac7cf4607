import type { Store } from '../../../src/data/service/store.ts';
import { retryPeriodUs } from '../../../src/replication/causality/record-retention.ts';
import type { Scenario } from '../scenario.ts';
import type { World } from '../world/world.ts';
import { activities, retriedLate } from './retried-late.ts';
import { caller, Expectations, finalValues, Writer } from './writer.ts';

const expectations = new Expectations();
const everyMs = 500;

const kinds = [
  { keyspace: 'values', level: 'QUORUM' },
  { keyspace: 'documents', level: 'QUORUM' },
  { keyspace: 'documents', level: 'LINEARIZABLE' },
  { keyspace: 'newest', level: 'QUORUM' },
] as const;

/** Advances all clocks by almost the time in which a retry is safe, and lets anti-entropy run. */
export async function skipNineMinutes(world: World): Promise<void> {
  world.schedule.skippedMs += 9 * 60_000;
  await world.sleep(4 * everyMs);
}

/** Anti-entropy trims idempotency records while writes are retried and first attempts return. */
export const trimmed: Scenario = {
  ...retriedLate,
  name: 'trimmed',
  guarantee: 'idempotency records leave an idle key, but only once no retry or attempt needs them',
  checker: 'every write is applied once, and no expired record of a single attempt is left',
  setting: { ...retriedLate.setting, antiEntropyEveryMs: everyMs },
  faults: { strand: 6, isolate: 1, oneWay: 1, everyMs: 4_000, lastMs: 6_000 },
  // These stale copies also bring trimmed records back.
  repairEveryMs: 400,
  async setup(world) {
    await retriedLate.setup(world);
    await world.createKeyspace('t', 'newest', { conflicts: 'LAST_WRITE_WINS' });
  },
  async clients(world) {
    const writer = new Writer(world);
    for (let round = 0; round < 8 && world.admit(); round += 1) {
      const [retries] = await Promise.all([
        Promise.all(kinds.map((kind) => writeAndReplace(writer, kind, round))),
        reuseKey(writer, round),
        ...activities.map(({ run }) => run(writer, round)),
      ]);
      await skipNineMinutes(world);
      await Promise.all(retries.map(async (retry) => retry?.()));
    }
  },
  async afterwards(world) {
    for (let skips = 0; skips < 30 && untrimmed(world).length > 0; skips += 1)
      await skipNineMinutes(world);
  },
  check: (world) => [
    ...retriedLate.check(world),
    ...expectations.violations(world),
    ...untrimmed(world).map((row) => `${row} keeps an expired record`),
  ],
};

/** Returns a retry of the replaced write, if both writes succeed. */
async function writeAndReplace(
  writer: Writer,
  { keyspace, level }: (typeof kinds)[number],
  round: number,
) {
  const { world } = writer;
  if (!world.admit()) return undefined;
  const key = `${level} ${round}`;
  const put = (text: string) => {
    const args = { keyspace, key, value: `"${text}"`, overwrite: true, idempotencyKey: text };
    return writer.retry(`put ${text}`, (store: Store) => store.put(caller, args, { level }));
  };
  if (!(await put('old')) || !(await put('new'))) return undefined;
  expectations.add(world, () => {
    const values = finalValues(world, keyspace, key).join();
    return values !== 'new' && `${key} in ${keyspace} is "${values}" after a retry`;
  });
  return () => put('old');
}

/** Repeats increments whose records are gone, at two levels so that another actor mints them. */
async function reuseKey(writer: Writer, round: number): Promise<void> {
  const { world } = writer;
  const [keyspace, key] = ['documents', `reused ${round % 4}`];
  const records = () =>
    world.servers.flatMap(({ replica }) => [
      ...(replica.snapshot().get(`t\0${keyspace}\0${key}`)?.cell.outcomes?.values() ?? []),
    ]);
  if (records().length > 0 || !world.admit()) return;
  const count = () => (finalValues(world, keyspace, key)[0] as number | undefined) ?? 0;
  const before = count();
  const changes = [{ kind: 'increment', path: '', value: '1' }] as const;
  const [args, level] = [
    { keyspace, key, changes, idempotencyKey: 'reused' },
    writer.pick(kinds).level,
  ];
  const isAcknowledged = await writer.retry(`increment ${key}`, (store) =>
    store.update(caller, args, { level }),
  );
  // A stale copy may have restored the old record meanwhile, which makes this write a retry.
  const oldUs = world.gateways[0].assembled.deps.clock.nowMs() * 1_000 - retryPeriodUs;
  if (!isAcknowledged || round < 4 || records().some(({ atUs }) => atUs < oldUs)) return;
  expectations.add(
    world,
    () => count() !== before + 1 && `${key} went from ${before} to ${count()}`,
  );
}

function untrimmed({ servers }: World): readonly string[] {
  return servers.flatMap(({ id, replica }) =>
    [...replica.snapshot()]
      .filter(([, { cell }]) =>
        [...(cell.outcomes ?? [])].some(
          ([name, { minted, edited }]) => name.startsWith('retryable') && !(minted ?? edited)?.[1],
        ),
      )
      .map(([name]) => `${name.replaceAll('\0', '/')} on ${id}`),
  );
}
