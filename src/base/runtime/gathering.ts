type Items<Item> = [Item, ...Item[]];

/**
 * Combines work that starts together. A group runs after the promise callbacks that are already due, so unlike with
 * DataLoader, its order does not depend on Node's queues, and its replica calls join the statements of this tick.
 */
export class Gathering<Item, Result> {
  readonly #open = new Map<string, { items: Items<Item>; results: Promise<readonly Result[]> }>();

  /** Adds the item to the group with this name. The `run` of its first item returns one result for each. */
  add(
    name: string,
    item: Item,
    run: (items: Items<Item>) => Promise<readonly Result[]>,
  ): Promise<Result> {
    let group = this.#open.get(name);
    if (group) group.items.push(item);
    else {
      const items: Items<Item> = [item];
      const results = Promise.resolve().then(() => {
        this.#open.delete(name);
        return run(items);
      });
      this.#open.set(name, (group = { items, results }));
    }
    const at = group.items.length - 1;
    return group.results.then((results) => results[at] as Result);
  }
}
