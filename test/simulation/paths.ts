/** Counts how often the runs took the paths that save work. A scenario that never takes one says nothing about it. */
const counts = new Map<string, number>();

export function countPath(name: string, times = 1): void {
  if (times > 0) counts.set(name, (counts.get(name) ?? 0) + times);
}

/** Returns the counts since the last call, as text. */
export function takePathCounts(): string {
  const text = [...counts.keys()]
    .sort()
    .map((name) => `${name}: ${counts.get(name)}`)
    .join(', ');
  counts.clear();
  return text;
}
