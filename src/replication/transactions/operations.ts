import { intentOf, seenNothing, type Cell } from '../causality/cell.ts';
import { isSameAttempt, type Intent, type TransactionAttempt } from '../causality/intent.ts';
import { pastFor, type Draft, type Operation } from '../paxos/proposer.ts';
import type { TransactionVerdict } from './record.ts';
import type { TransactionRules } from './rules.ts';

/** The result of a transaction's operation on one key. `applied` is false if the key fails its check. */
export interface Evaluation {
  readonly applied: boolean;
}

export type PrepareResult =
  /** Another attempt holds the key, so nothing was evaluated. */
  | { readonly kind: 'locked'; readonly intent: Intent }
  | { readonly kind: 'evaluated'; readonly result: Evaluation };

export interface Lock {
  readonly intent: Omit<Intent, 'write'>;
  /** If set, the prepared version takes this write ID instead of its own. */
  readonly writeId?: string | undefined;
}

/** Evaluates `operation` and, if its check holds, stores what it would write as an intent. */
export function prepareIntent(
  operation: Pick<Operation<Evaluation>, 'decide'>,
  { intent, writeId }: Lock,
  rules: Pick<TransactionRules, 'lockChecked'>,
): Operation<PrepareResult> {
  return {
    decide(state) {
      const standing = intentOf(state);
      if (standing && !isSameAttempt(standing, intent))
        return { kind: 'answer', result: { kind: 'locked', intent: standing } };
      const decision = operation.decide(state);
      const result = { kind: 'evaluated', result: decision.result } as const;
      if (standing || !decision.result.applied) return { kind: 'answer', result };
      if (decision.kind !== 'write')
        return rules.lockChecked ? { kind: 'intent', result, intent } : { kind: 'answer', result };
      const write = preparedWrite(state, decision.draft, writeId);
      return {
        kind: 'intent',
        result,
        intent: { ...intent, write },
        decidedFor: decision.decidedFor,
      };
    },
  };
}

/** `past` is fixed now, so that the write cannot replace an ordinary version that arrives after its check. */
function preparedWrite(
  state: Cell,
  { version, seen = seenNothing, outcome }: Draft,
  writeId = version.writeId,
): NonNullable<Intent['write']> {
  return {
    version: { ...version, writeId },
    past: [...pastFor(state, seen)],
    ...(outcome && { outcome }),
  };
}

/** Applies or drops the attempt's intent. The result is false if the key no longer holds it. */
export function finishIntent(
  attempt: TransactionAttempt,
  verdict: TransactionVerdict,
): Operation<boolean> {
  return {
    decide(state) {
      const intent = intentOf(state);
      if (!intent || !isSameAttempt(intent, attempt)) return { kind: 'answer', result: false };
      if (verdict === 'aborted' || !intent.write)
        return { kind: 'intent', result: true, intent: undefined };
      const { version, past, outcome } = intent.write;
      const draft: Draft = {
        version: { transaction: intent.transaction, ...version },
        past: new Map(past),
        ...(outcome && { outcome }),
      };
      return { kind: 'write', result: true, draft };
    },
  };
}
