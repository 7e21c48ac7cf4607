import { hash } from 'node:crypto';
import { memoize } from '../../base/runtime/memoize.ts';
import { emptyCell, type Cell, type Dependency, type Reservation, type Sibling } from './cell.ts';
import type { Intent } from './intent.ts';
import { decodeOutcomes, encodeOutcomes } from './outcomes.ts';
import type { StoredParts } from './stored-parts.ts';
import { decodeVector, encodeVector } from './version-vector.ts';

/**
 * The stored form of a cell. Each field is valid JSON, so it is readable in psql.
 *
 * Each sibling records the length of its value in UTF-16 code units and puts the value last. The decoder slices the
 * value out verbatim and never parses it.
 */
export interface CellText {
  readonly siblings: string;
  readonly context: string;
  /** Empty if the cell has no outcome records. */
  readonly outcomes?: string;
}

/** The stored form of a `Dependency`. `keyspace` is the storage name, as in the `cells` table. */
interface StoredDependency {
  readonly keyspace: string;
  readonly key: string;
  readonly dots: Dependency['dots'];
}

interface SiblingHeader {
  readonly dot: readonly [actor: string, counter: number];
  readonly writeId: string;
  readonly at: string;
  readonly atUs: number;
  readonly expiresAtMs?: number;
  readonly expirySetAtUs?: number;
  readonly after?: readonly StoredDependency[];
  readonly afterQuorum?: Sibling['dependsOnQuorum'];
  readonly lineage?: readonly number[];
  readonly past?: Readonly<Record<string, number>>;
  readonly replaces?: readonly string[];
  readonly overtook?: readonly string[];
  readonly overtookAt?: readonly number[];
  readonly follows?: readonly string[];
  readonly reserves?: Reservation;
  readonly earlier?: readonly (readonly [actor: string, counter: number])[];
  readonly parts?: StoredParts;
  readonly transaction?: string;
  readonly intent?: Intent;
  readonly placeholder?: true;
  readonly deletesNothing?: true;
  readonly chosen?: true;
  readonly provisional?: true;
  readonly countsAt?: Sibling['dot'];
  /** Encoded like `CellText.siblings`. */
  readonly rivals?: string;
  readonly deleted?: true;
  readonly chars?: number;
}

