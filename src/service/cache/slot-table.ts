import type { KeyBounds } from '../../placement/key-bounds.ts';
import type { Keyspace } from '../keyspaces/keyspace.ts';
import { ByteBudget, type CacheLimits, type Charged } from './byte-budget.ts';
import { Slot } from './slot.ts';
import { WriteLog, writeLogBytes } from './write-log.ts';

type Slots = Map<string, Slot<unknown>>;

/** The pages of one keyspace. They are valid only together with their log, so evicting it removes them. */
interface Pages extends Charged {
  readonly log: WriteLog;
  readonly slots: Slots;
}

interface KeyspaceSlots {
  /** By the name of the quorum, and then by key. */
  readonly keys: Map<string, Slots>;
  pages: Pages | undefined;
}

/** Finds the slots of keys and pages, and keeps them within the byte limits. */
export class SlotTable {
  readonly #budget: ByteBudget;
  /** By tenant, and then by keyspace name. Empty containers are deleted. */
  readonly #tenants = new Map<string, Map<string, KeyspaceSlots>>();

  constructor(limits: CacheLimits) {
    this.#budget = new ByteBudget(limits);
  }

  get bytes(): number {
    return this.#budget.bytes;
  }

  /** Returns the slot of a key, which is new and empty if there was no valid one. */
  key<T>(keyspace: Keyspace, quorum: string, key: string): Slot<T> {
    const found = this.#find(keyspace)?.keys.get(quorum)?.get(key);
    if (found?.isFor(keyspace)) {
      this.#budget.touch(found);
      return found as Slot<T>;
    }
    if (found) this.#budget.release(found);
    const { keys } = this.#open(keyspace);
    const slots = keys.get(quorum) ?? new Map<string, Slot<unknown>>();
    keys.set(quorum, slots);
    return this.#add(slots, keyspace, key, () => {
      keys.delete(quorum);
      this.#closeIfEmpty(keyspace);
    });
  }

  /** Like `key`, for a page that can contain any key within `bounds`. */
  page<T>(keyspace: Keyspace, name: string, bounds: KeyBounds): Slot<T> {
    const known = this.#find(keyspace)?.pages;
    const found = known?.slots.get(name);
    if (known && found?.isFor(keyspace) && !known.log.mayHaveChanged(found.logPosition, bounds)) {
      found.logPosition = known.log.position;
      this.#budget.touch(found);
      this.#budget.touch(known);
      return found as Slot<T>;
    }
    if (found) this.#budget.release(found);
    const own = this.#open(keyspace);
    const pages = (own.pages ??= this.#createPages(keyspace, own));
    const slot = this.#add<T>(pages.slots, keyspace, name, () => this.#budget.release(pages));
    slot.logPosition = pages.log.position;
    if (!slot.isRemoved) this.#budget.charge(pages, writeLogBytes);
    return slot;
  }

  /** Charges a slot for its value. The slot is removed if it is too large. */
  resize(slot: Slot<unknown>, valueBytes: number): void {
    if (!slot.isRemoved) this.#budget.charge(slot, 500 + 2 * slot.name.length + valueBytes);
  }

  /** Removes a key's slots, and marks the pages that can contain it as outdated. */
  invalidate(tenant: string, keyspace: string, key: string): void {
    const own = this.#tenants.get(tenant)?.get(keyspace);
    if (!own) return;
    own.pages?.log.add(key);
    for (const slots of own.keys.values()) {
      const slot = slots.get(key);
      if (slot) this.#budget.release(slot);
    }
  }

  #add<T>(slots: Slots, keyspace: Keyspace, name: string, onEmpty: () => void): Slot<T> {
    const slot = new Slot<unknown>(keyspace, name, () => {
      slots.delete(name);
      if (slots.size === 0) onEmpty();
    });
    slots.set(name, slot);
    this.resize(slot, 0);
    return slot as Slot<T>;
  }

  #createPages(keyspace: Keyspace, own: KeyspaceSlots): Pages {
    const pages: Pages = {
      tenant: keyspace.tenant,
      log: new WriteLog(),
      slots: new Map(),
      onRemove: () => {
        if (own.pages !== pages) return;
        own.pages = undefined;
        for (const slot of pages.slots.values()) this.#budget.release(slot);
        this.#closeIfEmpty(keyspace);
      },
    };
    return pages;
  }

  #find({ tenant, name }: Keyspace): KeyspaceSlots | undefined {
    return this.#tenants.get(tenant)?.get(name);
  }

  #open({ tenant, name }: Keyspace): KeyspaceSlots {
    const keyspaces = this.#tenants.get(tenant) ?? new Map<string, KeyspaceSlots>();
    const own = keyspaces.get(name) ?? { keys: new Map(), pages: undefined };
    this.#tenants.set(tenant, keyspaces.set(name, own));
    return own;
  }

  #closeIfEmpty({ tenant, name }: Keyspace): void {
    const keyspaces = this.#tenants.get(tenant);
    const own = keyspaces?.get(name);
    if (!keyspaces || !own || own.pages || own.keys.size > 0) return;
    keyspaces.delete(name);
    if (keyspaces.size === 0) this.#tenants.delete(tenant);
  }
}
