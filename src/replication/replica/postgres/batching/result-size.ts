/**
 * Bounds the cells that one statement returns, because every tenant's calls wait while it holds its connection. The
 * statement omits a cell that takes more than its share, and a second call asks for it with few others.
 */
const resultBytes = 4_194_304;

/** However many keys a statement has, it returns a cell that is smaller than this. */
const minLimitBytes = 16_384;

/** This many cells make `resultBytes` at the default limit on values. */
export const omittedCellsPerBatch = 16;

/** The settings of a call that asks for omitted cells. */
export const omittedCellDefaults = { maxBatchSize: omittedCellsPerBatch, isLarge: () => true };

export const noSizeLimit = 2 ** 31 - 1;

/** Returns the size from which a statement with this number of keys omits a cell. */
export function sizeLimitFor(keys: number): number {
  return keys <= 1 ? noSizeLimit : Math.max(minLimitBytes, Math.ceil(resultBytes / keys));
}