const valueMarker = ',"value":';
/** Matches the length prefix. Searching for `valueMarker` is unsafe, because dependency keys can contain it. */
const headerLength = /^\{"header":(\d+),/;

/** Memoized, because the same cell is sent to N replicas. */
export const encodeCell = memoize((cell: Cell): Required<CellText> => ({
  siblings: `[${joinWithCommas(cell.siblings, encodeSibling)}]`,
  context: encodeVector(cell.context),
  outcomes: encodeOutcomes(cell.outcomes),
}));

/**
 * Encodes a cell for a replica that already has its first `storedCount` siblings. The `siblings` text replaces the
 * closing bracket of the stored text. Its leading comma distinguishes it from a full encoding.
 */
export function encodeAppended(
  { siblings, context, outcomes }: Cell,
  storedCount: number,
): Required<CellText> {
  return {
    siblings: `,${joinWithCommas(siblings.slice(storedCount), encodeSibling)}]`,
    context: encodeVector(context),
    outcomes: encodeOutcomes(outcomes),
  };
}

/** Joins non-empty strings with commas. Avoids the copy that `Array.join` makes of a single item. */
function joinWithCommas<T>(items: readonly T[], textOf: (item: T) => string): string {
  let text = '';
  for (const item of items) text += text === '' ? textOf(item) : `,${textOf(item)}`;
  return text;
}

export function storedBytes(cell: Cell): number {
  const { siblings, context, outcomes } = encodeCell(cell);
  return Buffer.byteLength(siblings) + Buffer.byteLength(context) + Buffer.byteLength(outcomes);
}

export function decodeCell(text: CellText): Cell {
  const context = decodeVector(text.context);
  if (context.size === 0) return emptyCell;
  const cell = { siblings: decodeSiblings(text.siblings), context };
  return text.outcomes ? { ...cell, outcomes: decodeOutcomes(text.outcomes) } : cell;
}

/**
 * Returns a 64-bit digest of a cell's state, or 0 for an absent cell.
 *
 * Values are not hashed, because a dot identifies its content permanently. Outcome records are hashed, because a record
 * can be the only trace of a version that lost. The expiry time is hashed rather than whether it has passed, so the
 * digest does not change over time.
 */
export const digestOf = memoize((cell: Cell): bigint => {
  if (cell.context.size === 0) return 0n;
  const state = `${joinWithCommas(cell.siblings, digestEntryOf)}|${encodeVector(cell.context)}${encodeOutcomes(cell.outcomes)}`;
  // Allocating a Buffer for the result would cost more than the hash itself.
  const hashed = hash('sha1', state, 'binary');
  for (let at = 0; at < 8; at += 1) digestBytes.setUint8(at, hashed.charCodeAt(at));
  const digest = digestBytes.getBigInt64(0);
  return digest === 0n ? 1n : digest;
});

const digestBytes = new DataView(new ArrayBuffer(8));

function digestEntryOf(sibling: Sibling): string {
  const { dot, value, expiresAtMs, isProvisional, countsAt, rivals } = sibling;
  let entry = `${dot.actor}:${dot.counter}:${value === null ? 'x' : ''}${expiresAtMs ?? ''}`;
  if (isProvisional) entry += '?';
  if (countsAt) entry += `@${countsAt.actor}:${countsAt.counter}`;
  return rivals ? `${entry}[${joinWithCommas(rivals, digestEntryOf)}]` : entry;
}

/** Writes the members of `SiblingHeader` in declaration order, followed by the value. */
function encodeSibling(sibling: Sibling): string {
  const { dot, writeId, writtenAtUs, dependencies, past, replaces, earlier, value } = sibling;
  const text =
    `"dot":[${JSON.stringify(dot.actor)},${dot.counter}],"writeId":${JSON.stringify(writeId)}` +
    `,"at":"${formatTimestamp(writtenAtUs)}","atUs":${writtenAtUs}` +
    encodeMember('expiresAtMs', sibling.expiresAtMs) +
    encodeMember('expirySetAtUs', sibling.expirySetAtUs) +
    (dependencies?.length ? encodeMember('after', dependencies.map(toStoredDependency)) : '') +
    encodeMember('afterQuorum', sibling.dependsOnQuorum) +
    encodeMember('lineage', sibling.lineage) +
    (past?.size ? encodeMember('past', Object.fromEntries(past)) : '') +
    (replaces?.length ? encodeMember('replaces', replaces) : '') +
    encodeMember('overtook', sibling.overtook) +
    encodeMember('overtookAt', sibling.overtookAt) +
    encodeMember('follows', sibling.follows) +
    encodeMember('reserves', sibling.reserves) +
    encodeMember(
      'earlier',
      earlier?.map(({ actor, counter }) => [actor, counter] as const),
    ) +
    encodeMember('parts', sibling.parts) +
    encodeMember('transaction', sibling.transaction) +
    encodeMember('intent', sibling.intent) +
    encodeMember('placeholder', sibling.isPlaceholder) +
    encodeMember('deletesNothing', sibling.deletesNothing) +
    encodeMember('chosen', sibling.isChosen) +
    encodeMember('provisional', sibling.isProvisional) +
    encodeMember('countsAt', sibling.countsAt) +
    encodeMember('rivals', sibling.rivals && `[${joinWithCommas(sibling.rivals, encodeSibling)}]`) +
    (value === null ? ',"deleted":true' : `,"chars":${value.length}`);
  return `{"header":${text.length},${text}${valueMarker}${value ?? 'null'}}`;
}

function encodeMember<Name extends keyof SiblingHeader>(
  name: Name,
  value: SiblingHeader[Name],
): string {
  return value === undefined ? '' : `,"${name}":${JSON.stringify(value)}`;
}

/** Caches the last formatted second, which versions in one batch usually share. */
const timestampCache = { second: NaN, text: '' };

function formatTimestamp(atUs: number): string {
  const ms = Math.floor(atUs / 1_000);
  const second = Math.floor(ms / 1_000);
  if (second !== timestampCache.second)
    Object.assign(timestampCache, { second, text: new Date(ms).toISOString().slice(0, -4) });
  return `${timestampCache.text}${String(ms - second * 1_000).padStart(3, '0')}Z`;
}

const toStoredDependency = ({ storageName, key, dots }: Dependency): StoredDependency => ({
  keyspace: storageName,
  key,
  dots,
});

const fromStoredDependency = ({ keyspace, key, dots }: StoredDependency): Dependency => ({
  storageName: keyspace,
  key,
  dots,
});

/** Fast path for the common header without optional members. It costs a third of `JSON.parse`. */
const plainHeader =
  /\{"header":\d+,"dot":\["([^"\\]+)",(\d+)\],"writeId":"([^"\\]+)","at":"[^"]+","atUs":(\d+),"chars":(\d+),"value":/y;

function decodeSiblings(text: string): Sibling[] {
  const siblings: Sibling[] = [];
  for (let offset = 1; offset < text.length - 1;) {
    const [sibling, end] = parsePlainSibling(text, offset) ?? parseSibling(text, offset);
    // Most cells have one version, and `push` would allocate capacity for 16 more.
    if (offset === 1 && end + 2 === text.length) return [sibling];
    siblings.push(sibling);
    offset = end + 2; // Skip "}" and the following "," or "]".
  }
  return siblings;
}

function parsePlainSibling(text: string, offset: number): [Sibling, end: number] | undefined {
  plainHeader.lastIndex = offset;
  const match = plainHeader.exec(text);
  if (!match) return undefined;
  const [header, actor = '', counter, writeId = '', atUs, chars] = match;
  const end = offset + header.length + Number(chars);
  return [
    {
      dot: { actor, counter: Number(counter) },
      writeId,
      writtenAtUs: Number(atUs),
      value: text.slice(offset + header.length, end),
    },
    end,
  ];
}

function parseSibling(text: string, offset: number): [Sibling, end: number] {
  const prefix = headerLength.exec(text.slice(offset, offset + 24));
  if (!prefix) throw new Error(`Stored cell is malformed at character ${offset}.`);
  const start = offset + prefix[0].length;
  const end = start + Number(prefix[1]);
  const header = JSON.parse(`{${text.slice(start, end)}}`) as SiblingHeader;
  const valueStart = end + valueMarker.length;
  const valueEnd = valueStart + (header.chars ?? 'null'.length);
  return [toSibling(header, header.deleted ? null : text.slice(valueStart, valueEnd)), valueEnd];
}

function toSibling(header: SiblingHeader, value: string | null): Sibling {
  const [actor, counter] = header.dot;
  return {
    dot: { actor, counter },
    writeId: header.writeId,
    writtenAtUs: header.atUs,
    value,
    ...(header.expiresAtMs === undefined ? {} : { expiresAtMs: header.expiresAtMs }),
    ...(header.expirySetAtUs === undefined ? {} : { expirySetAtUs: header.expirySetAtUs }),
    ...(header.after === undefined ? {} : { dependencies: header.after.map(fromStoredDependency) }),
    ...(header.afterQuorum ? { dependsOnQuorum: header.afterQuorum } : {}),
    ...(header.lineage ? { lineage: header.lineage } : {}),
    ...(header.past ? { past: new Map(Object.entries(header.past)) } : {}),
    ...(header.replaces ? { replaces: header.replaces } : {}),
    ...(header.overtook ? { overtook: header.overtook } : {}),
    ...(header.overtookAt ? { overtookAt: header.overtookAt } : {}),
    ...(header.follows ? { follows: header.follows } : {}),
    ...(header.reserves ? { reserves: header.reserves } : {}),
    ...(header.earlier
      ? {
          earlier: header.earlier.map(([earlierActor, count]) => ({
            actor: earlierActor,
            counter: count,
          })),
        }
      : {}),
    ...(header.parts ? { parts: header.parts } : {}),
    ...(header.deletesNothing && { deletesNothing: true }),
    ...registerFieldsOf(header),
    ...candidateFieldsOf(header),
  };
}

function candidateFieldsOf({ provisional, countsAt, rivals }: SiblingHeader) {
  return {
    ...(provisional ? { isProvisional: provisional } : {}),
    ...(countsAt ? { countsAt } : {}),
    ...(rivals === undefined ? {} : { rivals: decodeSiblings(rivals) }),
  };
}

function registerFieldsOf({ transaction, intent, placeholder, chosen }: SiblingHeader) {
  return {
    ...(transaction === undefined ? {} : { transaction }),
    ...(intent ? { intent } : {}),
    ...(placeholder ? { isPlaceholder: placeholder } : {}),
    ...(chosen ? { isChosen: chosen } : {}),
  };
}
