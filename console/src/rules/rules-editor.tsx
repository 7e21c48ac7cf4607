import { useState } from 'preact/hooks';
import { RequestError } from '../api/client.ts';
import { useAction } from '../api/use-action.ts';
import { ConfirmButton } from '../ui/confirm-button.tsx';
import { ErrorMessage } from '../ui/error-message.tsx';
import { locateError, type RuleError } from './rule-error.ts';
import { RuleList } from './rule-list.tsx';
import { RuleSummary } from './rule-summary.tsx';
import type { Rule } from './rule.ts';
import { saveRules } from './save-rules.ts';
import { Tester } from './tester.tsx';
import { useDraft, type Draft } from './use-draft.ts';

interface RulesEditorProps {
  readonly tenant: string;
  readonly keyspace: string;
  /** The saved rules when the page was opened. */
  readonly loaded: readonly Rule[];
  /** False for a model's keyspace, where a draft can only be tested. */
  readonly isSavable: boolean;
}

export function RulesEditor({ tenant, keyspace, loaded, isSavable }: RulesEditorProps) {
  const draft = useDraft(`${tenant}/${keyspace}`, loaded);
  const [ruleError, setRuleError] = useState<RuleError>();
  const [hasSaved, setHasSaved] = useState(false);
  // Shows an error about one rule next to that rule, and rethrows any other error.
  const showAtRule = (error: unknown): void => {
    const located = error instanceof RequestError ? locateError(error, draft.rules) : undefined;
    if (!located) throw error;
    setRuleError(located);
  };
  const save = useAction('save the rules', async (base: readonly Rule[]) => {
    setRuleError(undefined);
    setHasSaved(false);
    const result = await saveRules(keyspace, base, draft.rules).catch(showAtRule);
    if (!result) return;
    (result.isSaved ? draft.rebase : draft.setSaved)(result.current);
    setHasSaved(result.isSaved);
  });
  const canSave = isSavable && draft.isDirty && !draft.hasConflict && !save.isRunning;
  return (
    <div class="rules-columns">
      <section class="rules-editor" aria-labelledby="rules-title">
        <h2 id="rules-title">Rules for {keyspace}</h2>
        <RuleList keyspace={keyspace} rules={draft.rules} error={ruleError} onChange={draft.edit} />
        {draft.hasConflict && (
          <Conflict draft={draft} onReplace={() => void save.run(draft.saved)} />
        )}
        {save.error && <ErrorMessage error={save.error} advice="Your draft is kept." />}
        <p class="actions save-bar">
          <button
            type="button"
            class="primary"
            aria-disabled={!canSave}
            onClick={canSave ? () => void save.run(draft.base) : undefined}
          >
            {save.isRunning ? 'Saving…' : 'Save rules'}
          </button>
          {draft.isDirty && (
            <ConfirmButton
              label="Discard draft"
              confirmLabel="Confirm discard"
              onConfirm={draft.discard}
            />
          )}
          <span class="muted" role="status">
            {statusOf(draft, hasSaved)}
          </span>
        </p>
      </section>
      <Tester keyspace={keyspace} rules={draft.rules} onError={showAtRule} />
    </div>
  );
}

function statusOf({ isDirty }: Draft, hasSaved: boolean): string {
  if (isDirty) return 'Unsaved draft. Users still get the saved rules.';
  return hasSaved ? 'Saved. The rules apply on all gateways within 2 seconds.' : 'No changes.';
}

function Conflict({ draft, onReplace }: { readonly draft: Draft; readonly onReplace: () => void }) {
  return (
    <div class="rules-conflict">
      <p role="alert">
        <strong>Someone else changed these rules while you were editing.</strong> Your draft was not
        saved. {draft.saved.length === 0 ? 'They removed all rules.' : 'The saved rules are now:'}
      </p>
      <ol>
        {draft.saved.map((rule, index) => (
          <li key={index}>
            <RuleSummary rule={rule} />
          </li>
        ))}
      </ol>
      <p class="muted">
        Copy anything that you want to keep into your draft, or discard the draft.
      </p>
      <p class="actions">
        <button type="button" class="danger" onClick={onReplace}>
          Replace them with my draft
        </button>
      </p>
    </div>
  );
}
