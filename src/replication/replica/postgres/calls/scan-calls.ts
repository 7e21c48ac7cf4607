import { compareKeys } from '../../../placement/key-order.ts';
import {
  IndexNotReadyError,
  type PageDigest,
  type ScanPage,
  type ScanRequest,
  type SimilarScans,
} from '../../replica.ts';
import { indexByPosition, type CallKind } from '../batching/call-kind.ts';
import { missingIdentityError } from './cell-calls.ts';
import { parsePage } from './scan-page.ts';
import { scanCells, digestCells } from '../statements/scan-statements.ts';
import type { Row } from '../connection/connection.ts';

const rowsPerCostUnit = 50;
/** Also the most rows that a batched digest may cover. */
const digestRowsPerCostUnit = 200;

/** Pages estimated at up to `chars` are batched, at most `perBatch` per statement. */
const smallPage = { chars: 65_536, perBatch: 32 } as const;

const batched = { mayRepeatKeys: true, maxBatchSize: smallPage.perBatch } as const;
const unbatched = { alone: true, maxBatchSize: 1 } as const;

/** Caps the requested byte limit, because a page is returned as a single string. */
const maxPageBytes = 67_108_864;

/** Only index scans return these columns. */
const readyColumn = 5;
const overflowColumn = 6;
const windowColumn = 7;

interface ScanVariant {
  readonly reverse: boolean;
  readonly bounded: boolean;
  readonly indexed: boolean;
  readonly distinct: boolean;
  readonly isSmall: boolean;
}

const variants: readonly ScanVariant[] = Array.from({ length: 16 }, (_, bits) => {
  return {
    reverse: (bits & 1) > 0,
    isSmall: (bits & 2) > 0,
    bounded: bits >= 4,
    indexed: bits >= 8,
    distinct: bits >= 12,
  };
});
const pageKinds = new Map(variants.map((variant) => [nameOf(variant), createPageKind(variant)]));
/** Digests of long pages are not batched either: the result is small, but computing it reads many rows. */
const digestKinds = new Map(
  variants.map((variant) => [nameOf(variant), createDigestKind(variant)]),
);

type ScanKind<Reply> = CallKind<SimilarScans, readonly Reply[]>;

/** Returns the call kind for scans. Kinds are cached, because only calls with the same kind object are batched. */
export function scanKind(scans: SimilarScans): ScanKind<ScanPage> {
  const isSmall = scans.every(
    ({ expected = Infinity, distinct }) => !distinct && expected <= smallPage.chars,
  );
  const variant = variantOf(scans[0], isSmall);
  return pageKinds.get(nameOf(variant)) ?? createPageKind(variant);
}

export function pageDigestKind(scans: SimilarScans): ScanKind<PageDigest> {
  const variant = variantOf(scans[0], rowCountOf(scans) <= digestRowsPerCostUnit);
  return digestKinds.get(nameOf(variant)) ?? createDigestKind(variant);
}

function rowCountOf(scans: SimilarScans): number {
  return scans.reduce((rows, { limit, distinct }) => rows + (distinct?.window ?? limit), 0);
}

function variantOf({ reverse, to, index, distinct }: ScanRequest, isSmall: boolean): ScanVariant {
  const indexed = index !== undefined;
  return {
    reverse,
    bounded: indexed || to !== undefined,
    indexed,
    distinct: distinct !== undefined,
    isSmall,
  };
}

function nameOf({ reverse, bounded, indexed, distinct, isSmall }: ScanVariant): string {
  return `${reverse}/${bounded}/${indexed}/${distinct}/${isSmall}`;
}

