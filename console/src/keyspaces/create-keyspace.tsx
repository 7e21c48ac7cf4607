import { useState } from 'preact/hooks';
import { request } from '../api/client.ts';
import { CreateKeyspaceDocument } from '../api/operations.generated.ts';
import { linkTo, navigate } from '../shell/route.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { TextField } from '../ui/text-field.tsx';
import { SettingFields } from './setting-fields.tsx';
import { findProblems, toCreateInput } from './settings-input.ts';
import { applies, initialValues, settingNames } from './settings.ts';
import { useSettingsForm } from './use-settings-form.ts';

export function CreateKeyspace() {
  const [name, setName] = useState('');
  const [values, setValues] = useState(initialValues);
  const form = useSettingsForm({
    action: 'create the keyspace',
    fields: ['name', ...settingNames.filter((setting) => applies(setting, values))],
    validate: () => ({
      ...(name.trim() === '' && { name: 'Enter a name.' }),
      ...findProblems(values, 'create'),
    }),
    save: async () => {
      const input = toCreateInput(name.trim(), values);
      const { hash } = location;
      await request(CreateKeyspaceDocument, { input });
      if (location.hash === hash) navigate(linkTo(['keyspaces', input.name]), { replace: true });
    },
  });
  return (
    <div class="keyspaces">
      <div class="headline">
        <a href={linkTo(['keyspaces'])}>All keyspaces</a>
        <h1>Create a keyspace</h1>
        <p class="muted">Only the name is required. You can add rules and indexes afterward.</p>
      </div>
      <form class="panel" aria-label="New keyspace" {...form.attributes}>
        <SettingFields
          names={settingNames}
          values={values}
          problems={form.problems}
          onChange={setValues}
        >
          <TextField
            label="Name"
            value={name}
            hint="Up to 63 letters, digits, periods, hyphens or underscores. Cannot be changed later."
            error={form.problems.name}
            onChange={setName}
          />
        </SettingFields>
        {form.error && <ErrorMessage error={form.error} />}
        <p class="actions">
          <button class="primary" aria-disabled={form.isRunning}>
            Create keyspace
          </button>
          <a class="button" href={linkTo(['keyspaces'])}>
            Cancel
          </a>
        </p>
      </form>
    </div>
  );
}
