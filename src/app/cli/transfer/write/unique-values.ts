/** Predicts which writes a unique index would refuse. */
import { crc32 } from 'node:zlib';
import { namesIn } from '../../../../base/json/pointer.ts';
import { RawJson } from '../../../../base/json/raw.ts';
import { elementTexts, memberTexts } from '../../../../base/json/source.ts';
import { currentName } from '../../../../data/models/current-names.ts';
import { collationAt, defaultAt } from '../../../../replication/indexing/definition.ts';
import { encodeValue, parseValue } from '../../../../replication/indexing/encoding.ts';
import { collate } from '../../../../replication/indexing/terms.ts';
import { RejectedError } from '../../client/graphql-client.ts';
import type { Destination, UniqueIndex } from '../import/destination.ts';
import type { Version } from '../import/versions.ts';
import { retryTransient } from '../transient-errors.ts';
import { idOf, type Change, type CheckContext, type Need, type Needs } from './change.ts';
import { inBatches, SpooledList } from './spooled-list.ts';

/** A key's use of one unique value. */
interface Claim {
  readonly key: string;
  readonly line?: number | undefined;
  readonly term: string;
  readonly values: readonly string[];
  readonly action: 'takes' | 'keeps' | 'releases';
}

/** Memory holds the claims of one partition at a time. */
const partitionCount = 64;
const lookupsPerRequest = 10;

/** Yields a need for each value that a change takes, if another key has it or takes it too. */
export async function* uniqueNeeds(
  changes: Iterable<Change>,
  destination: Destination,
  index: UniqueIndex,
  context: CheckContext,
): Needs {
  const { keyspace } = destination;
  const partitions = Array.from(
    { length: partitionCount },
    () => new SpooledList<Claim>(context.spool),
  );
  for (const change of changes)
    for (const claim of change.keyspace === keyspace ? claimsOf(change, index) : [])
      partitions[crc32(claim.term) % partitionCount]?.push(claim);
  const toNeed = ({ key }: Claim, holder: Holder): readonly [string, Need] => [
    idOf({ keyspace, key }),
    {
      on: { keyspace, key: holder.key },
      problem: describe(holder, destination, index, context),
      subject: index.name,
      isUnmet: holder.action !== 'releases',
    },
  ];
  const toLookUp = new SpooledList<Claim>(context.spool);
  for (const partition of partitions)
    for (const claims of Map.groupBy(partition, ({ term }) => term).values()) {
      const [first, ...others] = claims.filter(({ action }) => action === 'takes');
      if (!first) continue;
      const holder = claims.find(({ action }) => action !== 'takes');
      if (holder) yield toNeed(first, holder);
      else toLookUp.push(first);
      for (const other of others) yield toNeed(other, first);
    }
  for await (const [claim, key] of findHolders(toLookUp, destination, index, context))
    yield toNeed(claim, { key, action: 'keeps' });
}

type Holder = Pick<Claim, 'key' | 'line' | 'action'>;

function describe(
  { key, line }: Holder,
  { keyspace, shape }: Destination,
  { name, fields }: UniqueIndex,
  { command }: CheckContext,
): string {
  if (command === 'revert')
    return `${idOf({ keyspace, key })} now has its value in unique index "${name}". Change or delete that key, and revert again.`;
  const names = fields.map((path) => {
    const field = shape?.fields.find((one) => one.name === namesIn(path)[0]);
    return `"${field ? currentName(field) : path}"`;
  });
  const other = `${line === undefined ? 'the stored ' : ''}${shape ? 'record' : 'key'} ${JSON.stringify(key)}`;
  const where = line !== undefined && command === 'import' ? ` on line ${line}` : '';
  return `${names.join(' and ')} must be unique, but ${other}${where} has the same value. Change one of them (UNIQUE_VIOLATION in index "${name}").`;
}

