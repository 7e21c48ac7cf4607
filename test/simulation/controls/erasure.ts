import type { Replica } from '../../../src/replication/replica/replica.ts';
import { MemoryReplica } from '../../support/memory-replica/memory-replica.ts';
import { acceptsAfterErasure, outagesAroundErasure } from '../scripts/erasure.ts';
import type { Control } from './controls.ts';
import { PassingLink } from './links.ts';

/** Deletes an empty row although it has no floor. */
class FloorlessReplica extends MemoryReplica {
  override async raisePromiseFloor(): Promise<void> {
    // Intentionally empty.
  }
  protected override isBelowFloor(): boolean {
    return true;
  }
}

/** Treats every old empty row alike, whatever the primaries hold. */
class IndiscriminateLink extends PassingLink {
  readonly #isNeeded: boolean;

  constructor(inner: Replica, { isNeeded }: { isNeeded: boolean }) {
    super(inner);
    this.#isNeeded = isNeeded;
  }
  override reapEmptyRow: Replica['reapEmptyRow'] = (ref, verdict, options) =>
    this.inner.reapEmptyRow(ref, { ...verdict, isNeeded: this.#isNeeded }, options);
}

export const erasureControls: readonly Control[] = [
  {
    name: 'an empty row is deleted without a floor',
    scenario: 'erasure',
    script: acceptsAfterErasure,
    defects: () => ({ replica: (options) => new FloorlessReplica(options) }),
  },
  {
    name: 'an empty row of a key with a leader is deleted without a floor',
    scenario: 'erasure-leader',
    script: acceptsAfterErasure,
    defects: () => ({ replica: (options) => new FloorlessReplica(options) }),
  },
  {
    name: 'empty rows are kept forever',
    scenario: 'erasure',
    violation: /still has a row/,
    defects: () => ({ link: (link) => new IndiscriminateLink(link, { isNeeded: true }) }),
  },
  {
    name: 'a fallback loses its empty row while its version lives',
    scenario: 'outages',
    script: outagesAroundErasure,
    defects: () => ({ link: (link) => new IndiscriminateLink(link, { isNeeded: false }) }),
  },
];
