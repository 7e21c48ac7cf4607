import { useState } from 'preact/hooks';
import { gatewayNowMs, request, RequestError } from '../api/client.ts';
import { CreateKeyDocument, type Role } from '../api/operations.generated.ts';
import { useAction } from '../api/use-action.ts';
import { Copyable } from '../connect/copyable.tsx';
import { roles } from '../shell/roles.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { expiryChoices, parseKeyExpiry, type ExpiryInput } from './key-expiry.ts';
import { parsePatterns } from './keyspace-patterns.ts';

const patternsHelp =
  'Enter keyspace names separated by commas (* is a wildcard), or leave the field empty to allow every keyspace.';

const userKeyHelp =
  'A user key is meant to be published in a frontend. It acts as a visitor who has not signed in, and can do only what access rules allow.';

interface CreateKeyFormProps {
  readonly tenant: string;
  readonly onCreated: () => void;
}

interface CreatedKey {
  readonly role: Role;
  readonly secret: string;
}

export function CreateKeyForm({ tenant, onCreated }: CreateKeyFormProps) {
  const [name, setName] = useState('');
  const [role, setRole] = useState<Role>('READER');
  const [patterns, setPatterns] = useState('');
  const [expiry, setExpiry] = useState<ExpiryInput>({ choice: 'never', time: '' });
  const [created, setCreated] = useState<CreatedKey>();
  const parsed = parsePatterns(patterns);
  const create = useAction('create the API key', async (keyspaces: readonly string[] | null) => {
    const expires = parseKeyExpiry(expiry, gatewayNowMs());
    if ('problem' in expires) throw new RequestError('BAD_USER_INPUT', expires.problem);
    const variables = { tenant, role, keyspaces, name: name.trim() || null, ...expires };
    // Reload the list even after an error: if only the response was lost, the key exists and should be revoked.
    const { createApiKey } = await request(CreateKeyDocument, variables).finally(onCreated);
    setCreated({ role, secret: createApiKey.secret });
    setName('');
  });
  const submit = (event: Event): void => {
    event.preventDefault();
    if ('patterns' in parsed) void create.run(parsed.patterns ?? null);
  };
  return (
    <>
      <form class="inline-form create-key" aria-label="New API key" onSubmit={submit}>
        <NameInput name={name} onChange={setName} />
        <RoleSelect role={role} onChange={setRole} />
        <label>
          Keyspaces
          <input
            value={patterns}
            aria-describedby="patterns-help"
            aria-invalid={'problem' in parsed}
            onInput={({ currentTarget }) => setPatterns(currentTarget.value)}
          />
        </label>
        <ExpiryFields expiry={expiry} onChange={setExpiry} />
        <button disabled={create.isRunning}>Create API key</button>
      </form>
      <p id="patterns-help" class={'problem' in parsed ? 'error-text' : 'muted'} aria-live="polite">
        {'problem' in parsed ? parsed.problem : patternsHelp}
      </p>
      {role === 'USER' && <p class="caution">{userKeyHelp}</p>}
      {create.error && <ErrorMessage error={create.error} advice="" />}
      <div aria-live="polite">
        {created && <Secret {...created} onHide={() => setCreated(undefined)} />}
      </div>
    </>
  );
}

function Secret({ role, secret, onHide }: CreatedKey & { readonly onHide: () => void }) {
  return (
    <div class="secret">
      <p>Copy this {role.toLowerCase()} API key now. It will not be shown again.</p>
      <Copyable label="the API key" text={secret} />
      <p class="actions">
        <button type="button" onClick={onHide}>
          I have saved it
        </button>
      </p>
    </div>
  );
}

function NameInput({
  name,
  onChange,
}: {
  readonly name: string;
  readonly onChange: (name: string) => void;
}) {
  return (
    <label>
      Name (optional)
      <input
        value={name}
        maxLength={100}
        autocomplete="off"
        onInput={({ currentTarget }) => onChange(currentTarget.value)}
      />
    </label>
  );
}

function RoleSelect({
  role,
  onChange,
}: {
  readonly role: Role;
  readonly onChange: (role: Role) => void;
}) {
  return (
    <label>
      Role
      <select value={role} onChange={({ currentTarget }) => onChange(currentTarget.value as Role)}>
        {roles.map((option) => (
          <option key={option} value={option}>
            {option.toLowerCase()}
          </option>
        ))}
      </select>
    </label>
  );
}

function ExpiryFields({
  expiry,
  onChange,
}: {
  readonly expiry: ExpiryInput;
  readonly onChange: (expiry: ExpiryInput) => void;
}) {
  return (
    <>
      <label>
        Expires
        <select
          value={expiry.choice}
          onChange={({ currentTarget }) => onChange({ ...expiry, choice: currentTarget.value })}
        >
          {expiryChoices.map(([choice, title]) => (
            <option key={choice} value={choice}>
              {title}
            </option>
          ))}
        </select>
      </label>
      {expiry.choice === 'custom' && (
        <label class="expiry-time">
          Local date and time
          <input
            type="datetime-local"
            required
            max="9999-01-01T00:00"
            value={expiry.time}
            onInput={({ currentTarget }) => onChange({ ...expiry, time: currentTarget.value })}
          />
        </label>
      )}
    </>
  );
}
