/** Returns a copy with its own memory. V8 keeps a whole string alive for any part that was cut from it. */
export function detached(text: string): string {
  return ` ${text}`.slice(1); // slicing a concatenation forces V8 to flatten it
}
