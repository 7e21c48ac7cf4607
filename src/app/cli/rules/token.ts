import { type Flags, UsageError, integerFlag } from '../args.ts';
import { getGatewayAddress } from '../client/action.ts';
import { queryGateway } from '../client/graphql-client.ts';
import type { CliContext } from '../context.ts';
import { parseClaims } from './claims.ts';

const mutation = `mutation ($claims: JSON!, $ttlSeconds: Int) {
  createUserToken(claims: $claims, ttlSeconds: $ttlSeconds) { token expiresAt } }`;

export async function tokenCommand(flags: Flags, ctx: CliContext): Promise<number> {
  const claims = parseClaims(flags);
  if (!claims) throw new UsageError("--sub is required. It is the user's ID, such as --sub ada.");
  const ttlSeconds = integerFlag(flags, 'ttl', { min: 1, max: 86_400 });
  const { createUserToken: result } = await queryGateway<{
    createUserToken: { token: string; expiresAt: string };
  }>(getGatewayAddress(flags, ctx), mutation, { claims, ttlSeconds });
  ctx.print(`${flags['json'] === true ? JSON.stringify(result, undefined, 2) : result.token}\n`);
  return 0;
}
