import { badInput, marked, phrase, type Phrase } from '../../../base/errors.ts';

const maxKeyBytes = 1_024;

/**
 * Checks that a key is 1 to 1,024 bytes of well-formed UTF-8 without NUL. Lone surrogates are rejected because two
 * different JavaScript strings would reach Postgres as the same bytes.
 */
export function checkKey(key: string, field = 'key'): string {
  if (key === '')
    throw badInput(
      phrase`${argument(field)} is empty. A key must be 1 to ${maxKeyBytes} bytes long.`,
      field,
      { limit: maxKeyBytes, value: '' },
    );
  return checkBound(key, field);
}

/** Returns whether `checkKey` accepts the text. */
export function isValidKey(text: string): boolean {
  const isText = text !== '' && text.isWellFormed() && !text.includes('\0');
  return isText && Buffer.byteLength(text) <= maxKeyBytes;
}

/** Checks a range bound. The rules are those of a key, except that a bound may be empty. */
export function checkBound(text: string, field: string): string {
  if (!text.isWellFormed())
    throw badInput(
      phrase`${argument(field)} is not well-formed Unicode: it contains a lone surrogate.`,
      field,
    );
  if (text.includes('\0'))
    throw badInput(phrase`${argument(field)} must not contain a NUL character.`, field);
  const bytes = Buffer.byteLength(text);
  if (bytes > maxKeyBytes) {
    const message = phrase`${argument(field)} is too long: ${bytes} bytes of UTF-8 (limit ${maxKeyBytes}).`;
    throw badInput(message, field, { limit: maxKeyBytes, value: `${text.slice(0, 32)}…` });
  }
  return text;
}

/** An import has no arguments, so it replaces both words. */
function argument(field: string): Phrase {
  return marked('name', `Argument "${field}"`);
}