function createPageKind(variant: ScanVariant): ScanKind<ScanPage> {
  return {
    ...scanDefaults('scan', variant),
    statement: scanCells(variant),
    sizeOf: (scans) => scans.length + rowCountOf(scans) / rowsPerCostUnit,
    cells: {
      count: (scans) => scans.length,
      // A range keeps only its latest page from each replica.
      nameOf: (scans, replica, at) => {
        const { shared, from = '' } = scans[at] as ScanRequest;
        return `${shared?.areCopies ? '' : replica}\0${shared?.id ?? from}`;
      },
    },
    values: (calls) => {
      const scans = calls.flat();
      return [
        ...boundColumns(calls, variant),
        scans.map(({ summed }) => summed === true),
        scans.map(({ trims }) => trims === true),
      ];
    },
    replies: byPage((row, scan) => {
      const [, , found, text, sum] = row as PageRow<string>;
      const cells = parsePage(text, scan.shared);
      const endsWindow = row[windowColumn] === true && cells.length === found;
      const exhausted = found < scan.limit && cells.length === found && !endsWindow;
      const page = endsWindow ? { cells, exhausted, endsWindow } : { cells, exhausted };
      return scan.summed ? { ...page, sum: { sum, exhausted } } : page;
    }),
  };
}

function createDigestKind(variant: ScanVariant): ScanKind<PageDigest> {
  return {
    ...scanDefaults('sum', variant),
    statement: digestCells(variant),
    sizeOf: (scans) => scans.length + rowCountOf(scans) / digestRowsPerCostUnit,
    values: (calls) => boundColumns(calls, variant),
    replies: byPage((row, { limit }) => {
      const [, , found, isTruncated, sum] = row as PageRow<boolean>;
      return { sum, exhausted: found < limit && !isTruncated && row[windowColumn] !== true };
    }),
  };
}

type PageRow<Body> = readonly [
  n: number,
  responder: string,
  found: number,
  body: Body | null,
  sum: string,
];

/** Builds `replies` from one row per page. The first row of a call has the state of its index. */
function byPage<Reply>(parse: (row: Row, scan: ScanRequest) => Reply): ScanKind<Reply>['replies'] {
  return (rows, calls) => {
    const rowOf = indexByPosition(rows);
    let position = 0;
    return calls.map((scans) => {
      const own = scans.map(() => rowOf[(position += 1)]);
      if (own.includes(undefined)) return missingIdentityError();
      if (own[0]?.[readyColumn] === false) return new IndexNotReadyError();
      const replies = scans.map((scan, at) => parse(own[at] as Row, scan));
      const hasOverflow = own[0]?.[overflowColumn] === true;
      return hasOverflow ? replies.map((reply) => ({ ...reply, hasOverflow })) : replies;
    });
  };
}

function scanDefaults(name: string, { isSmall }: ScanVariant) {
  return {
    name,
    writes: false,
    incarnationColumn: 1,
    keyOf: ([{ tenant, storageName, from = '' }]: SimilarScans) =>
      `${tenant}\0${storageName}\0${from}`,
    epochOf: ([{ epoch }]: SimilarScans) => epoch,
    rowsOf: (scans: SimilarScans) => scans.length,
    ...(isSmall ? batched : unbatched),
  };
}

function boundColumns(
  calls: readonly SimilarScans[],
  { bounded, indexed, distinct }: ScanVariant,
): readonly unknown[] {
  const scans = calls.flat();
  const bounds = indexed ? scans.map(withinIndex) : scans;
  const columns: unknown[] = [
    scans.map(({ tenant }) => tenant),
    scans.map(({ storageName }) => storageName),
    bounds.map(({ from = '' }) => from),
    scans.map(({ limit }) => limit),
    scans.map(({ bytes }) => Math.min(bytes, maxPageBytes)),
  ];
  if (bounded) columns.push(bounds.map(({ to }) => to));
  if (!indexed) return columns;
  const areFirst = calls.flatMap((call) => call.map((_, at) => at === 0));
  columns.push(
    scans.map(({ index }) => index),
    areFirst,
  );
  if (distinct)
    columns.push(
      scans.map((one) => one.distinct?.prefix),
      scans.map((one) => one.distinct?.window),
    );
  return columns;
}

/** Narrows the bounds to the index's positions, which start with its ID and then "!" or ":". */
function withinIndex(request: ScanRequest): Pick<ScanRequest, 'from' | 'to'> {
  const [first, end] = [`${request.index ?? ''}!`, `${request.index ?? ''};`];
  const { from = first, to = end } = request;
  return {
    from: compareKeys(from, first) < 0 ? first : from,
    to: compareKeys(to, end) > 0 ? end : to,
  };
}