/** Yields the claims whose value another stored key has, with that key. */
async function* findHolders(
  claims: SpooledList<Claim>,
  { client, keyspace, listLevel: consistency }: Destination,
  { name: index, state }: UniqueIndex,
  { clock, warn }: CheckContext,
): AsyncGenerator<readonly [Claim, string], void, void> {
  const find = async (batch: readonly Pick<Claim, 'values'>[]) => {
    const query = `query ($keyspace: String!, $index: String!, $consistency: ConsistencyLevel, ${batch.map((_, at) => `$v${at}: [JSON]`).join()}) {
      ${batch.map((_, at) => `v${at}: find(keyspace: $keyspace, index: $index, equal: $v${at}, first: 1, consistency: $consistency) { nodes { key } pageInfo { hasNextPage } }`).join('\n')} }`;
    const equals = batch.map(
      ({ values }, at) => [`v${at}`, values.map((json) => new RawJson(json))] as const,
    );
    const variables = { keyspace, index, consistency, ...Object.fromEntries(equals) };
    return retryTransient(clock, () => client.request<Record<string, Page>>(query, variables));
  };
  const unchecked = `Cannot compare new values with the stored ones in unique index "${index}", so a write may still be refused.`;
  if (state !== 'READY') {
    if (claims.length > 0) warn(`${unchecked} The index is not built yet.`);
    return;
  }
  try {
    // The first import into a keyspace needs no lookups.
    const { v0: any } = claims.length > 10 * lookupsPerRequest ? await find([{ values: [] }]) : {};
    if (any?.nodes.length === 0 && !any.pageInfo.hasNextPage) return;
    for (const batch of inBatches(claims, lookupsPerRequest)) {
      const pages = await find(batch);
      yield* batch.flatMap((claim, at) =>
        (pages[`v${at}`]?.nodes ?? [])
          .filter(({ key }) => key !== claim.key)
          .map(({ key }) => [claim, key] as const),
      );
    }
  } catch (error) {
    // A user's rules, a quota or the keyspace's minimum level can rule out the query, and still allow the writes.
    if (!(error instanceof RejectedError) || error.isRetryable) throw error;
    warn(`${unchecked} ${error.message}`);
  }
}

interface Page {
  readonly nodes: readonly { readonly key: string }[];
  readonly pageInfo: { readonly hasNextPage: boolean };
}

export function claimsOf(
  { key, line, versions, stored }: Change,
  index: UniqueIndex,
): readonly Claim[] {
  const [held, wanted] = [valuesByTerm(stored, index), valuesByTerm(versions, index)];
  return Array.from(new Map([...held, ...wanted]), ([term, values]) => {
    const action = !held.has(term) ? 'takes' : wanted.has(term) ? 'keeps' : 'releases';
    return { key, line, term, values, action };
  });
}

function valuesByTerm(
  versions: readonly Version[],
  index: UniqueIndex,
): ReadonlyMap<string, readonly string[]> {
  const encode = (json: string, at: number) =>
    encodeValue(collate(collationAt(index, at), parseValue(json)));
  const all = versions.flatMap(({ json }) => combinations(json.trim(), index, 0));
  return new Map(all.map((values) => [JSON.stringify(values.map(encode)), values]));
}

/** Returns each combination of a document's values for the fields from `position` on, as JSON texts. */
function combinations(json: string, index: UniqueIndex, position: number): readonly string[][] {
  const field = index.fields[position];
  if (field === undefined) return [[]];
  const path = namesIn(field);
  const fallback = defaultAt(index, position);
  const given = fallback && memberTexts(json).get(path[0] ?? '');
  const values =
    fallback && (given === undefined || (given === 'null' && fallback.replacesNull))
      ? scalarsAt(fallback.value, path.slice(1))
      : scalarsAt(json, path);
  const rests = combinations(json, index, position + 1);
  return values.flatMap((value) => rests.map((rest) => [value, ...rest]));
}

/** Omits null, which any number of keys may have in a unique index. */
function scalarsAt(json: string, [name, ...path]: readonly string[]): readonly string[] {
  if (name === undefined) return /^[[{n]/.test(json) ? [] : [json];
  if (json.startsWith('['))
    return elementTexts(json).flatMap((element, at) =>
      name === '*' || name === String(at) ? scalarsAt(element, path) : [],
    );
  const member = json.startsWith('{') ? memberTexts(json).get(name) : undefined;
  return member === undefined ? [] : scalarsAt(member, path);
}
