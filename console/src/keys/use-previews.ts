import { useEffect, useRef, useState } from 'preact/hooks';
import { request, RequestError } from '../api/client.ts';
import { ValuesDocument } from '../api/operations.generated.ts';
import type { KeyRow } from '../data/paged-list.ts';

/** A value can be 1 MiB, and a response is limited to 16 MiB. */
const batchSize = 10;
const previewChars = 160;

/**
 * Returns truncated values, keyed by `previewKey`. Each revision is fetched once, so the frequently refetched key list
 * can omit values.
 */
export function usePreviews(
  keyspace: string,
  nodes: readonly KeyRow[],
): ReadonlyMap<string, string> {
  const cache = useRef(new Map<string, string>());
  const [previews, setPreviews] = useState<ReadonlyMap<string, string>>(cache.current);
  const missing = nodes.filter((node) => !cache.current.has(previewKey(node)));
  const missingKey = JSON.stringify([keyspace, ...missing.map(previewKey)]);
  useEffect(() => {
    let isCanceled = false;
    const currentKeys = new Set(nodes.map(previewKey));
    for (const cachedKey of cache.current.keys())
      if (!currentKeys.has(cachedKey)) cache.current.delete(cachedKey);
    const load = async (): Promise<void> => {
      for (let offset = 0; offset < missing.length && !isCanceled; offset += batchSize) {
        const keys = missing.slice(offset, offset + batchSize).map(({ key }) => key);
        const { getMany } = await request(ValuesDocument, { keyspace, keys });
        for (const entry of getMany.entries) {
          const values = new Set(entry.current.siblings.map(({ json }) => json ?? ''));
          const text = Array.from(values, (json) => json.slice(0, previewChars)).join('  |  ');
          cache.current.set(previewKey(entry), text);
        }
        setPreviews(new Map(cache.current));
      }
    };
    load().catch((error: unknown) => {
      if (!(error instanceof RequestError)) throw error; // The key list reports the error.
    });
    return () => void (isCanceled = true);
  }, [missingKey]);
  return previews;
}

export function previewKey({
  key,
  current,
}: Pick<KeyRow, 'key'> & { readonly current: { readonly revision: string } }): string {
  return `${current.revision} ${key}`;
}
