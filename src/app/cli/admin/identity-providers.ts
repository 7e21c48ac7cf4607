import { z } from 'zod';
import { claimValuesSchema, type ClaimValues } from '../../../base/config/claim-restrictions.ts';
import { plural } from '../../../base/runtime/plural.ts';
import { type Flags, stringFlag } from '../args.ts';
import { newField } from '../client/graphql-client.ts';
import type { CliContext } from '../context.ts';
import { printable } from '../output/printable.ts';
import { formatTable } from '../output/table.ts';
import { readYamlFile } from '../yaml-file.ts';

export interface ProviderData {
  readonly issuer: string;
  readonly audience: string | null;
  readonly jwksUrl: string | null;
  readonly keyCount: number;
  readonly hasSecret: boolean;
  readonly isConfigured: boolean;
  /** Absent if the gateway is older. */
  readonly requiredClaims?: ClaimValues | null;
  readonly refusedClaims?: ClaimValues | null;
}

export const providerFields = `issuer audience jwksUrl keyCount hasSecret isConfigured ${newField('requiredClaims')} ${newField('refusedClaims')}`;

/** The shape of `IdentityProviderInput`. The gateway validates the values. */
export const providerSchema = z.strictObject({
  issuer: z.string(),
  audience: z.string().optional(),
  jwksUrl: z.string().optional(),
  keys: z.array(z.looseObject({})).optional(),
  secret: z.string().optional(),
  requiredClaims: claimValuesSchema.optional(),
  refusedClaims: claimValuesSchema.optional(),
});

/** Reads the file named by `--identity-providers`. Returns undefined without that option. */
export async function readProviders(flags: Flags, ctx: CliContext): Promise<unknown> {
  const path = stringFlag(flags, 'identity-providers');
  if (path === undefined) return undefined;
  return (await readYamlFile(path, ctx)).parse(z.array(providerSchema));
}

export function formatProviders(providers: readonly ProviderData[]): string {
  if (providers.length === 0) return 'Identity providers: none\n';
  const rows = providers.map((provider) => {
    const { issuer, audience } = provider;
    return [issuer, audience ?? 'none', describeKeys(provider), notesOn(provider)].map(printable);
  });
  return `Identity providers:\n${formatTable(['ISSUER', 'AUDIENCE', 'KEYS', ''], rows)}`;
}

function describeKeys({ jwksUrl, keyCount, hasSecret }: ProviderData): string {
  const sources = [jwksUrl, keyCount > 0 && plural(keyCount, 'static key'), hasSecret && 'secret'];
  return sources.filter(Boolean).join(', ') || 'OIDC discovery';
}

function notesOn({ requiredClaims, refusedClaims, isConfigured }: ProviderData): string {
  const notes = [
    requiredClaims && `requires ${JSON.stringify(requiredClaims)}`,
    refusedClaims && `refuses ${JSON.stringify(refusedClaims)}`,
    isConfigured && 'from the configuration',
  ];
  return notes.filter(Boolean).join(', ');
}
