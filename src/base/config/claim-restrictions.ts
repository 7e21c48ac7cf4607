import { z } from 'zod';

type ClaimValue = string | number | boolean;

/** One value, or a list of alternatives, for each claim name. */
export type ClaimValues = Readonly<Record<string, ClaimValue | readonly ClaimValue[]>>;

/** What a token's claims must satisfy besides its issuer, audience and expiry. */
export interface ClaimRestrictions {
  readonly requiredClaims?: ClaimValues | undefined;
  readonly refusedClaims?: ClaimValues | undefined;
}

/** The restrictions are part of a tenant's record, which every gateway caches. */
const maxBytes = 4_096;

const value = z.union([z.string(), z.number(), z.boolean()]);
const expected = 'must be a string, a number, a boolean or a list of these';

/** Only checks types. */
export const claimValuesSchema = z.record(
  z.string(),
  z.union([value, z.array(value).readonly()], expected),
);

const checkedSchema = claimValuesSchema.superRefine((claims, context) => {
  const report = (message: string, ...path: string[]): void => {
    context.addIssue({ code: 'custom', path, message });
  };
  for (const [name, values] of Object.entries(claims)) {
    if (name === '') report('cannot have an empty claim name');
    if ([values].flat().length === 0) report('must list at least one value', name);
  }
  if (Buffer.byteLength(JSON.stringify(claims)) > maxBytes)
    report(`must be at most ${maxBytes} bytes`);
});

/** The settings that identity providers and `auth.jwt` share. */
export const claimRestrictionsShape = {
  requiredClaims: checkedSchema
    .optional()
    .describe(
      'Rejects a token unless each of these claims has the given value, or one of a list, such as `{ email_verified: true }`.',
    ),
  refusedClaims: checkedSchema
    .optional()
    .describe(
      'Rejects a token if any of these claims has the given value, or one of a list, such as `{ sts: pending }`.',
    ),
};

export function restrictsClaims({ requiredClaims, refusedClaims }: ClaimRestrictions): boolean {
  return Object.keys({ ...requiredClaims, ...refusedClaims }).length > 0;
}
