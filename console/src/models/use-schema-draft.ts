import { useEffect, useLayoutEffect, useState } from 'preact/hooks';
import { request } from '../api/client.ts';
import { useAction } from '../api/use-action.ts';
import {
  previewSchema,
  pushSchema,
  type Changes,
  type Outcome,
  type Schema,
} from './push-schema.ts';

interface DraftState {
  /** The latest schema that the gateway returned. */
  readonly saved: Schema;
  readonly draft: Schema;
  /** The result of the last preview or push. An edit clears it, unless it lists problems or a conflict. */
  readonly outcome?: Outcome | undefined;
}

/** Holds the schema being edited. Unpushed edits are kept for each tenant until the tab closes. */
export function useSchemaDraft(tenant: string, loaded: Schema, onPushed: () => void) {
  const storageKey = `quorate.schema.${tenant}`;
  const [state, setState] = useState(() => restore(sessionStorage.getItem(storageKey), loaded));
  const { saved, draft } = state;
  const isDirty = draft.sdl !== saved.sdl;
  useLayoutEffect(() => {
    if (isDirty) sessionStorage.setItem(storageKey, JSON.stringify(draft));
    else sessionStorage.removeItem(storageKey);
  }, [draft, isDirty]);
  useEffect(() => {
    if (!isDirty) return;
    const warn = (event: Event): void => event.preventDefault();
    addEventListener('beforeunload', warn);
    return () => removeEventListener('beforeunload', warn);
  }, [isDirty]);
  const nameOf = (accepted?: Changes) => (accepted ? 'push the schema' : 'preview the schema');
  const action = useAction(nameOf, async (accepted?: Changes) => {
    const outcome = await (accepted
      ? pushSchema(request, draft, accepted)
      : previewSchema(request, draft));
    setState((previous) => withOutcome(previous, outcome, draft));
    if (outcome.kind === 'pushed') onPushed();
  });
  const edit = (sdl: string, fromVersion?: number): void =>
    setState(({ outcome, ...previous }) => ({
      ...previous,
      draft: { ...previous.draft, sdl, fromVersion },
      outcome: outcome?.kind === 'problems' || outcome?.kind === 'conflict' ? outcome : undefined,
    }));
  return {
    ...state,
    isDirty,
    edit,
    isRunning: action.isRunning,
    error: action.error,
    preview: () => void action.run(),
    push: (accepted: Changes) => void action.run(accepted),
    discard: () => setState({ saved, draft: saved }),
    /** Keeps the edits, and lets the next push replace the latest version. */
    rebase: () => setState({ saved, draft: { ...draft, version: saved.version } }),
  };
}

function restore(stored: string | null, saved: Schema): DraftState {
  const draft = stored === null ? saved : (JSON.parse(stored) as Schema);
  if (draft.sdl === saved.sdl) return { saved, draft: saved };
  const isOutdated = draft.version !== saved.version;
  return { saved, draft, outcome: isOutdated ? { kind: 'conflict', latest: saved } : undefined };
}

function withOutcome(state: DraftState, outcome: Outcome, sent: Schema): DraftState {
  if (outcome.kind === 'conflict') return { ...state, saved: outcome.latest, outcome };
  if (outcome.kind === 'pushed') {
    const saved = outcome.schema;
    return { saved, draft: { ...state.draft, version: saved.version }, outcome };
  }
  // A plan must not be offered for text that was edited while the request was in flight.
  return state.draft.sdl === sent.sdl ? { ...state, outcome } : state;
}
