import { Gathering } from '../../../base/runtime/gathering.ts';
import type { Deps } from '../deps.ts';
import { planForKey, type PlacedKey, type Plan } from '../plan.ts';
import { groupIdOf } from '../read/read-many.ts';
import { queryReadQuorum } from '../read/read.ts';

/**
 * Confirms that keys of one batch were never written, and so hold no earlier attempt. The keys that are asked about
 * together, and have the same replicas, share one call to each replica of a quorum.
 */
export class AbsentKeys {
  readonly #deps: Deps;
  readonly #reads = new Gathering<PlacedKey, boolean>();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** All keys must have the same plan. Returns false after an error, which the key's own read then reports. */
  has(key: PlacedKey, plan: Plan): Promise<boolean> {
    return this.#reads.add(groupIdOf(key), key, (keys) =>
      this.#read(keys, plan).catch(() => keys.map(() => false)),
    );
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
