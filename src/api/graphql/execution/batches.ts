import type { FieldPlan, ValuePlan } from './plan.ts';

/** Calls a field's batch resolver. */
type ResolveAll = (field: FieldPlan, parents: readonly object[]) => Promise<readonly unknown[]>;

/**
 * The values of one operation's `batched` fields. They are loaded level by level before their parents are completed, so
 * that completion needs no promise. Grafast executes plans in the same order.
 */
export class Batches {
  readonly #resolveAll: ResolveAll;
  readonly #values = new Map<FieldPlan, Map<unknown, unknown>>();

  constructor(resolveAll: ResolveAll) {
    this.#resolveAll = resolveAll;
  }

  /** Returns the field's value or error, or undefined if it was not loaded for this parent. */
  get(field: FieldPlan, parent: unknown): unknown {
    return this.#values.get(field)?.get(parent);
  }

  /** Loads the batched fields below these values of `field`. It never rejects: an error becomes a field's value. */
  loadBelow(field: FieldPlan, values: readonly unknown[]): Promise<unknown> {
    const loading: Promise<void>[] = [];
    this.#visit(field.value, values, loading);
    return Promise.all(loading);
  }

  #visit(plan: ValuePlan, values: readonly unknown[], loading: Promise<void>[]): void {
    if (plan.kind === 'nonNull') this.#visit(plan.of, values, loading);
    else if (plan.kind === 'list') this.#visit(plan.of, itemsOf(values), loading);
    if (plan.kind !== 'object') return;
    const parents = values.filter(isResolvedObject);
    if (parents.length === 0) return;
    for (const field of plan.plan.fields) {
      if (field.resolveAll) loading.push(this.#load(field, parents));
      else if (field.hasBatches && isPure(field))
        this.#visit(field.value, readEach(field, parents), loading);
    }
  }

  async #load(field: FieldPlan, parents: readonly object[]): Promise<void> {
    let values: readonly unknown[];
    try {
      values = await this.#resolveAll(field, parents);
    } catch (error) {
      values = parents.map(() => (error instanceof Error ? error : new Error(String(error))));
    }
    const byParent = this.#values.get(field) ?? new Map<unknown, unknown>();
    this.#values.set(field, byParent);
    parents.forEach((parent, index) => byParent.set(parent, values[index] ?? null));
    if (field.hasBatches) await this.loadBelow(field, values);
  }
}

/** Reports whether the field only reads its parent, so that it can be resolved ahead and again. */
export function isPure({ resolve, read }: FieldPlan): boolean {
  return !resolve || read !== undefined;
}

/** Reports whether a value has batched fields, in itself or below its pure fields. */
export function hasBatches(plan: ValuePlan): boolean {
  if (plan.kind === 'nonNull' || plan.kind === 'list') return hasBatches(plan.of);
  if (plan.kind !== 'object') return false;
  return plan.plan.fields.some(
    (field) => field.resolveAll !== undefined || (field.hasBatches && isPure(field)),
  );
}

function readEach({ read, field }: FieldPlan, parents: readonly object[]): unknown[] {
  return parents.map((parent) => {
    try {
      return read ? read(parent) : (parent as Record<string, unknown>)[field.name];
    } catch {
      return null; // Completion reads the field again, and reports the error.
    }
  });
}

function itemsOf(lists: readonly unknown[]): unknown[] {
  const items: unknown[] = [];
  for (const list of lists) if (Array.isArray(list)) for (const item of list) items.push(item);
  return items;
}

function isResolvedObject(value: unknown): value is object {
  if (typeof value !== 'object' || value === null) return false;
  return !(value instanceof Error || value instanceof Promise);
}
