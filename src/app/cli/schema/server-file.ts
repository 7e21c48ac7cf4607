import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { decodeText } from '../../../base/config/text-file.ts';

/** Returns the path at which an application keeps the code that goes with its schema. */
export function serverFileBeside(schemaFile: string): string {
  return join(dirname(schemaFile), 'server.ts');
}

/** Looks only at the text, because a file of that name can also be a whole program, which must not be started. */
export function hasExtensions(file: string): boolean {
  const text = readIfPresent(file)?.replace(/^\s*(\/\/|\/?\*).*$/gm, '') ?? '';
  return (
    /\bexport\s+(const\s+|(default\s*)?\{[^}]*)\b(typeDefs|resolvers|triggers|plugins)\b/.test(
      text,
    ) && !/\b(createQuorate|listen)\s*[(<]/.test(text)
  );
}

export function readIfPresent(file: string): string | undefined {
  try {
    return decodeText(readFileSync(file));
  } catch {
    return undefined;
  }
}
