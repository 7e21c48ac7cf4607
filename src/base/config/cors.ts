import { z } from 'zod';

const originSchema = z
  .string()
  .trim()
  .min(1)
  .transform((text, context) => {
    if (text === '*' || text === 'null' || text === 'file://') return text;
    const problem = originProblem(text);
    if (problem === undefined) return normalizeOrigin(text);
    context.addIssue({ code: 'custom', message: problem });
    return z.NEVER;
  });

/** The `cors` block. Origins are normalized to the form that browsers send in the Origin header. */
export const corsSchema = z
  .strictObject({
    origins: z
      .array(originSchema)
      .readonly()
      .default([])
      .describe(
        'Allowed browser origins, such as `https://app.example.net`, or `*` for all. Paths and partial wildcards are not allowed.',
      ),
  })
  .readonly();

function originProblem(text: string): string | undefined {
  if (text.includes('*')) return 'must not contain a wildcard: list each origin, or "*" for all';
  if (/[,\s]/.test(text)) return 'must be a single origin; list each origin separately';
  if (!text.includes('://') || !URL.canParse(text))
    return 'must be an origin with a scheme, such as https://app.example.net';
  const { pathname, search, hash, username, password } = new URL(text);
  if (pathname.replace(/^\/+$/, '') + search + hash + username + password === '') return undefined;
  return `must be an origin without a path, query or user, such as ${normalizeOrigin(text)}`;
}

/** `URL.origin` is "null" for the schemes of apps and extensions, such as capacitor://localhost. */
function normalizeOrigin(text: string): string {
  const { protocol, host } = new URL(text);
  return `${protocol}//${host}`;
}
