import { z } from 'zod';

/** The `metrics` block. By default `/metrics` is served on the main port without a credential. */
export const metricsSchema = z
  .strictObject({
    /** If set, scrapers must send `Authorization: Bearer <token>`. */
    token: z
      .string()
      .trim()
      .regex(/^[!-~]{16,}$/, 'must be at least 16 ASCII characters without spaces')
      .optional(),
    /** If set, `/metrics` is served on this port only. */
    port: z.int().min(1).max(65_535).optional(),
    /** The address for `port`. Default: `listen.host`. */
    host: z.string().min(1).optional(),
  })
  .refine(({ host, port }) => host === undefined || port !== undefined, {
    path: ['host'],
    message: 'requires metrics.port',
  })
  .readonly();
