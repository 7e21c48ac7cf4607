import type { Store } from '../../../src/data/service/store.ts';
import type { Scenario } from '../scenario.ts';
import type { World } from '../world/world.ts';
import { activities, retriedLate } from './retried-late.ts';
import { caller, Expectations, finalValues, Writer } from './writer.ts';
import { hasSeparateIncrements } from '../../../src/replication/merging/stored-document.ts';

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
  checker:
    'no write is applied twice, and no expired record of a single attempt is left, except on a counter',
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

function untrimmed({ servers }: World): readonly string[] {
  return servers.flatMap(({ id, replica }) =>
    [...replica.snapshot()]
      .filter(([, { cell }]) => !hasSeparateIncrements(cell))
      .filter(([, { cell }]) =>
        [...(cell.outcomes ?? [])].some(
          ([name, { minted, edited }]) => name.startsWith('retryable') && !(minted ?? edited)?.[1],
        ),
      )
      .map(([name]) => `${name.replaceAll('\0', '/')} on ${id}`),
  );
}
