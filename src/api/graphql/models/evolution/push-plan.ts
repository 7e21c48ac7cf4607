import type { KeyspaceIndex } from '../../../../data/models/model-keyspace.ts';
import type { Cascade, ModelSettings, RecordShape } from '../../../../data/models/model.ts';
import type { Rule } from '../../../../data/rules/rule.ts';

/** The settings that differ, with their new values. Null clears `defaultTtlSeconds`. */
export type SettingChanges = Readonly<Record<string, ModelSettings[string] | null>>;

export type PushAction =
  /** Creates the keyspace with its settings, shape and rules. Its indexes are separate steps. */
  | { readonly kind: 'CREATE_KEYSPACE' }
  | { readonly kind: 'DROP_INDEX'; readonly index: string }
  | { readonly kind: 'UPDATE_SETTINGS'; readonly changes: SettingChanges }
  | { readonly kind: 'UPDATE_SHAPE'; readonly shape: RecordShape }
  /** Part of the shape. `action` is undefined if the field no longer has one. */
  | {
      readonly kind: 'UPDATE_ON_DELETE';
      readonly field: string;
      readonly parent: string;
      readonly action: Cascade['action'] | undefined;
    }
  | { readonly kind: 'UPDATE_RULES'; readonly rules: readonly Rule[] }
  | { readonly kind: 'CREATE_INDEX'; readonly index: KeyspaceIndex }
  /** Turns a removed model's keyspace into an ordinary one, with all its data. */
  | { readonly kind: 'RELEASE_KEYSPACE'; readonly isPartitioned?: true };

export type PushStep = PushAction & {
  readonly model: string;
  readonly description: string;
  /** A sentence for each changed field or rule. A plan shows these instead of the description, if there are any. */
  readonly details?: readonly string[];
};

export interface ImpossibleChange {
  readonly model: string;
  readonly message: string;
  readonly hint: string;
}

/** A field that records must store, because its default cannot stand in for it. */
export interface StoredPath {
  /** The model, or an embedded type wherever it occurs in the record. */
  readonly type: string;
  readonly field: string;
  readonly reason: string;
  readonly hint: string;
}

/** Every stored record of the model must fit its new shape and have all of `storedPaths`. */
export interface DataCheck {
  readonly model: string;
  /** The changes that make the check necessary. */
  readonly reasons: readonly string[];
  readonly storedPaths: readonly StoredPath[];
  /** The new shape. */
  readonly shape: RecordShape;
}

export interface PushPlan {
  /** In the order in which they can be applied. */
  readonly steps: readonly PushStep[];
  /** Changes to the generated API that can break existing clients. */
  readonly breakingChanges: readonly string[];
  readonly impossibleChanges: readonly ImpossibleChange[];
  readonly dataChecks: readonly DataCheck[];
}
