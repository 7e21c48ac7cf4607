import { useState } from 'preact/hooks';
import { request, RequestError } from '../api/client.ts';
import type { Tenant } from '../api/models.ts';
import {
  SetQuotaDocument,
  TenantsDocument,
  type ConsistencyLevel,
  type QuotaInput,
} from '../api/operations.generated.ts';
import { useAction } from '../api/use-action.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { formatBytes, listFormat } from '../ui/format.ts';
import { levelNames } from '../write/levels.ts';

type Quota = Tenant['quota'];
type Limit = Exclude<keyof Quota, 'allowedLevels'>;

/** The editable limits. An empty field means unlimited, except for those in `placeholders`. */
const limits: readonly (readonly [title: string, name: Limit, unit?: 'bytes'])[] = [
  ['Requests per second', 'requestsPerSecond'],
  ['Query cost per second', 'costPerSecond'],
  ['Concurrent requests', 'concurrentRequests'],
  ['Storage (bytes)', 'storedBytes', 'bytes'],
  ['Keys', 'keys'],
  ['Keyspaces', 'keyspaces'],
  ['Indexes', 'indexes'],
  ['Max value size (bytes)', 'valueBytes', 'bytes'],
  ['WebSocket connections', 'sockets'],
  ['Subscriptions', 'subscriptions'],
  ['Requests per user per second', 'userRequestsPerSecond'],
  ['Subscriptions per user', 'userSubscriptions'],
  ['Max query cost', 'documentCost'],
  ['Max query tokens', 'documentTokens'],
  ['Max query depth', 'documentDepth'],
  ['Fair-share weight (1–100)', 'weight'],
];

const placeholders: Readonly<Partial<Record<Limit, string>>> = {
  weight: '1',
  userRequestsPerSecond: 'default',
  userSubscriptions: 'default',
};

interface LimitsFormProps {
  readonly tenant: Tenant;
  readonly onDone: () => void;
}

export function LimitsForm({ tenant: { name, quota }, onDone }: LimitsFormProps) {
  // Snapshot the quota, because the page keeps polling while the form is open.
  const [original, setOriginal] = useState(quota);
  const [inputs, setInputs] = useState<Readonly<Partial<Record<Limit, string>>>>({});
  const [levels, setLevels] = useState<readonly ConsistencyLevel[]>();
  const save = useAction('save the limits', async () => {
    await saveChanges(name, { original, changed: changed(), onConflict: setOriginal });
    onDone();
  });
  const changed = (): QuotaInput => ({
    ...Object.fromEntries(
      Object.entries(inputs).map(([limit, text]) => [limit, text === '' ? null : Number(text)]),
    ),
    ...(levels && { allowedLevels: levels }),
  });
  const submit = (event: Event): void => {
    event.preventDefault();
    void save.run();
  };
  return (
    <form class="limits" onSubmit={submit}>
      <h2>Limits for {name}</h2>
      <p class="muted">Changes take effect on all gateways within seconds.</p>
      <div class="fields">
        {limits.map(([title, limit, unit]) => {
          const text = inputs[limit] ?? original[limit]?.toString() ?? '';
          return (
            <label key={limit}>
              {title}
              <input
                inputMode="numeric"
                pattern="[0-9]*"
                title="Enter a whole number, or leave the field empty"
                autocomplete="off"
                placeholder={placeholders[limit] ?? 'no limit'}
                value={text}
                onInput={({ currentTarget }) =>
                  setInputs({ ...inputs, [limit]: currentTarget.value.trim() })
                }
              />
              {unit && Number(text) >= 1024 && <small>{formatBytes(Number(text))}</small>}
            </label>
          );
        })}
      </div>
      <LevelCheckboxes selected={levels ?? original.allowedLevels} onChange={setLevels} />
      {save.error && <ErrorMessage error={save.error} />}
      <p class="actions">
        <button class="primary" disabled={save.isRunning}>
          Save limits
        </button>
        <button type="button" class="quiet" onClick={onDone}>
          Cancel
        </button>
      </p>
    </form>
  );
}

interface LevelCheckboxesProps {
  readonly selected: readonly ConsistencyLevel[];
  readonly onChange: (levels: readonly ConsistencyLevel[]) => void;
}

function LevelCheckboxes({ selected, onChange }: LevelCheckboxesProps) {
  return (
    <fieldset>
      <legend>Allowed consistency levels</legend>
      {levelNames.map((level) => (
        <label key={level} class="check">
          <input
            type="checkbox"
            checked={selected.includes(level)}
            onChange={({ currentTarget }) =>
              onChange(
                levelNames.filter((candidate) =>
                  candidate === level ? currentTarget.checked : selected.includes(candidate),
                ),
              )
            }
          />
          {level}
        </label>
      ))}
    </fieldset>
  );
}

interface Changes {
  /** The quota that the form showed. */
  readonly original: Quota;
  readonly changed: QuotaInput;
  readonly onConflict: (latest: Quota) => void;
}

/**
 * Applies the changes to the latest quota, because the API replaces a quota as a whole. Throws CONFLICT if another
 * operator changed the same limit.
 */
async function saveChanges(
  name: string,
  { original, changed, onConflict }: Changes,
): Promise<void> {
  const { tenants } = await request(TenantsDocument, {});
  const latest = tenants.find((tenant) => tenant.name === name)?.quota ?? original;
  const conflicts = [...limits, ['Allowed consistency levels', 'allowedLevels'] as const].flatMap(
    ([title, limit]) => {
      const [oldValue, currentValue, newValue] = [original, latest, changed].map((quota) =>
        String(quota[limit]),
      );
      if (!(limit in changed) || currentValue === oldValue || currentValue === newValue) return [];
      return `“${title}” to ${String(latest[limit] ?? placeholders[limit as Limit] ?? 'no limit')}`;
    },
  );
  if (conflicts.length > 0) {
    onConflict(latest);
    const message = `Another operator set ${listFormat.format(conflicts)} while you were editing. Save again to overwrite.`;
    throw new RequestError('CONFLICT', message);
  }
  await request(SetQuotaDocument, { name, quota: withChanges(latest, changed) });
}

function withChanges(quota: Quota, changed: QuotaInput): QuotaInput {
  const next = { ...quota, ...changed };
  const allowed = next.allowedLevels;
  return { ...next, allowedLevels: allowed?.length === levelNames.length ? null : allowed };
}
