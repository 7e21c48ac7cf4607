import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { summarizeWrites } from '../../../src/data/models/write-summary.ts';
import { linkTo } from '../shell/route.ts';
import { plural } from '../ui/format.ts';
import { UserText } from '../ui/user-text.tsx';
import type { Changes, Outcome, Problem } from './push-schema.ts';
import { WritePlans } from './write-plans.tsx';

interface PushOutcomeProps {
  readonly tenant: string;
  readonly outcome: Outcome | undefined;
  readonly isRunning: boolean;
  readonly onPush: (accepted: Changes) => void;
  readonly onRebase: () => void;
  readonly onGoTo: (problem: Problem) => void;
}

type PropsFor<Kind extends Outcome['kind']> = PushOutcomeProps & Extract<Outcome, { kind: Kind }>;

/** Shows the result of a preview or push, and moves the focus to it. */
export function PushOutcome(props: PushOutcomeProps) {
  const { outcome } = props;
  const panel = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => panel.current?.focus(), [outcome]);
  if (!outcome)
    return (
      <p class="muted">
        A preview checks the schema against your stored data and lists the changes, without applying
        them. A push never deletes data.
      </p>
    );
  return (
    <div ref={panel} class="panel" role="group" aria-label="Result" tabIndex={-1}>
      {outcome.kind === 'plan' && <Warnings {...props} {...outcome} />}
      {outcome.kind === 'plan' && (
        <Plan key={JSON.stringify(outcome.changes)} {...props} {...outcome} />
      )}
      {outcome.kind === 'plan' && <PlannedWrites {...props} {...outcome} />}
      {outcome.kind === 'problems' && <Problems {...props} {...outcome} />}
      {outcome.kind === 'conflict' && <Conflict {...props} {...outcome} />}
      {outcome.kind === 'pushed' && <Pushed {...props} {...outcome} />}
    </div>
  );
}

function Plan({ tenant, changes, isRevised, isRunning, onPush }: PropsFor<'plan'>) {
  const [isConfirmed, setConfirmed] = useState(false);
  const breaking = changes.filter((change) => change.breaking).length;
  if (changes.length === 0) return <h3>The schema is up to date</h3>;
  return (
    <>
      <h3>{plural(changes.length, 'change')}</h3>
      <p class="muted">
        For tenant {tenant} at {location.origin}
      </p>
      {isRevised && (
        <p class="caution">Nothing was pushed, because the plan has changed since the preview.</p>
      )}
      <ul class="push-list scrolls" aria-label="Changes" tabIndex={0}>
        {changes.map((change, index) => (
          <li key={index}>
            {change.breaking && <span class="state bad">Breaking</span>}{' '}
            <UserText>{change.description}</UserText>
          </li>
        ))}
      </ul>
      {breaking > 0 && (
        <label class="check">
          <input
            type="checkbox"
            checked={isConfirmed}
            onChange={({ currentTarget }) => setConfirmed(currentTarget.checked)}
          />
          I accept {plural(breaking, 'change')} that can break clients
        </label>
      )}
      <p>
        <button
          type="button"
          class={breaking > 0 ? 'danger' : 'primary'}
          disabled={breaking > 0 && !isConfirmed}
          aria-disabled={isRunning}
          onClick={() => onPush(changes)}
        >
          Push schema
        </button>
      </p>
    </>
  );
}

function PlannedWrites({ changes, writes }: PropsFor<'plan'>) {
  if (changes.length === 0 || !writes || summarizeWrites(writes).size === 0) return null;
  return (
    <>
      <h3>Writes that change</h3>
      <WritePlans label="Writes that change" plans={writes} />
    </>
  );
}

function Problems({ problems, onGoTo }: PropsFor<'problems'>) {
  return (
    <>
      <h3 class="error-text">{plural(problems.length, 'problem')}</h3>
      <ProblemList label="Problems" problems={problems} onGoTo={onGoTo} />
    </>
  );
}

function Warnings({ warnings = [], onGoTo }: PropsFor<'plan'>) {
  if (warnings.length === 0) return null;
  return (
    <>
      <h3>{plural(warnings.length, 'warning')}</h3>
      <p class="caution">You can push this schema, but these conditions cannot work as written.</p>
      <ProblemList label="Warnings" problems={warnings} onGoTo={onGoTo} />
    </>
  );
}

interface ProblemListProps extends Pick<PushOutcomeProps, 'onGoTo'> {
  readonly label: string;
  readonly problems: readonly Problem[];
}

function ProblemList({ label, problems, onGoTo }: ProblemListProps) {
  return (
    <ul class="push-list" aria-label={label}>
      {problems.map((problem, index) => (
        <li key={index} class="problem">
          <button type="button" onClick={() => onGoTo(problem)}>
            Line {problem.line}, column {problem.column}
          </button>
          <strong>
            <UserText>{problem.message}</UserText>
          </strong>
          {problem.ids && (
            <span>
              Records: <UserText>{problem.ids.join(', ')}</UserText>
              {problem.hasMore && ', and more'}
            </span>
          )}
          <span class="muted">{problem.hint}</span>
        </li>
      ))}
    </ul>
  );
}

function Conflict({ latest, onRebase }: PropsFor<'conflict'>) {
  return (
    <>
      <h3>Someone else pushed version {latest.version}</h3>
      <p>
        Your edits were not pushed. Copy their changes into your text and continue, or discard your
        edits.
      </p>
      <pre class="scrolls" role="group" aria-label={`Version ${latest.version}`} tabIndex={0}>
        {latest.sdl}
      </pre>
      <p>
        <button type="button" onClick={onRebase}>
          Continue with my text
        </button>
      </p>
    </>
  );
}

function Pushed({ schema, building, preparing = [] }: PropsFor<'pushed'>) {
  return (
    <>
      <h3>Pushed version {schema.version}</h3>
      <p>Every gateway serves it within about two seconds.</p>
      {preparing.length > 0 && (
        <p>The stored records of {preparing.join(', ')} are being prepared.</p>
      )}
      {building.map(({ keyspace, name }) => (
        <p key={`${keyspace}.${name}`}>
          Index{' '}
          <a href={linkTo(['indexes', keyspace])}>
            {keyspace}.{name}
          </a>{' '}
          is being built.
        </p>
      ))}
    </>
  );
}
