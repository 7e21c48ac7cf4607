import { useLayoutEffect, useState } from 'preact/hooks';
import { request } from '../api/client.ts';
import type { KeyspaceSettingsFragment } from '../api/operations.generated.ts';
import { ErrorMessage } from '../ui/error-message.tsx';
import { saveSettings, type SettingsDraft } from './save-settings.ts';
import { SettingFields } from './setting-fields.tsx';
import { describe, editedSettings, findProblems, valuesOf } from './settings-input.ts';
import { applies, settingNames, settings } from './settings.ts';
import { useSettingsForm } from './use-settings-form.ts';

interface EditSettingsProps {
  readonly keyspace: KeyspaceSettingsFragment;
  readonly onClose: (isSaved: boolean) => void;
}

export function EditSettings({ keyspace, onClose }: EditSettingsProps) {
  const [draft, setDraft] = useState<SettingsDraft>({
    base: keyspace,
    values: valuesOf(keyspace),
    conflicts: [],
  });
  const { base, values, conflicts } = draft;
  const names = settingNames.filter((name) =>
    base.storesModel ? settings[name].isPlacement : !settings[name].isFixed,
  );
  const edited = editedSettings(valuesOf(base), values);
  const form = useSettingsForm({
    action: 'save the settings',
    fields: names.filter((name) => applies(name, values)),
    validate: () => findProblems(values, 'update'),
    save: async () => {
      const merged = edited.length > 0 ? await saveSettings(request, draft) : undefined;
      if (merged) setDraft(merged);
      else onClose(edited.length > 0);
    },
  });
  useLayoutEffect(() => {
    form.attributes.ref.current?.querySelector<HTMLElement>('input, select')?.focus();
  }, []);
  return (
    <form aria-label="Edit settings" {...form.attributes}>
      <SettingFields
        names={names}
        values={values}
        problems={form.problems}
        onChange={(next) => setDraft({ ...draft, values: next })}
      />
      {(edited.includes('replicationFactor') || edited.includes('regions')) && (
        <p class="caution">
          Changing the copies moves data in the background, while reads and writes continue. Fewer
          copies tolerate fewer failures.
        </p>
      )}
      {conflicts.length > 0 && <ConcurrentChanges {...draft} />}
      {form.error && <ErrorMessage error={form.error} />}
      <p class="actions">
        <button class="primary" aria-disabled={form.isRunning}>
          {conflicts.length > 0 ? 'Replace their changes' : 'Save settings'}
        </button>
        <button type="button" onClick={() => onClose(false)}>
          Cancel
        </button>
      </p>
    </form>
  );
}

function ConcurrentChanges({ base, values, conflicts }: SettingsDraft) {
  const theirs = valuesOf(base);
  return (
    <div class="caution" role="alert">
      <strong>Nothing was saved, because someone else changed the same settings.</strong>
      <ul>
        {conflicts.map((name) => (
          <li key={name}>
            {settings[name].label} is now {describe(name, theirs)}; you entered{' '}
            {describe(name, values)}.
          </li>
        ))}
      </ul>
    </div>
  );
}
