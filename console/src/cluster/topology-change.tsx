import { request } from '../api/client.ts';
import {
  CancelMoveDocument,
  PauseMoveDocument,
  ResumeMoveDocument,
  type MoveFragment,
} from '../api/operations.generated.ts';
import { useAction } from '../api/use-action.ts';
import { ConfirmButton } from '../ui/confirm-button.tsx';
import { ErrorMessage } from '../ui/error-message.tsx';
import { formatBytes, formatDuration, listFormat, plural } from '../ui/format.ts';

interface TopologyChangeProps {
  readonly move: MoveFragment;
  readonly onChanged: () => void;
}

const controls = {
  'pause the move': PauseMoveDocument,
  'resume the move': ResumeMoveDocument,
  'roll back the move': CancelMoveDocument,
};

export function TopologyChange({ move, onChanged }: TopologyChangeProps) {
  const control = useAction(
    (name) => name,
    async (name: keyof typeof controls) => {
      await request<unknown, Record<string, never>>(controls[name], {});
      onChanged();
    },
  );
  const { stage, queued, paused, cancelled, done, waitsFor, notes } = move;
  return (
    <section class="move" aria-labelledby="move-title">
      <h2 id="move-title">{formatTitle(move)}</h2>
      <progress {...(done !== null && { value: done })} max={1} aria-labelledby="move-title" />
      <p>{formatProgress(move)}. The cluster continues to serve requests.</p>
      {waitsFor !== null && <p class="error-text">Waiting: {waitsFor}.</p>}
      {notes.map((note) => (
        <p key={note} class="caution">
          {note}.
        </p>
      ))}
      <p class="actions">
        <button
          type="button"
          disabled={queued}
          onClick={() => void control.run(paused ? 'resume the move' : 'pause the move')}
        >
          {paused ? 'Resume' : 'Pause'}
        </button>
        {stage === 'COPYING' && !cancelled && (
          <ConfirmButton
            label="Cancel and roll back"
            confirmLabel="Confirm rollback"
            warning="The data stays on its previous replicas, and the new copies are deleted."
            onConfirm={() => void control.run('roll back the move')}
          />
        )}
      </p>
      {control.error && <ErrorMessage error={control.error} />}
    </section>
  );
}

function formatProgress(move: MoveFragment): string {
  const { stage, cancelled, done, keysCopied, bytesCopied, minutesLeft } = move;
  if (move.queued) return 'Waiting to start';
  if (cancelled) return 'Rolling back: removing the new copies';
  return [
    stage === 'COPYING' ? 'Step 1 of 2: copying data' : 'Step 2 of 2: removing old copies',
    done !== null && `${Math.floor(done * 100)}% done`,
    keysCopied && `${plural(keysCopied, 'key')} copied (${formatBytes(bytesCopied ?? 0)})`,
    minutesLeft && `about ${formatDuration(Math.max(1_000, minutesLeft * 60_000))} left`,
  ]
    .filter(Boolean)
    .join(', ');
}

function formatTitle({
  joining,
  leaving,
  partitionsMoving,
  cancelled,
  paused,
  queued,
}: MoveFragment): string {
  if (queued) return 'A change is queued';
  const changes = [
    joining.length > 0 &&
      `${listFormat.format(joining)} ${joining.length === 1 ? 'is' : 'are'} joining`,
    leaving.length > 0 &&
      `${listFormat.format(leaving)} ${leaving.length === 1 ? 'is' : 'are'} leaving`,
  ].filter((part) => part !== false);
  // A move of ranges or a change of partitioner moves none of the cluster's partitions.
  const moving = partitionsMoving > 0 ? plural(partitionsMoving, 'partition') : 'data';
  const summary = changes.length === 0 ? `Moving ${moving}` : changes.join(', ');
  return `${summary}${cancelled ? ' (rolling back)' : ''}${paused ? ' (paused)' : ''}`;
}
