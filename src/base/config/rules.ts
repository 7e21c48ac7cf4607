import { z } from 'zod';

/** YAML gives `{`, `*`, `[` and `: ` a meaning of their own, and all of them are common in rules. */
const text = z.string({
  error: ({ input }) =>
    typeof input === 'object' && input !== null ? 'must be a string; put it in quotes' : undefined,
});

/** The shape of a list of access rules. The CLI compiles them, because this layer cannot import the compiler. */
export const rulesSchema = z
  .array(
    z
      .strictObject({
        keys: text.describe('The key pattern, such as `users/{user}/**`.'),
        allow: z
          .array(z.enum(['READ', 'CREATE', 'UPDATE', 'DELETE']))
          .min(1)
          .readonly()
          .describe('The operations that the rule allows.'),
        when: text
          .optional()
          .describe('A CEL condition. Without one, the rule applies to every USER.'),
      })
      .readonly(),
  )
  .readonly();
