/** Parses the claims of the development sign-in. Returns undefined unless the text is blank or a JSON object. */
export function parseClaims(text: string): object | undefined {
  try {
    const claims: unknown = JSON.parse(text.trim() || '{}');
    return typeof claims === 'object' && claims && !Array.isArray(claims) ? claims : undefined;
  } catch {
    return undefined;
  }
}

export const claimsAdvice = 'Enter the claims as a JSON object, such as {"role": "admin"}.';
