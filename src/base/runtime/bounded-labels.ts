/**
 * Caps the cardinality of a metric label. The first `max` names keep their own label, and later names share one. Labels
 * are never evicted, because collectors retain every series they have seen.
 */
export class BoundedLabels {
  readonly #names = new Set<string>();
  readonly #max: number;

  constructor(max: number) {
    this.#max = max;
  }

  /** The shared label contains parentheses, so it cannot collide with a tenant name. */
  labelFor(name: string): string {
    if (this.#names.has(name)) return name;
    if (this.#names.size >= this.#max) return '(others)';
    this.#names.add(name);
    return name;
  }
}
