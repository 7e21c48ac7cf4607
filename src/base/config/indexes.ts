import { z } from 'zod';

/** The shape of an index. The CLI checks names and fields, because this layer cannot import those checks. */
export const indexSchema = z.strictObject({
  name: z.string().describe('The name of the index, which is unique in the keyspace.'),
  fields: z
    .array(z.string())
    .readonly()
    .describe('1 to 8 JSON Pointers, in sort order. One may index a list, as in `/tags/*`.'),
  unique: z
    .boolean()
    .optional()
    .describe(
      'Refuse a write that gives two keys the same values. Requires `minimumWriteLevel: LINEARIZABLE`.',
    ),
});

export const indexesSchema = z.array(indexSchema.readonly()).readonly();

export type IndexConfig = z.output<typeof indexesSchema>[number];
