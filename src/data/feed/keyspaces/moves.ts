import { isDeepStrictEqual } from 'node:util';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { jointPlacement } from '../../../replication/placement/joint-placement.ts';
import { keyAfter } from '../../../replication/placement/key-bounds.ts';
import type { Topology } from '../../../replication/placement/membership.ts';
import { mayHaveMoved, type MoveLog } from '../../../replication/placement/move-log.ts';
import { createPlacement, type Placement } from '../../../replication/placement/preference-list.ts';
import { fitsOn } from '../../../replication/placement/regions.ts';
import { listedKeys, type Selector } from '../selector.ts';

/** The keys that one subscription follows. */
export interface FollowedKeys {
  readonly keyspace: Keyspace;
  readonly selector: Pick<Selector, 'key' | 'keys' | 'from' | 'to'>;
}

/** Each move adds two steps. For a cursor that is older than all retained steps, the move log decides alone. */
const maxSteps = 64;

/**
 * A move that changes where requests go takes at least four epochs (FILL, JOINT, NEW, done). So if two topologies are
 * at most three epochs apart, every such move between them is in progress in one of the two.
 */
const comparableEpochs = 3;

/** One topology change after which data may be on other replicas. */
export class MoveStep {
  readonly epoch: number;
  /** True if the step may skip a JOINT stage, so that writes have gone to replicas that the gateway did not follow. */
  readonly mayMissJoint: boolean;
  readonly #sinceEpoch: number;
  readonly #log: MoveLog | undefined;
  /** The sources and targets of both topologies; undefined if a whole move fits between the two. */
  readonly #layouts: readonly Topology[] | undefined;
  /** Joint placements of the first layout with each of the others, shared by a keyspace's subscriptions. */
  readonly #joints = new WeakMap<Keyspace, readonly Placement[]>();

  /** `log` is that of `after`. */
  constructor(before: Topology, after: Topology, log?: MoveLog) {
    this.epoch = after.epoch;
    this.#sinceEpoch = before.epoch;
    this.#log = log;
    // In epoch 0 the gateway knows only its configuration, which need not say where data is.
    const isComparable = before.epoch > 0 && after.epoch - before.epoch <= comparableEpochs;
    const mayBePast = before.move?.stage === 'FILL' || after.move?.stage === 'NEW';
    this.mayMissJoint = after.epoch > before.epoch + 1 && (!isComparable || mayBePast);
    this.#layouts = isComparable ? [before, after].flatMap(layoutsOf) : undefined;
  }

  /** Returns false only if every key has the same replicas before, during and after the step. */
  affects({ keyspace, selector }: FollowedKeys): boolean {
    if (!mayBeLogged(this.#log, this.#sinceEpoch, { keyspace, selector })) return false;
    const joints = this.#jointsOf(keyspace);
    return joints?.some((joint) => hasOtherReplicas(joint, selector)) ?? true;
  }

  #jointsOf(keyspace: Keyspace): readonly Placement[] | undefined {
    const cached = this.#joints.get(keyspace);
    const [first, ...others] = this.#layouts ?? [];
    if (cached || !first) return cached;
    const id = `${keyspace.tenant}/${keyspace.storageName}`;
    // The keyspace record may already have the new copies, so compare the topologies' values.
    const copies = first.copies?.[id];
    if (others.some((layout) => !isDeepStrictEqual(layout.copies?.[id], copies))) return undefined;
    const counts = copies ?? keyspace.regions ?? keyspace.replicationFactor;
    if ([first, ...others].some(({ members }) => !fitsOn(members, counts))) return undefined;
    const place = (layout: Topology): Placement => createPlacement(layout, { ...keyspace, id });
    const source = place(first);
    const joints = others.map((layout) => jointPlacement(source, place(layout)));
    this.#joints.set(keyspace, joints);
    return joints;
  }
}

/**
 * Decides whether keys have moved since an epoch. The topology's log covers the epochs that this gateway did not see,
 * and the steps that it saw are more exact for a change of members.
 */
export class MoveHistory {
  readonly #epoch: () => number;
  readonly #log: () => MoveLog | undefined;
  readonly #steps: MoveStep[] = [];
  /** Every move after this epoch is in `#steps`. */
  #completeFrom: number;

  constructor(epoch: () => number, log: () => MoveLog | undefined = () => undefined) {
    this.#epoch = epoch;
    this.#log = log;
    this.#completeFrom = epoch();
  }

  /** Records a change of topology. Returns undefined if it cannot have put data on other replicas. */
  record(before: Topology, after: Topology): MoveStep | undefined {
    const step = new MoveStep(before, after, this.#log());
    if (after.epoch <= before.epoch + 1 && (before.move?.stage ?? 'FILL') === 'FILL')
      return undefined;
    this.#steps.push(step);
    if (this.#steps.length > maxSteps) this.#completeFrom = this.#steps.shift()?.epoch ?? 0;
    return step;
  }

  /** Reports whether any of the keys may have moved since `epoch`. Returns true if that is unknown. */
  mayHaveMovedSince(epoch: number, keys: FollowedKeys): boolean {
    // No data moves before epoch 2.
    const [since, now] = [Math.max(epoch, 1), Math.max(this.#epoch(), 1)];
    if (since === now) return false;
    if (since > now) return true;
    if (!mayBeLogged(this.#log(), since, keys)) return false;
    if (since < this.#completeFrom) return true;
    return this.#steps.some((step) => step.epoch > since && step.affects(keys));
  }
}

function mayBeLogged(log: MoveLog | undefined, epoch: number, keys: FollowedKeys): boolean {
  const { keyspace, selector } = keys;
  return mayHaveMoved(log, epoch, {
    id: `${keyspace.tenant}/${keyspace.storageName}`,
    bounds: () =>
      listedKeys(selector)?.map((key) => ({ from: key, to: keyAfter(key) })) ?? [selector],
  });
}

const movesInProgress = new WeakMap<Topology, MoveStep>();

/** Reports whether the topology's move changes the key's replicas. */
export function isKeyMoving(topology: Topology, keyspace: Keyspace, key: string): boolean {
  if (!topology.move) return false;
  const step = movesInProgress.get(topology) ?? new MoveStep(topology, topology);
  movesInProgress.set(topology, step);
  return step.affects({ keyspace, selector: { key, from: key, to: keyAfter(key) } });
}

/** Returns the layout before the topology's move and, if it has a move, the layout after it. */
function layoutsOf({ move, ...source }: Topology): readonly Topology[] {
  if (!move) return [source];
  const { members, copies, ranges } = move;
  return [source, { ...source, members, copies, ranges }];
}

function hasOtherReplicas(joint: Placement, selector: FollowedKeys['selector']): boolean {
  const partitions =
    listedKeys(selector)?.map((key) => joint.partitionOf(key)) ??
    joint.partitionsOfRange(selector.from, selector.to);
  // A joint placement lists the primaries of both sides first.
  return partitions.some(
    (partition) => joint.preferenceList(partition)[joint.replicationFactor]?.role === 'primary',
  );
}
