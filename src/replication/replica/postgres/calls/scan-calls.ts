import { compareKeys } from '../../../placement/key-order.ts';
import {
  IndexNotReadyError,
  type PageDigest,
  type ScanPage,
  type ScanRequest,
} from '../../replica.ts';
import { byPosition, type CallKind } from '../batching/call-kind.ts';
import { missingIdentityError } from './cell-calls.ts';
import { parsePage } from './scan-page.ts';
import { scanCells, digestCells } from '../statements/scan-statements.ts';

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

interface ScanVariant {
  readonly reverse: boolean;
  readonly bounded: boolean;
  readonly indexed: boolean;
  readonly isSmall: boolean;
}

const variants: readonly ScanVariant[] = Array.from({ length: 12 }, (_, bits) => {
  return {
    reverse: (bits & 1) > 0,
    isSmall: (bits & 2) > 0,
    bounded: bits >= 4,
    indexed: bits >= 8,
  };
});
const pageKinds = new Map(variants.map((variant) => [nameOf(variant), createPageKind(variant)]));
/** Digests of long pages are not batched either: the result is small, but computing it reads many rows. */
const digestKinds = new Map(
  variants.map((variant) => [nameOf(variant), createDigestKind(variant)]),
);

/** Returns the call kind for a scan. Kinds are cached, because only calls with the same kind object are batched. */
export function scanKind(request: ScanRequest): CallKind<ScanRequest, ScanPage> {
  const { expected = Infinity } = request;
  const variant = variantOf(request, expected <= smallPage.chars);
  return pageKinds.get(nameOf(variant)) ?? createPageKind(variant);
}

export function pageDigestKind(request: ScanRequest): CallKind<ScanRequest, PageDigest> {
  const variant = variantOf(request, request.limit <= digestRowsPerCostUnit);
  return digestKinds.get(nameOf(variant)) ?? createDigestKind(variant);
}

function variantOf({ reverse, to, index }: ScanRequest, isSmall: boolean): ScanVariant {
  const indexed = index !== undefined;
  return { reverse, bounded: indexed || to !== undefined, indexed, isSmall };
}

function nameOf({ reverse, bounded, indexed, isSmall }: ScanVariant): string {
  return `${reverse}/${bounded}/${indexed}/${isSmall}`;
}

function createPageKind(variant: ScanVariant): CallKind<ScanRequest, ScanPage> {
  return {
    ...scanDefaults('scan'),
    statement: scanCells(variant),
    ...(variant.isSmall ? batched : unbatched),
    sizeOf: ({ limit }) => 1 + limit / rowsPerCostUnit,
    // A range keeps only its latest page from each replica.
    cells: { nameOf: ({ shared, from = '' }, replica) => `${replica}\0${shared?.id ?? from}` },
    values: (scans) => [
      ...boundColumns(scans, variant),
      scans.map(({ summed }) => summed === true),
    ],
    replies: byPosition((row, scan) => {
      if (!row) return missingIdentityError();
      if (row[readyColumn] === false) return new IndexNotReadyError();
      const [, , found, text, sum] = row as readonly [
        number,
        string,
        number,
        string | null,
        string,
      ];
      const cells = parsePage(text, scan.shared);
      const exhausted = found < scan.limit && cells.length === found;
      const page = { cells, exhausted, ...(scan.summed ? { sum: { sum, exhausted } } : {}) };
      return row[overflowColumn] === true ? { ...page, hasOverflow: true } : page;
    }),
  };
}

function createDigestKind(variant: ScanVariant): CallKind<ScanRequest, PageDigest> {
  return {
    ...scanDefaults('sum'),
    statement: digestCells(variant),
    ...(variant.isSmall ? batched : unbatched),
    sizeOf: ({ limit }) => 1 + limit / digestRowsPerCostUnit,
    values: (scans) => boundColumns(scans, variant),
    replies: byPosition((row, { limit }) => {
      if (!row) return missingIdentityError();
      if (row[readyColumn] === false) return new IndexNotReadyError();
      const [, , found, isTruncated, sum] = row as readonly [
        number,
        string,
        number,
        boolean | null,
        string,
      ];
      const digest = { sum, exhausted: found < limit && !isTruncated };
      return row[overflowColumn] === true ? { ...digest, hasOverflow: true } : digest;
    }),
  };
}

function scanDefaults(name: string) {
  const keyOf = ({ tenant, storageName, from = '' }: ScanRequest): string =>
    `${tenant}\0${storageName}\0${from}`;
  const epochOf = ({ epoch }: ScanRequest) => epoch;
  return { name, writes: false, incarnationColumn: 1, keyOf, epochOf } as const;
}

function boundColumns(
  requests: readonly ScanRequest[],
  { bounded, indexed }: ScanVariant,
): readonly unknown[] {
  const scans = indexed ? requests.map(withinIndex) : requests;
  return [
    scans.map(({ tenant }) => tenant),
    scans.map(({ storageName }) => storageName),
    scans.map(({ from = '' }) => from),
    scans.map(({ limit }) => limit),
    scans.map(({ bytes }) => Math.min(bytes, maxPageBytes)),
    ...(bounded ? [scans.map(({ to }) => to)] : []),
    ...(indexed ? [scans.map(({ index }) => index)] : []),
  ];
}

/** Narrows the bounds to the index's positions, which start with its ID and then "!" or ":". */
function withinIndex(request: ScanRequest): ScanRequest {
  const [first, end] = [`${request.index ?? ''}!`, `${request.index ?? ''};`];
  const { from = first, to = end } = request;
  return {
    ...request,
    from: compareKeys(from, first) < 0 ? first : from,
    to: compareKeys(to, end) > 0 ? end : to,
  };
}
