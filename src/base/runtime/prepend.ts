/** Returns `[first, ...rest]`. A spread would allocate 16 spare slots, and `concat` is slower. */
export function prepend<T>(first: T, rest: readonly T[] = []): T[] {
  return rest.toSpliced(0, 0, first);
}
