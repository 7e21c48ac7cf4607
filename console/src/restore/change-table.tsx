import { UserText } from '../ui/user-text.tsx';
import type { Change } from './plan.ts';

/** A value can be a megabyte long. The history shows all of it. */
const maxChars = 2_000;

export function ChangeTable({ changes }: { readonly changes: readonly Change[] }) {
  return (
    <table class="changes" aria-label="Changes">
      <thead>
        <tr>
          <th scope="col">Field</th>
          <th scope="col">Now</th>
          <th scope="col">Restored</th>
        </tr>
      </thead>
      <tbody>
        {changes.map(({ label, before, after }, position) => (
          <tr key={position}>
            <th scope="row">
              <UserText>{label}</UserText>
            </th>
            <Side label="Now" text={before} />
            <Side label="Restored" text={after} />
          </tr>
        ))}
      </tbody>
    </table>
  );
}

function Side({ label, text }: { readonly label: string; readonly text: string | undefined }) {
  return (
    <td data-title={label}>
      {text === undefined ? (
        <span class="json-missing">missing</span>
      ) : (
        <span class="mono">
          <UserText>{text.slice(0, maxChars).toWellFormed()}</UserText>
          {text.length > maxChars && '…'}
        </span>
      )}
    </td>
  );
}
