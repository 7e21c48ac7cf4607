import type { LevelName } from '../../../../src/data/metadata/levels.ts';
import {
  links,
  type ApplicationHistory,
  type Moment,
  type Subject,
  type Write,
} from './history.ts';
import { effectOf, elementSlot, existence, type Effect } from './slots.ts';

const majorityLevels: readonly LevelName[] = ['QUORUM', 'EACH_QUORUM', 'ALL', 'LINEARIZABLE'];

/** Derives from the writes alone what a record may have held at a moment. It shares no code with the product. */
export class Model {
  readonly history: ApplicationHistory;
  readonly subjects: readonly Subject[];
  readonly #byId: ReadonlyMap<unknown, Subject>;
  readonly #effects: ReadonlyMap<Write, Effect>;

  constructor(history: ApplicationHistory) {
    this.history = history;
    this.subjects = [...history.subjects.values()];
    this.#byId = new Map(this.subjects.flatMap((item) => (item.id ? [[item.id, item]] : [])));
    this.#effects = new Map(
      this.subjects.flatMap(({ writes }) => writes.map((write) => [write, effectOf(write)])),
    );
  }

  find(id: unknown): Subject | undefined {
    return this.#byId.get(id);
  }

  /** Returns the names of the slots that any write of the record has named. */
  slotNames({ writes }: Subject): ReadonlySet<string> {
    return new Set(writes.flatMap((write) => [...this.#effects.get(write)!.slots.keys()]));
  }

  valueOf(write: Write, slot: string): unknown {
    return this.#effects.get(write)!.slots.get(slot);
  }

  /** Returns the writes of a slot that may have taken effect by the end of the moment. */
  writers({ writes }: Subject, slot: string, { end }: Moment): readonly Write[] {
    return writes.filter((write) => {
      const { slots, isWhole } = this.#effects.get(write)!;
      return write.possibleAttempts > 0 && write.start < end && (isWhole || slots.has(slot));
    });
  }

  /** Returns the writers whose value may show, because no write that must be visible has replaced it. */
  candidates(subject: Subject, slot: string, moment: Moment): readonly Write[] {
    const writers = this.writers(subject, slot, moment);
    const visible = writers.filter((write) => this.mustSee(moment, write));
    return writers.filter((write) => !visible.some((later) => this.#replaces(later, write)));
  }

  /** Returns whether a write was acknowledged before a request began, at a level that the request's level sees. */
  mustSee({ start, level }: Omit<Moment, 'end'>, { acknowledged }: Write): boolean {
    if (!acknowledged || acknowledged.end > start) return false;
    if (acknowledged.level === 'ONE') return level === 'ALL' && !this.history.mayLoseDisks;
    if (level === 'ALL' || level === 'EACH_QUORUM') return true;
    return this.#isMajority(level) && this.#isMajority(acknowledged.level);
  }

  /** Returns the records that the reference of a child may have named. */
  parents(child: Subject, moment: Moment): readonly Subject[] {
    const link = links[child.model];
    if (!link) return [];
    return this.candidates(child, link.field, moment).flatMap(
      (write) => this.find(this.valueOf(write, link.field)) ?? [],
    );
  }

  /** Returns whether a cascade may have reached a child, because a parent that it may have had may have been deleted. */
  mayBeOrphaned(child: Subject, moment: Moment): boolean {
    return this.parents(child, moment).some((parent) => {
      // An import brings a parent back without the children that it has lost, so its whole past counts.
      const wasImported = parent.writes.some(({ action }) => action === 'import');
      return this.mayBeDeleted(parent, wasImported ? { ...moment, start: 0 } : moment);
    });
  }

  mayBeDeleted(subject: Subject, moment: Moment): boolean {
    const writes = this.candidates(subject, existence, moment);
    if (writes.some(({ action }) => action === 'delete')) return true;
    return links[subject.model]?.onDelete === 'CASCADE' && this.mayBeOrphaned(subject, moment);
  }

  /** Returns whether the user may have been a member of the record's board at some time during the moment. */
  mayBeMember(user: string, subject: Subject, moment: Moment): boolean {
    const mayHold = (slot: string): boolean =>
      this.candidates(subject, slot, moment).some((write) => this.valueOf(write, slot));
    if (!mayHold(existence)) return false;
    if (subject.model === 'Board') return mayHold(elementSlot('members', user));
    return this.parents(subject, moment).some((parent) => this.mayBeMember(user, parent, moment));
  }

  #replaces(later: Write, earlier: Write): boolean {
    if (later === earlier) return false;
    // Every other write needs the record, and so has seen its creation.
    if (earlier.action === 'create') return true;
    return this.mustSee({ start: later.start, level: later.acknowledged!.level }, earlier);
  }

  #isMajority(level: LevelName): boolean {
    return majorityLevels.includes(level) || (level === 'LOCAL_QUORUM' && !this.history.hasRegions);
  }
}
