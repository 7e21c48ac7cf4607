import { useRef } from 'preact/hooks';
import { ErrorMessage } from '../ui/error-message.tsx';
import { CodeInput, showOffset } from './code-input.tsx';
import { outlineOf } from './outline.ts';
import { PushOutcome } from './push-outcome.tsx';
import type { Problem, Schema } from './push-schema.ts';
import { SchemaHistory } from './schema-history.tsx';
import { offsetOf } from './schema-text.ts';
import { starterSchema } from './starter-schema.ts';
import { useSchemaDraft } from './use-schema-draft.ts';

interface SchemaEditorProps {
  readonly tenant: string;
  readonly loaded: Schema;
  readonly onPushed: () => void;
}

export function SchemaEditor({ tenant, loaded, onPushed }: SchemaEditorProps) {
  const editor = useSchemaDraft(tenant, loaded, onPushed);
  const { saved, draft, outcome, isDirty } = editor;
  const input = useRef<HTMLTextAreaElement>(null);
  const goTo = (position: Pick<Problem, 'line' | 'column'>): void => {
    const offset = offsetOf(input.current?.value ?? '', position);
    input.current?.setSelectionRange(offset, offset);
    input.current?.focus();
  };
  const thenFocus = (action: () => void) => (): void => {
    action();
    input.current?.focus();
  };
  const load = (sdl: string, version?: number): void => {
    editor.edit(sdl, version);
    input.current?.focus();
  };
  const problems = outcome?.kind === 'problems' ? outcome.problems : [];
  const isNew = draft.sdl.trim() === '' && saved.sdl.trim() === '';
  return (
    <>
      <section class="schema-editor" aria-label="Schema editor">
        <div class="title-row">
          <h2>Schema</h2>
          <p class="muted">
            {saved.version === 0 ? 'Not pushed yet' : `Version ${saved.version}`}
            {isDirty && ', with unpushed edits'}
          </p>
          {isNew && (
            <button type="button" onClick={() => load(starterSchema)}>
              Start from an example
            </button>
          )}
        </div>
        <div class="outlined">
          <Outline
            sdl={draft.sdl}
            onChoose={(offset) => input.current && showOffset(input.current, offset)}
          />
          <CodeInput inputRef={input} text={draft.sdl} problems={problems} onChange={editor.edit} />
        </div>
        <div class="push-panel">
          <p class="actions">
            <button
              type="button"
              class={outcome?.kind === 'plan' ? undefined : 'primary'}
              disabled={isNew}
              aria-disabled={editor.isRunning}
              onClick={editor.preview}
            >
              Preview changes
            </button>
            {isDirty && (
              <button type="button" class="quiet" onClick={thenFocus(editor.discard)}>
                Discard edits
              </button>
            )}
          </p>
          {editor.error && <ErrorMessage error={editor.error} />}
          <PushOutcome
            tenant={tenant}
            outcome={outcome}
            isRunning={editor.isRunning}
            onPush={editor.push}
            onRebase={thenFocus(editor.rebase)}
            onGoTo={goTo}
          />
        </div>
      </section>
      {saved.version > 1 && <SchemaHistory saved={saved} draft={draft} onLoad={load} />}
    </>
  );
}

interface OutlineProps {
  readonly sdl: string;
  readonly onChoose: (offset: number) => void;
}

function Outline({ sdl, onChoose }: OutlineProps) {
  // A text area has only line feeds, and offsets count its text.
  const models = outlineOf(sdl.replace(/\r\n?/g, '\n'));
  return (
    <nav class="outline" aria-label="Outline">
      <p>Models</p>
      {models.length === 0 && <span class="muted">None yet</span>}
      <ul>
        {models.map(({ name, offset }, position) => (
          <li key={position}>
            <button type="button" class="quiet" title={name} onClick={() => onChoose(offset)}>
              {name}
            </button>
          </li>
        ))}
      </ul>
    </nav>
  );
}
