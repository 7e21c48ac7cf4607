import { useState } from 'preact/hooks';
import { request } from '../api/client.ts';
import {
  PlanTopologyDocument,
  type PlanFragment,
  type TopologyReplicaFragment,
} from '../api/operations.generated.ts';
import { useAction } from '../api/use-action.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { listFormat } from '../ui/format.ts';
import { MemberTable } from './member-table.tsx';
import { PlanView } from './plan-view.tsx';
import {
  applicableEdits,
  describeEdits,
  toRequest,
  unavailableLeavers,
  type Edits,
} from './staging.ts';

interface MembersEditorProps {
  readonly replicas: readonly TopologyReplicaFragment[];
  readonly epoch: number;
  readonly isMoving: boolean;
  readonly onStarted: () => void;
}

interface ShownPlan {
  readonly plan: PlanFragment;
  /** The edits that the plan was made for, as phrases. */
  readonly changes: readonly string[];
}

export function MembersEditor({ replicas, epoch, isMoving, onStarted }: MembersEditorProps) {
  const { edits, loss, shown, isStaged, planning, stage } = useStaging(replicas);
  const hasSpares = replicas.some(({ isMember }) => !isMember);
  const onCommitted = (): void => {
    stage(new Map());
    onStarted();
  };
  return (
    <section aria-labelledby="replicas-title">
      <h2 id="replicas-title">Replicas</h2>
      <MemberTable replicas={replicas} edits={edits} disabled={isMoving} onChange={stage} />
      {!hasSpares && (
        <p class="muted">
          To add or replace a replica, create an empty database and list it under{' '}
          <code>replicas</code> in the configuration of every gateway. It then appears here.
        </p>
      )}
      {loss.ids.length > 0 && <AcceptLoss {...loss} />}
      <p class="actions">
        <button
          type="button"
          class={shown ? undefined : 'primary'}
          disabled={edits.size === 0 || isMoving}
          aria-disabled={planning.isRunning}
          onClick={() => void planning.run()}
        >
          {planning.isRunning ? 'Planning…' : 'Plan'}
        </button>
        {(edits.size > 0 || shown) && (
          <button type="button" class="quiet" onClick={() => stage(new Map())}>
            Discard
          </button>
        )}
        <span class="muted">
          {isMoving
            ? 'Only one change can run at a time.'
            : 'Planning shows what would move, and changes nothing.'}
        </span>
      </p>
      {isStaged && planning.error && <ErrorMessage error={planning.error} advice="" />}
      {shown && <PlanView {...shown} epoch={epoch} onCommitted={onCommitted} />}
    </section>
  );
}

/** Holds the staged edits. A plan, or its refusal, is shown only until the user edits again. */
function useStaging(replicas: readonly TopologyReplicaFragment[]) {
  const [draft, setDraft] = useState({ edits: new Map() as Edits, acceptLoss: false });
  const [result, setResult] = useState<{ draft: typeof draft; shown?: ShownPlan }>();
  const edits = applicableEdits(draft.edits, replicas);
  const ids = unavailableLeavers(edits, replicas);
  const planning = useAction('plan the change', async () => {
    setResult({ draft });
    const acceptLoss = draft.acceptLoss && ids.length > 0;
    const { topologyPlan } = await request(PlanTopologyDocument, {
      ...toRequest(edits),
      acceptLoss,
    });
    setResult({ draft, shown: { plan: topologyPlan, changes: describeEdits(edits) } });
  });
  const isStaged = result?.draft === draft;
  return {
    edits,
    planning,
    isStaged,
    shown: isStaged ? result.shown : undefined,
    stage: (next: Edits): void => setDraft({ edits: next, acceptLoss: false }),
    loss: {
      ids,
      isAccepted: draft.acceptLoss,
      onChange: (acceptLoss: boolean): void => setDraft({ ...draft, acceptLoss }),
    },
  };
}

interface AcceptLossProps {
  readonly ids: readonly string[];
  readonly isAccepted: boolean;
  readonly onChange: (isAccepted: boolean) => void;
}

function AcceptLoss({ ids, isAccepted, onChange }: AcceptLossProps) {
  return (
    <label class="check caution">
      <input
        type="checkbox"
        checked={isAccepted}
        onChange={({ currentTarget }) => onChange(currentTarget.checked)}
      />
      Accept the permanent loss of {listFormat.format(ids)}, with any data that is stored only there
    </label>
  );
}
