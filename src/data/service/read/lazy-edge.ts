import type { Entry } from '../store.ts';

type CursorOf<Source> = (source: Source, entry: Entry) => string;

/** Computes its cursor on demand, because most operations select only the last one, if any. */
export class LazyEdge<Source> {
  readonly entry: Entry;
  readonly #source: Source;
  readonly #cursorOf: CursorOf<Source>;

  /** `cursorOf` should be a top-level function. A closure could keep the edge's whole page in memory. */
  constructor(entry: Entry, source: Source, cursorOf: CursorOf<Source>) {
    this.entry = entry;
    this.#source = source;
    this.#cursorOf = cursorOf;
  }

  get cursor(): string {
    return this.#cursorOf(this.#source, this.entry);
  }
}
