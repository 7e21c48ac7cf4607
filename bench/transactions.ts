import { runParts } from './comparison/run-parts.ts';
import { compareCheckouts } from './transactions/checkouts.ts';
import { compareContention, compareTransfers } from './transactions/transfers.ts';

/**
 * Measures transfers between two accounts, with and without contention. See `runParts` for the options.
 *
 * Usage: npm run bench:transactions -- [--only transfers,contention,checkouts] [--match quorate] [--before DIRECTORY]
 *   --match: selects contenders for `transfers` and `contention`, and cases for `checkouts`.
 *   --before: compares single-key requests on this checkout and on another installed one.
 */
await runParts({ transfers: compareTransfers, contention: compareContention }, compareCheckouts);
