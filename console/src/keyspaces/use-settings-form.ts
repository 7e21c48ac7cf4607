import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { problemOf, RequestError } from '../api/client.ts';
import type { ActionName } from '../api/failure.ts';
import { useAction } from '../api/use-action.ts';
import { focusInvalid } from '../ui/text-field.tsx';
import type { Problems } from './settings-input.ts';

interface SettingsFormOptions {
  readonly action: ActionName;
  /** The fields that are on screen. An error about one of them is shown below it. */
  readonly fields: readonly string[];
  readonly validate: () => Problems;
  readonly save: () => Promise<void>;
}

/** Validates and submits a form of keyspace settings, and moves the focus to the first field with a problem. */
export function useSettingsForm({ action, fields, validate, save }: SettingsFormOptions) {
  const ref = useRef<HTMLFormElement>(null);
  const [problems, setProblems] = useState<Problems>({});
  useLayoutEffect(() => {
    const details = ref.current?.querySelector('[aria-invalid="true"]')?.closest('details');
    if (details) details.open = true;
    focusInvalid(ref.current);
  }, [problems]);
  const { run, isRunning, error } = useAction(action, async () => {
    const found = validate();
    setProblems(found);
    if (Object.keys(found).length > 0) return;
    await save().catch((caught: unknown) => {
      if (!(caught instanceof RequestError)) throw caught;
      const field = fields.find((name) => name === caught.details['field']);
      if (field === undefined) throw caught;
      setProblems({ [field]: problemOf(caught) });
    });
  });
  const onSubmit = (event: Event): void => {
    event.preventDefault();
    void run();
  };
  const onInput = (): void => setProblems({});
  return { attributes: { ref, onSubmit, onInput }, problems, isRunning, error };
}
