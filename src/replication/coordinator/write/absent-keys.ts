import type { Deps } from '../deps.ts';
import { planForKey, type PlacedKey, type Plan } from '../plan.ts';
import { groupByReplicas } from '../read/read-many.ts';
import { queryReadQuorum } from '../read/read.ts';

type Results = ReadonlyMap<PlacedKey, Promise<boolean>>;

/**
 * Confirms that keys of one batch were never written, and so hold no earlier attempt. The keys that are asked about
 * together, and have the same replicas, share one call to each replica of a quorum.
 */
export class AbsentKeys {
  readonly #deps: Deps;
  #next: { readonly keys: PlacedKey[]; readonly results: Promise<Results> } | undefined;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** All keys must have the same plan. Returns false after an error, which the key's own read then reports. */
  async has(key: PlacedKey, plan: Plan): Promise<boolean> {
    this.#next ??= { keys: [], results: Promise.resolve().then(() => this.#send(plan)) };
    this.#next.keys.push(key);
    return (await this.#next.results).get(key) ?? false;
  }

  #send(plan: Plan): Results {
    const results = new Map<PlacedKey, Promise<boolean>>();
    for (const group of groupByReplicas(this.#next?.keys ?? [])) {
      const reading = this.#read(group, plan).catch(() => []);
      group.forEach((key, at) =>
        results.set(
          key,
          reading.then((absent) => absent[at] === true),
        ),
      );
    }
    this.#next = undefined;
    return results;
  }

  async #read(group: readonly [PlacedKey, ...PlacedKey[]], plan: Plan): Promise<boolean[]> {
    const refs = group.map(({ ref }) => ref);
    const { replies } = await queryReadQuorum(this.#deps, group[0], {
      plan: planForKey(group[0], plan),
      keys: refs.length,
      call: ({ replica }) => replica.readDigests(refs, { deadlineMs: plan.deadlineMs }),
    });
    return refs.map((_, at) => replies.every(({ reply }) => reply?.[at]?.digest === 0n));
  }
}
