import { useEffect, useState } from 'preact/hooks';

let chosen: string | undefined;
const listeners = new Set<(name: string | undefined) => void>();

export function chooseKeyspace(name: string | undefined): void {
  chosen = name;
  for (const listener of listeners) listener(name);
}

/** Returns the keyspace that a page showed last, so that the menu can open other pages on it. */
export function useChosenKeyspace(): string | undefined {
  const [name, setName] = useState(chosen);
  useEffect(() => {
    listeners.add(setName);
    setName(chosen);
    return () => void listeners.delete(setName);
  }, []);
  return name;
}

/** Records the keyspace that the calling page shows. Undefined clears the choice. */
export function useChooseKeyspace(name: string | undefined): void {
  useEffect(() => chooseKeyspace(name), [name]);
}
