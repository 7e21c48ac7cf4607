import { z } from 'zod';

/** The `metrics` block. By default `/metrics` is served on the main port without a credential. */
export const metricsSchema = z
  .strictObject({
    token: z
      .string()
      .trim()
      .regex(/^[!-~]{16,}$/, 'must be at least 16 ASCII characters without spaces')
      .optional()
      .describe('If set, scrapers must send `Authorization: Bearer <token>`.'),
    port: z
      .int()
      .min(1)
      .max(65_535)
      .optional()
      .describe('If set, `/metrics` is served on this port only.'),
    host: z
      .string()
      .min(1)
      .optional()
      .describe('The address for `metrics.port`. Default: `listen.host`.'),
  })
  .refine(({ host, port }) => host === undefined || port !== undefined, {
    path: ['host'],
    error: 'requires metrics.port',
  })
  .readonly();
