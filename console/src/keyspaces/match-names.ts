/** Returns the items whose names contain `search`, ignoring case: an exact match first, then prefixes, then the rest. */
export function matchNames<Item extends { readonly name: string }>(
  items: readonly Item[],
  search: string,
): readonly Item[] {
  const exact = search.trim();
  const text = exact.toLowerCase();
  if (text === '') return items;
  const rankOf = ({ name }: Item): number => {
    if (name === exact) return 0;
    return name.toLowerCase().startsWith(text) ? 1 : 2;
  };
  return items
    .filter(({ name }) => name.toLowerCase().includes(text))
    .sort((a, b) => rankOf(a) - rankOf(b));
}

export function modelsFirst<Item extends { readonly storesModel: boolean }>(
  items: readonly Item[],
): readonly Item[] {
  return items.toSorted((a, b) => Number(b.storesModel) - Number(a.storesModel));
}

/** Returns up to `limit` names. If `current` would be cut off, it comes first. */
export function firstNames(
  items: readonly { readonly name: string }[],
  limit: number,
  current?: string,
): readonly string[] {
  const names = items.slice(0, limit).map(({ name }) => name);
  const isCutOff = items.findIndex(({ name }) => name === current) >= limit;
  return isCutOff && current !== undefined ? [current, ...names.slice(0, -1)] : names;
}
