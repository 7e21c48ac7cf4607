import type { ReplicaState } from '../api/operations.generated.ts';
import { hueOf } from '../ui/replica.tsx';
import { arcPath, type Run } from './arcs.ts';

/** One replica's share of the ring. */
export interface Track {
  readonly id: string;
  readonly state: ReplicaState;
  readonly owned: readonly Run[];
  /** Segments that are still being copied to the replica. */
  readonly arriving: readonly Run[];
}

interface RingProps {
  readonly tracks: readonly Track[];
  /** The number of partitions or key ranges. */
  readonly segments: number;
  readonly unit: string;
  /** The text alternative for screen readers. */
  readonly description: string;
  /** The ID of the replica under the pointer. */
  readonly highlighted: string | undefined;
}

const outerRadius = 196;
const innerRadius = 92;

/** Draws one concentric track per replica, filled where that replica stores data. */
export function Ring({ tracks, segments, unit, description, highlighted }: RingProps) {
  const step = Math.min(26, (outerRadius - innerRadius) / Math.max(1, tracks.length));
  const width = step * 0.72;
  return (
    <svg class="ring" viewBox="-200 -200 400 400" role="img" aria-label={description}>
      {tracks.map(({ id, state, owned, arriving }, index) => {
        const radius = outerRadius - width / 2 - index * step;
        const draw = (runs: readonly Run[]): string =>
          runs.map((run) => arcPath(radius, run, segments)).join(' ');
        const isFaded = highlighted !== undefined && highlighted !== id;
        return (
          <g key={id} class={`track ${state.toLowerCase()} ${isFaded ? 'faded' : ''}`}>
            <title>{id}</title>
            <g style={{ '--hue': hueOf(id) }} stroke-width={width}>
              <circle r={radius} class="track-background" />
              <path d={draw(owned)} class="owned" />
              <path d={draw(arriving)} class="arriving" />
            </g>
          </g>
        );
      })}
      <text y="6" class="stat">
        {segments}
      </text>
      <text y="36" class="unit">
        {unit}
      </text>
    </svg>
  );
}
