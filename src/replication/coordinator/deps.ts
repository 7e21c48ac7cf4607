import type { ScanDuty } from '../gossip/scan-duty.ts';
import type { HintWriter } from '../repair/hints/hint-writer.ts';
import type { ReadRepair } from '../repair/read-repair.ts';
import type { DeletionMarker } from '../repair/retirement/deletion-marker.ts';
import type { Clock } from '../../base/runtime/clock.ts';
import type { HybridClock } from '../../base/runtime/hybrid-clock.ts';
import type { Log } from '../../base/runtime/log.ts';
import type { Metrics } from '../../base/runtime/metrics.ts';
import type { Random } from '../../base/runtime/random.ts';
import type { Tracing } from '../../base/runtime/tracing.ts';
import type { Consensus } from './agreement.ts';
import type { Hedging } from './hedging.ts';
import type { Minter } from './write/minter.ts';

/** Injected, so that the simulator can supply virtual time and seeded randomness. */
export interface Deps {
  readonly clock: Clock;
  readonly hybridClock: HybridClock;
  readonly random: Random;
  readonly log: Log;
  readonly metrics: Metrics;
  readonly tracing: Tracing;
  readonly repair: ReadRepair;
  readonly hints: HintWriter;
  readonly minter: Minter;
  /** Lets range scans skip a tombstone once a majority holds it. */
  readonly deletions: DeletionMarker;
  readonly consensus: Consensus;
  /** False if the next consensus round must first register a proposer number with a majority of all members. */
  readonly hasProposerNumber: () => boolean;
  /** Identifies this gateway in LWW stamps. It changes on every start. */
  readonly gatewayId: string;
  readonly duty: ScanDuty;
  /** This gateway's region. */
  readonly region?: string | undefined;
  /** How long one replica may take to mint a dot before another is tried. */
  readonly mintMs: number;
  readonly hedging: Hedging;
  /** The maximum total size of the values in a range page. */
  readonly pageBytes: number;
}
