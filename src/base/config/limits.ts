import { z } from 'zod';

const count = (max: number) => z.int().min(1).max(max);

/** Limits of one gateway, independent of tenant quotas. */
export const limitsSchema = z
  .strictObject({
    bodyBytes: count(64 * 1_048_576)
      .optional()
      .describe(
        'Maximum size of a request body or WebSocket message. Default: 5 MiB, which fits the largest transaction, or a quarter of `heldBytes` if that is less.',
      ),
    documentBytes: count(1_048_576).default(65_536).describe('Maximum size of a GraphQL document.'),
    tokens: count(100_000).default(1_000).describe('Maximum number of tokens in a document.'),
    depth: count(100).default(15).describe('Maximum nesting depth of a document.'),
    cost: count(10_000_000).default(5_000).describe('Maximum estimated cost of a document.'),
    pageBytes: count(1_073_741_824)
      .default(4 * 1_048_576)
      .describe('Maximum total size of the values on one page of a range.'),
    answerBytes: count(1_073_741_824)
      .default(16 * 1_048_576)
      .describe('Maximum total size of the values in the response to one operation.'),
    scannedRecords: count(1_000_000)
      .default(50_000)
      .describe(
        'Maximum number of records that the filters, sorts and counts of one operation examine.',
      ),
    readCacheBytes: z
      .int()
      .min(0)
      .max(64 * 1_073_741_824)
      .default(64 * 1_048_576)
      .describe(
        'Memory per process for the results of reads, up to its share of the heap. 0 turns off validated reads and the cache.',
      ),
    readCacheTenantBytes: count(64 * 1_073_741_824)
      .optional()
      .describe(
        'The part of `readCacheBytes` that one tenant can use. By default, a tenant can use what the others do not need.',
      ),
    socketsMax: count(1_000_000)
      .default(10_000)
      .describe('Maximum number of WebSocket connections.'),
    subscriptionsPerSocket: count(10_000)
      .default(100)
      .describe('Maximum number of open operations, such as subscriptions, on one connection.'),
    operationsPerRequest: count(100)
      .default(1)
      .describe('Maximum operations in one HTTP request. Values above 1 enable batching.'),
    subscriptionQueue: count(1_000_000)
      .default(1_000)
      .describe('Events buffered for a slow subscriber before it receives a `FeedGap`.'),
    operationsAtOnce: count(10_000_000)
      .default(10_000)
      .describe('Maximum operations in flight per process. Further ones fail with OVERLOADED.'),
    queueDelayMs: z
      .int()
      .min(0)
      .max(1_000)
      .default(20)
      .describe(
        'Queueing delay that running operations may cause before further ones wait for their turn. Lower values favor latency, and higher ones throughput. 0 starts every operation immediately.',
      ),
    schemaCacheBytes: count(64 * 1_073_741_824)
      .default(256 * 1_048_576)
      .describe(
        "Maximum estimated memory of the tenants' typed schemas that a process keeps built.",
      ),
    heldBytes: count(64 * 1_073_741_824)
      .optional()
      .describe(
        'Maximum memory for requests and responses in flight per process; at least 4 times `bodyBytes`. Default: (heap limit − 128 MiB) / 16.',
      ),
  })
  // Otherwise the largest allowed body would always fail with a retryable error.
  .refine(({ heldBytes = Infinity, bodyBytes = 1_048_576 }) => heldBytes >= 4 * bodyBytes, {
    path: ['heldBytes'],
    error: 'must be at least four times bodyBytes',
  })
  .readonly();
