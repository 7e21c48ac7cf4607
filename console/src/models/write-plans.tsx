import { summarizeWrites, type WriteLines } from '../../../src/data/models/write-summary.ts';

/** Shows at which levels users can write each model. */
export function WritePlans({
  label,
  plans,
}: {
  readonly label: string;
  readonly plans: WriteLines;
}) {
  return (
    <ul class="push-list scrolls" aria-label={label} tabIndex={0}>
      {[...summarizeWrites(plans)].map(([model, rows]) => (
        <li key={model} class="problem">
          <strong>{model}</strong>
          {rows.map(({ label: operations, summary, fix }, index) => (
            <span key={index}>
              {operations}: <WithCode text={summary} />.{' '}
              {fix && (
                <span class="muted">
                  <WithCode text={fix} />
                </span>
              )}
            </span>
          ))}
        </li>
      ))}
    </ul>
  );
}

/** A plan puts the names of fields in backticks. */
function WithCode({ text }: { readonly text: string }) {
  return (
    <>
      {text
        .split('`')
        .map((part, index) => (index % 2 === 1 ? <code key={index}>{part}</code> : part))}
    </>
  );
}
