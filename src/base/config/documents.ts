import { z } from 'zod';
import { nameSchema } from './auth.ts';

const mode = z.enum(['off', 'allowed', 'required', 'exact']);
const bytes = (min: number, defaultValue: number) =>
  z
    .int()
    .min(min)
    .max(2 ** 31)
    .default(defaultValue);

export const documentsSchema = z
  .strictObject({
    trusted: mode
      .default('off')
      .describe(
        '`allowed` lets requests refer to a trusted document by ID. `required` also rejects all other documents, except from an OPERATOR. `exact` also returns nothing that a document does not select, which rules out live typed queries.',
      ),
    path: z
      .string()
      .min(1)
      .optional()
      .describe(
        'A JSON map from ID to document, an Apollo manifest, or a directory of such files and `<id>.graphql` files. Read at startup.',
      ),
    tenants: z.record(nameSchema, mode).default({}).describe('Overrides `trusted` per tenant.'),
    automatic: z
      .strictObject({
        enabled: z
          .boolean()
          .default(true)
          .describe(
            'Enables automatic persisted queries, except where `trusted` is `required` or `exact`.',
          ),
        documentsPerTenant: z
          .int()
          .min(1)
          .max(1_000_000)
          .default(1_000)
          .describe('Maximum number of cached documents per tenant.'),
        bytesPerTenant: bytes(1_024, 1_048_576).describe(
          'Maximum size of the cached documents per tenant.',
        ),
        bytes: bytes(1_024, 67_108_864).describe(
          'Maximum size of the cache in one gateway, for all tenants together.',
        ),
      })
      .readonly()
      .prefault({}),
  })
  .superRefine(({ trusted, tenants, path }, context) => {
    const isUsed = [trusted, ...Object.values(tenants)].some((setting) => setting !== 'off');
    if (!isUsed || path !== undefined) return;
    const message = 'is required when trusted documents are enabled';
    context.addIssue({ code: 'custom', path: ['path'], message });
  })
  .readonly();
