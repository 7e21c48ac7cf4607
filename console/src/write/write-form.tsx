import { useState } from 'preact/hooks';
import type { Keyspace } from '../api/models.ts';
import type { ReceiptFragment, StateFragment } from '../api/operations.generated.ts';
import { hasChanged, isSameJson } from '../data/versions.ts';
import { NewerState, RaceWarning } from './concurrent-writes.tsx';
import { ExpiryField, expiryOf } from './expiry-field.tsx';
import { guardOf } from '../data/guard.ts';
import { LevelSelect } from './level-select.tsx';
import { waitsForOne } from './levels.ts';
import { newestState, useValueEditor } from '../data/editor.ts';
import { validateValue, ValueField } from './value-field.tsx';
import { WriteError } from '../data/write-error.tsx';

export interface WriteOutcome {
  readonly keyspace: string;
  readonly key: string;
  readonly receipt: ReceiptFragment;
  /** Whether the key has conflicting versions after the write. */
  readonly inConflict: boolean;
  /** False if the response shows no value, as when access rules hide it from the writer. */
  readonly exists: boolean;
}

interface WriteFormProps {
  readonly keyspace: Keyspace;
  /** The key to write. If undefined, the form shows a key input. */
  readonly name?: string | undefined;
  readonly initialKey?: string | undefined;
  readonly value?: string;
  /**
   * The key's latest state. Saving replaces only the state that the form opened with, until the user accepts a newer
   * one.
   */
  readonly state?: StateFragment;
  readonly submitLabel: string;
  /** Called before a write is sent. */
  readonly onSubmit?: () => void;
  readonly onWritten: (outcome: WriteOutcome) => void;
}

export function WriteForm(props: WriteFormProps) {
  const { keyspace, name, initialKey = '', value = '', submitLabel } = props;
  const [draft, setDraft] = useState({ key: name ?? initialKey, text: value, asText: false });
  const [level, setLevel] = useState(keyspace.defaultWriteLevel);
  const [ttl, setTtl] = useState({ seconds: '', isRemoved: false });
  const [isRetried, setRetried] = useState(true);
  const { key, text, asText } = draft;
  const { editor, baseState, newer, accept } = useBaseState(props, key);
  const guard = guardOf(keyspace.conflicts, level);
  const send = (event: Event): void => {
    event.preventDefault();
    props.onSubmit?.();
    const json = asText ? JSON.stringify(text) : text.trim();
    const [expiry, withoutRetry] = [expiryOf(ttl, baseState), waitsForOne(level) && !isRetried];
    editor.run({ keyspace: keyspace.name, key, json, baseState, level, expiry, withoutRetry });
  };
  return (
    <form class="write" onSubmit={send}>
      {name === undefined && (
        <KeyField value={key} onChange={(next) => setDraft({ ...draft, key: next })} />
      )}
      <ValueField
        text={text}
        asText={asText}
        onChange={(next, isText) => setDraft({ key, text: next, asText: isText })}
      />
      <div class="row">
        <LevelSelect keyspace={keyspace} operation="write" level={level} onChange={setLevel} />
        <ExpiryField {...{ keyspace, baseState }} draft={ttl} onChange={setTtl} />
      </div>
      {waitsForOne(level) && <RetryField checked={isRetried} onChange={setRetried} />}
      <RaceWarning guard={guard} />
      <p class="actions">
        <button
          class="primary"
          disabled={editor.isRunning || validateValue(text, asText) !== undefined}
        >
          {editor.isRunning ? 'Writing…' : submitLabel}
        </button>
      </p>
      <WriteError keyspace={keyspace.name} editor={editor} />
      {newer && (
        <NewerState state={newer} {...{ baseState, guard }} onContinue={() => accept(newer)} />
      )}
    </form>
  );
}

/** Tracks the state that the form may replace, and any newer state that the user has not yet accepted. */
function useBaseState({ keyspace, state, onWritten }: WriteFormProps, key: string) {
  const [base, setBase] = useState({ key, state });
  const editor = useValueEditor((result, write) => {
    if (result.kind === 'rejected') return;
    const { current, receipt } = result;
    // A second write replaces the user's own first write, unless both can be kept as siblings.
    const isOwn = current.siblings.every(({ json }) => isSameJson(json ?? '', write.json ?? ''));
    const isReplaced = isOwn && guardOf(keyspace.conflicts, write.level) !== 'siblings';
    setBase({ key: write.key, state: isReplaced ? current : undefined });
    const { inConflict, exists } = current;
    onWritten({ keyspace: write.keyspace, key: write.key, receipt, inConflict, exists });
  });
  const baseState = base.key === key ? base.state : undefined;
  const rejectedState = editor.lastEdit?.key === key ? editor.rejection?.current : undefined;
  const isNewer =
    state && baseState && state.revision >= baseState.revision && hasChanged(baseState, state);
  const newer = rejectedState ? newestState(rejectedState, state) : isNewer ? state : undefined;
  const accept = (accepted: StateFragment): void => {
    setBase({ key, state: accepted });
    editor.reset();
  };
  return { editor, baseState, newer, accept };
}

interface KeyFieldProps {
  readonly value: string;
  readonly onChange: (value: string) => void;
}

export function KeyField({ value, onChange }: KeyFieldProps) {
  return (
    <label>
      Key
      <input
        required
        dir="auto"
        class="mono"
        autocomplete="off"
        spellcheck={false}
        value={value}
        onInput={({ currentTarget }) => onChange(currentTarget.value)}
      />
    </label>
  );
}

interface RetryFieldProps {
  readonly checked: boolean;
  readonly onChange: (checked: boolean) => void;
}

function RetryField({ checked, onChange }: RetryFieldProps) {
  return (
    <label class="check">
      <input
        type="checkbox"
        checked={checked}
        onChange={({ currentTarget }) => onChange(currentTarget.checked)}
      />
      Safe to retry (waits for a majority instead of one replica)
    </label>
  );
}
