/**
 * Characters that a terminal would interpret or that reorder the surrounding text: control characters, bidirectional
 * marks, Unicode line separators and lone surrogates.
 */
const unprintable =
  // eslint-disable-next-line no-control-regex -- matching control characters is the intent
  /[\u0000-\u001f\u007f-\u009f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069\ufeff]|\p{Surrogate}/gu;

/** Escapes untrusted text for a terminal. The escapes are valid in JSON strings. */
export function printable(text: string): string {
  return text.replace(unprintable, (char) => {
    return `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`;
  });
}

/** Collapses JSON onto one line and escapes it for a terminal. */
export function printableJson(text: string): string {
  return printable(text.replace(/[\t\n\r]+ */g, ' '));
}

export function truncate(text: string, maxChars: number): string {
  return text.length > maxChars ? `${text.slice(0, Math.max(1, maxChars - 1))}…` : text;
}
