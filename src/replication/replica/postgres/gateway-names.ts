import { gatewayLevel } from '../gateway-level.ts';

/** The `application_name` of this version's sessions, from which other gateways read its level. */
export const gatewayName = `quorate-gateway-${gatewayLevel}`;

/** PgBouncer's `application_name_add_host` appends " - host:port". */
const namePattern = /^quorate(-gateway(?:-(\d+))?)?(?: - |$)/;

/** Returns the level of the gateway with this `application_name`, or undefined for any other session. */
export function levelOfSession(name: string): number | undefined {
  const match = namePattern.exec(name);
  if (!match) return undefined;
  // The names of levels 0 and 1 have no number.
  const [, suffix, level = 1] = match;
  return suffix === undefined ? 0 : Number(level);
}
