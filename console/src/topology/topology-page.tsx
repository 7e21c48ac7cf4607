import { useRef } from 'preact/hooks';
import { TopologyStateDocument, type TopologyStateQuery } from '../api/operations.generated.ts';
import { useQuery } from '../api/use-query.ts';
import { TopologyChange } from '../cluster/topology-change.tsx';
import type { PageProps } from '../shell/page-props.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { plural } from '../ui/format.ts';
import { CopiesEditor } from './copies-editor.tsx';
import { Leaders } from './leaders.tsx';
import { MembersEditor } from './members-editor.tsx';
import { Storage } from './storage.tsx';

const noVariables = {};
const pollIntervalMs = 1_000;

export function TopologyPage({ caller }: PageProps) {
  const { data, error, refetch } = useQuery(TopologyStateDocument, noVariables, pollIntervalMs);
  const status = useRef<HTMLDivElement>(null);
  const onStarted = (): void => {
    refetch();
    // The control that had the focus is now gone or disabled.
    status.current?.focus();
  };
  const replicas = data?.cluster.replicas ?? [];
  const members = replicas.filter(({ isMember }) => isMember);
  // A queued change may wait for the very replica that must be replaced.
  const common = { isMoving: data?.topologyChange?.queued === false, onStarted };
  return (
    <div class="topology" aria-busy={!data && !error}>
      <div class="headline" ref={status} tabIndex={-1}>
        <h1>Topology</h1>
        <p class="muted">
          Choose which databases store the data. The cluster keeps serving requests during a change.
        </p>
        <div aria-live="polite">{data && <Summary {...data} />}</div>
      </div>
      {error && <ErrorMessage error={error} onRetry={refetch} />}
      {data?.topologyChange && <TopologyChange move={data.topologyChange} onChanged={refetch} />}
      {data && (
        <>
          <MembersEditor {...common} replicas={replicas} epoch={data.cluster.epoch} />
          <CopiesEditor {...common} members={members} tenant={caller.tenant} />
          <Storage {...common} members={members} tenant={caller.tenant} />
          <Leaders />
        </>
      )}
    </div>
  );
}

/** Changes only when a move starts or ends, so that a screen reader announces just those. */
function Summary({ cluster, topologyChange }: TopologyStateQuery) {
  const members = cluster.replicas.filter(({ isMember }) => isMember).map(({ id }) => id);
  if (topologyChange) return <p class="state busy">A change is in progress.</p>;
  return (
    <p class="state off">
      No change is in progress. The data is on {plural(members.length, 'replica')}.
    </p>
  );
}
