import { readdir, readFile, stat } from 'node:fs/promises';
import { basename, extname, join } from 'node:path';
import { decodeText, findInvalidUtf8 } from '../../base/config/text-file.ts';
import { isRecord } from '../../base/config/yaml.ts';
import type { Config } from '../../base/config/config.ts';
import type { DocumentPolicy } from '../../api/graphql/documents/document-admission.ts';

export async function loadDocumentPolicy(settings: Config['documents']): Promise<DocumentPolicy> {
  const { trusted, tenants, path, automatic } = settings;
  const { enabled, ...limits } = automatic;
  return {
    trusted,
    tenants,
    ...(path !== undefined && { documents: await readTrustedDocuments(path) }),
    ...(enabled && { automatic: limits }),
  };
}

/**
 * Reads the trusted documents at `path` and returns them by ID.
 *
 * `path` is a JSON file that maps IDs to documents, an Apollo persisted query manifest, or a directory of such files
 * and `.graphql` files. The ID of a `.graphql` file is its base name.
 */
export async function readTrustedDocuments(path: string): Promise<ReadonlyMap<string, string>> {
  try {
    const files = (await stat(path)).isDirectory() ? await listDocumentFiles(path) : [path];
    const documents = new Map<string, string>();
    for (const file of files)
      for (const [id, text] of parseDocuments(file, decodeText(await readFile(file)))) {
        if (documents.has(id)) throw new Error(`duplicate document ID "${id}"`);
        documents.set(id, text);
      }
    return documents;
  } catch (error) {
    const reason = error instanceof Error ? error.message : String(error);
    throw new Error(`Cannot read the trusted documents at ${path}: ${reason}`, { cause: error });
  }
}

async function listDocumentFiles(folder: string): Promise<readonly string[]> {
  const names = await readdir(folder);
  const supported = names.filter((name) =>
    ['.json', '.graphql', '.gql'].includes(extensionOf(name)),
  );
  return supported.sort().map((name) => join(folder, name));
}

function parseDocuments(file: string, text: string): readonly (readonly [string, string])[] {
  const position = findInvalidUtf8(text);
  if (position !== undefined)
    throw new Error(`${basename(file)}:${position} is not valid UTF-8. Save the file as UTF-8.`);
  if (extensionOf(file) !== '.json') return [[basename(file, extname(file)), text]];
  return entriesOf(parseJson(file, text)).map(([id, document]) => {
    if (typeof id === 'string' && typeof document === 'string') return [id, document];
    throw new Error(
      `"${String(id)}" in ${basename(file)} must be a string containing a GraphQL document`,
    );
  });
}

function parseJson(file: string, text: string): unknown {
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new Error(`${basename(file)}: ${(error as Error).message}`, { cause: error });
  }
}

/** Accepts an ID-to-document map or the output of Apollo's `generate-persisted-query-manifest`. */
function entriesOf(parsed: unknown): readonly (readonly [unknown, unknown])[] {
  if (!isRecord(parsed)) return [];
  const { format, operations } = parsed;
  if (format !== 'apollo-persisted-query-manifest' || !Array.isArray(operations))
    return Object.entries(parsed);
  return operations.map((operation: unknown) => {
    const { id, body } = Object(operation) as { id?: unknown; body?: unknown };
    return [id, body] as const;
  });
}

/** Ignores case, because Windows tools may write `.JSON`. */
function extensionOf(file: string): string {
  return extname(file).toLowerCase();
}
