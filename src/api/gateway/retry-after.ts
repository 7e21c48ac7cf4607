export function retryAfterSeconds(
  extensions: Readonly<Record<string, unknown>>,
): number | undefined {
  if (extensions['code'] !== 'LIMIT_EXCEEDED' && extensions['code'] !== 'OVERLOADED')
    return undefined;
  if (extensions['retryable'] === false) return undefined;
  const retryAfterMs = extensions['retryAfterMs'];
  return typeof retryAfterMs === 'number' ? Math.ceil(retryAfterMs / 1000) : 1;
}
