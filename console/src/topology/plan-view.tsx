import { useEffect, useRef } from 'preact/hooks';
import { request } from '../api/client.ts';
import { CommitPlanDocument, type PlanFragment } from '../api/operations.generated.ts';
import { useAction } from '../api/use-action.ts';
import { ConfirmButton } from '../ui/confirm-button.tsx';
import { ErrorMessage } from '../ui/error-message.tsx';
import { formatBytes, formatCount, formatDuration, listFormat } from '../ui/format.ts';
import { ReplicaName } from '../ui/replica.tsx';
import { Table, type Column } from '../ui/table.tsx';

interface PlanViewProps {
  readonly plan: PlanFragment;
  readonly changes: readonly string[];
  /** The cluster's current epoch. */
  readonly epoch: number;
  readonly onCommitted: () => void;
}

const formatKeys = (count: number): string => formatCount(Math.round(count));
const formatMinutes = (minutes: number): string =>
  formatDuration(Math.max(1_000, minutes * 60_000));

const columns: readonly Column<PlanFragment['replicas'][number]>[] = [
  { title: 'Replica', cell: ({ id, region, zone }) => <ReplicaName {...{ id, region, zone }} /> },
  ...(
    [
      ['Partitions', 'partitions', formatCount],
      ['Keys', 'keys', formatKeys],
      ['Size', 'bytes', formatBytes],
    ] as const
  ).map(([title, measure, format]) => ({
    title,
    isNumber: true,
    cell: (row: PlanFragment['replicas'][number]) =>
      `${format(row[`${measure}Before`])} → ${format(row[`${measure}After`])}`,
  })),
];

/** Shows a plan and commits it by its ID, so the gateway refuses it if the members have changed since. */
export function PlanView({ plan, changes, epoch, onCommitted }: PlanViewProps) {
  const title = useRef<HTMLHeadingElement>(null);
  useEffect(() => title.current?.focus(), [plan]);
  const commit = useAction('commit the plan', async () => {
    await request(CommitPlanDocument, { plan: plan.id });
    onCommitted();
  });
  const warning =
    plan.lost.length > 0
      ? `Data that is stored only on ${listFormat.format(plan.lost)} will be lost permanently.`
      : 'Data starts to move. You can pause or roll back until it has all been copied.';
  return (
    <section class="plan" aria-labelledby="plan-title">
      <h3 id="plan-title" ref={title} tabIndex={-1}>
        Plan: {listFormat.format(changes)}
      </h3>
      <Estimates {...plan} />
      <Table
        label="Before and after"
        columns={columns}
        rows={plan.replicas}
        keyOf={({ id }) => id}
      />
      {plan.notes.map((note) => (
        <p key={note} class="caution">
          {note}.
        </p>
      ))}
      {epoch > plan.epoch && (
        <p class="caution">
          The topology has changed since this plan was made. Plan again for current estimates.
        </p>
      )}
      <p class="actions">
        <ConfirmButton
          label="Commit"
          confirmLabel="Confirm commit"
          warning={warning}
          disabled={commit.isRunning}
          onConfirm={() => void commit.run()}
        />
      </p>
      <p class="muted">
        Plan <code>{plan.id}</code> is valid until {new Date(plan.expiresAt).toLocaleTimeString()},
        or until the members change.
      </p>
      {commit.error && <ErrorMessage error={commit.error} advice="" />}
    </section>
  );
}

function Estimates({ keys, keysMoving, bytesMoving, minutes, maxMinutes }: PlanFragment) {
  const estimates = [
    ['Key copies to move', formatKeys(keysMoving), `of ${formatKeys(keys)}`],
    ['Data to copy', formatBytes(bytesMoving), ''],
    ['Estimated time', formatMinutes(minutes), `up to ${formatMinutes(maxMinutes)}`],
  ];
  return (
    <dl class="meters">
      {estimates.map(([title, value, detail]) => (
        <div key={title}>
          <dt>{title}</dt>
          <dd>
            <span class="stat">{value}</span> <span class="limit">{detail}</span>
          </dd>
        </div>
      ))}
    </dl>
  );
}
