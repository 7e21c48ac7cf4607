const dayMs = 86_400_000;

export const expiryChoices = [
  ['never', 'Never'],
  ['1', 'In 1 day'],
  ['7', 'In 7 days'],
  ['30', 'In 30 days'],
  ['90', 'In 90 days'],
  ['365', 'In 1 year'],
  ['custom', 'At a specific time'],
] as const;

export interface ExpiryInput {
  /** `never`, `custom`, or a number of days. */
  readonly choice: string;
  /** The value of a `datetime-local` input, in the browser's time zone. Used if the choice is `custom`. */
  readonly time: string;
}

/** Returns the `expiresAt` argument of a new key, which is null if the key never expires, or a validation error. */
export function parseKeyExpiry(
  { choice, time }: ExpiryInput,
  nowMs: number,
): { readonly expiresAt: string | null } | { readonly problem: string } {
  if (choice === 'never') return { expiresAt: null };
  const timeMs = choice === 'custom' ? Date.parse(time) : nowMs + Number(choice) * dayMs;
  if (Number.isNaN(timeMs)) return { problem: 'Enter the date and time when the key expires.' };
  if (timeMs <= nowMs) return { problem: 'The expiry must be in the future.' };
  return { expiresAt: new Date(timeMs).toISOString() };
}

export type KeyStatus = 'active' | 'expiring' | 'expired' | 'revoked';

/** A key is `expiring` during its last seven days. */
export function keyStatus(
  {
    expiresAt,
    revokedAt,
  }: { readonly expiresAt: string | null; readonly revokedAt: string | null },
  nowMs: number,
): KeyStatus {
  if (revokedAt !== null) return 'revoked';
  const leftMs = expiresAt === null ? Infinity : Date.parse(expiresAt) - nowMs;
  if (leftMs <= 0) return 'expired';
  return leftMs <= 7 * dayMs ? 'expiring' : 'active';
}
