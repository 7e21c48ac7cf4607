import type { KeyDigestPage, KeyRequest } from '../../replica/digest-source.ts';
import type { CallOptions, Replica } from '../../replica/replica.ts';
import { refIn, type RepairKeyspace } from '../anti-entropy/repair-keyspace.ts';
import { joinInto } from '../join-into.ts';
import { inTime, pageRows, walk, type Part, type WalkOptions } from './walk.ts';

const fillRows = 500;

/**
 * Empties the rows that members have of partitions which are not their own any more. Answers with the members that
 * still hold some: a row has changed meanwhile, or one of its primaries did not take it.
 *
 * Invariant: a row is emptied only when every primary of its key has joined exactly what it held; and the row
 * remembers that it was (`actorOf`), so that the replica may hold the key again one day.
 */
export async function handOver(
  keyspace: RepairKeyspace,
  members: readonly Replica[],
  options: WalkOptions,
): Promise<readonly string[]> {
  const fill = async (member: Replica): Promise<void> => {
    while ((await member.fillTokens(fillRows, inTime(options.clock))) > 0);
  };
  await Promise.all(members.map(fill));
  const unfinished = new Set<string>();
  const visit = async (part: Part): Promise<void> => {
    const primaries = keyspace.primariesOf(part.partition);
    for (const holder of part.rows.keys()) {
      if (primaries.some(({ id }) => id === holder.id)) continue;
      const isClear = await clear({ keyspace, holder, primaries }, part, options);
      if (!isClear) unfinished.add(holder.id);
    }
  };
  await walk(keyspace, members, visit, options);
  return [...unfinished];
}

interface Parties {
  readonly keyspace: RepairKeyspace;
  readonly holder: Replica;
  readonly primaries: readonly Replica[];
}

type Row = KeyDigestPage['keys'][number];

/** Whether the holder has no row of the part afterwards. */
async function clear(
  parties: Parties,
  { territory: { tokens, ...scope } }: Part,
  { clock, rest }: WalkOptions,
): Promise<boolean> {
  const { keyspace, holder, primaries } = parties;
  let isClear = true;
  for (let after: string | undefined; ;) {
    const startMs = clock.monotonicMs();
    const options = inTime(clock);
    const request = { ...scope, tokens: [tokens], after, limit: pageRows };
    const { keys: rows, exhausted } = await holder.keyDigests(request, options);
    const listed = await Promise.all(
      primaries.map((one) => digestsAt(one, { keyspace, request, rows }, options)),
    );
    const emptied = await Promise.all(
      rows.map((row) => {
        const unlike = primaries.filter((_, nth) => listed[nth]?.get(row.key) !== row.digest);
        return empty({ ...parties, primaries: unlike }, row, options);
      }),
    );
    isClear &&= emptied.every(Boolean);
    await rest(clock.monotonicMs() - startMs, rows.length);
    if (exhausted) return isClear;
    after = rows.at(-1)?.key;
  }
}

/** What a primary holds of these rows. Its own page is cheapest, but ends sooner where it has more keys. */
async function digestsAt(
  primary: Replica,
  {
    keyspace,
    request,
    rows,
  }: { keyspace: RepairKeyspace; request: KeyRequest; rows: readonly Row[] },
  options: CallOptions,
): Promise<ReadonlyMap<string, bigint>> {
  const { keys, exhausted } = await primary.keyDigests(request, options);
  const digests = new Map(keys.map(({ key, digest }) => [key, digest]));
  const beyond = rows.filter(({ key }) => !digests.has(key)).map(({ key }) => refIn(keyspace, key));
  if (exhausted || beyond.length === 0) return digests;
  const found = await primary.readDigests(beyond, options);
  beyond.forEach(({ key }, nth) => digests.set(key, found[nth]?.digest ?? 0n));
  return digests;
}

/** Joins the row into these primaries, and empties it; whether both were done. */
async function empty(
  { keyspace, holder, primaries }: Parties,
  { key, digest }: Row,
  options: CallOptions,
): Promise<boolean> {
  const ref = refIn(keyspace, key);
  if (primaries.length > 0) {
    const { cell, digest: now } = await holder.read(ref, options);
    if (now !== digest) return false;
    const request = { ref, cell, convergence: keyspace.convergence };
    const joined = await Promise.all(primaries.map((one) => joinInto(one, request, options)));
    const refusal = joined.find((outcome) => outcome.status === 'refused');
    if (refusal) {
      // The primary has promised a later ballot (rule A). If the gateway that proposed it has died, the primary
      // takes this row only after a round of consensus, so this gateway runs one. The next pass tries again.
      await keyspace.settle?.(key, refusal.promised).catch(() => undefined);
      return false;
    }
  }
  return holder.collect(ref, digest, { ...options, isHandedOver: true });
}
