/** Compiles `@belongsTo(onDelete:)`. See docs/internals/cascades.md for the reasons behind each refusal. */
import { withArticle } from '../../base/runtime/plural.ts';
import type { Cascade, Field, Model, RecordShape } from '../../data/models/model.ts';
import { parseCondition, tiesIdToUser } from '../../data/rules/condition.ts';
import { recordReadsOf } from '../../data/rules/record-reads.ts';
import type { Operation } from '../../data/rules/rule.ts';
import type { DeclaredModel } from './declarations.ts';
import { findDirective } from './directives.ts';
import type { Problems } from './problems.ts';
import { readReferences } from './relations.ts';
import { hasFreshIds } from '../../data/models/protected-fields.ts';

interface Reference {
  readonly child: Model;
  readonly parent: Model;
  readonly field: Field;
  readonly action: Cascade['action'];
}

interface Refusal {
  readonly reason: string;
  readonly hint: string;
}

/** Adds `cascades` and `references` to the shapes, and marks the models that cascades refer to. */
export function withCascades(
  declared: readonly DeclaredModel[],
  problems: Problems,
): readonly DeclaredModel[] {
  const models = new Map(declared.map(({ model }) => [model.name, model]));
  const all = declared.map((one) => readCascades(one, models, problems));
  const parents = new Set(all.flat().map(({ parent }) => parent));
  return declared.map((one, position) => {
    const cascades = all[position] ?? [];
    const references = readReferences(one, problems);
    const shape: RecordShape = {
      ...one.model.shape,
      ...(cascades.length > 0 && { cascades }),
      ...(references.length > 0 && { references }),
      ...(parents.has(one.model.name) && { isParent: true }),
    };
    return { ...one, model: { ...one.model, shape } };
  });
}

function readCascades(
  { model: child, declaration }: DeclaredModel,
  models: ReadonlyMap<string, Model>,
  problems: Problems,
): readonly Cascade[] {
  const cascades: Cascade[] = [];
  for (const relation of child.relations) {
    const directives = declaration.fields.get(relation.name)?.directives ?? [];
    const argument = findDirective(directives, 'belongsTo')?.args.get('onDelete');
    if (!argument || relation.kind !== 'belongsTo') continue;
    const parent = models.get(relation.model);
    const field = child.shape.fields.find(({ name }) => name === relation.field);
    if (!parent || !field) continue;
    const action = argument.value as Cascade['action'];
    const refuse = ({ reason, hint }: Refusal): void => {
      const message = `${child.name}.${relation.name} cannot have onDelete: ${action}, because ${reason}.`;
      problems.add(argument.node, message, hint);
    };
    const reference = { child, parent, field, action };
    const refusal =
      checkField(reference) ??
      checkSettings(reference) ??
      checkIds(reference) ??
      checkAbsence(reference);
    const index = findIndex(reference);
    if (refusal) refuse(refusal);
    else if (cascades.some((other) => other.field === field.name))
      refuse({ reason: `another relation on "${field.name}" has one`, hint: 'Keep only one.' });
    else if (index === undefined) refuse(missingIndex(reference));
    else cascades.push({ field: field.name, parent: parent.name, action, index });
  }
  return cascades;
}

function checkField({ child, field, action }: Reference): Refusal | undefined {
  const { name, type, isRequired, isImmutable } = field;
  if (type.kind === 'list')
    return {
      reason: `"${name}" is a list`,
      hint: `Store each pair of IDs in a separate model, and give both of its relations onDelete: CASCADE.`,
    };
  if (action === 'CASCADE') return undefined;
  if (isRequired)
    return {
      reason: `"${name}" is required`,
      hint: `Write "${name}: ID", or use CASCADE to delete the ${child.name}.`,
    };
  if (!isImmutable) return undefined;
  return { reason: `"${name}" cannot change`, hint: 'Let the field change, or use CASCADE.' };
}

function checkSettings({ child, parent }: Reference): Refusal | undefined {
  for (const { name, settings } of [child, parent]) {
    if (settings['conflicts'] === 'LAST_WRITE_WINS')
      return {
        reason: `${name} has conflicts: LAST_WRITE_WINS, where a deletion and a concurrent write silently undo each other`,
        hint: `Use conflicts: MERGE or SIBLINGS for ${name}.`,
      };
    if (settings['minimumReadLevel'] === 'LINEARIZABLE')
      return {
        reason: `${name} has minimumReadLevel: LINEARIZABLE, and a cascade reads at QUORUM or ALL`,
        hint: `Lower the minimumReadLevel of ${name}.`,
      };
  }
  return undefined;
}

/** A user who can choose a parent's ID could create one that is only absent, and delete it with others' records. */
function checkIds({ child, parent, action }: Reference): Refusal | undefined {
  const conditionsFor = (operation: Operation) =>
    parent.rules.flatMap(({ allow, when }) => (allow.includes(operation) ? (when ?? 'true') : []));
  const { derivedFrom, fields } = parent.shape;
  if (derivedFrom && fields.some(({ setTo }) => setTo === 'createdBy')) return undefined;
  if (hasFreshIds(parent.shape) || conditionsFor('CREATE').every(tiesIdToUser)) return undefined;
  if (conditionsFor('DELETE').every((when) => tiesIdToUser(when) || holdsForAllRecords(when)))
    return undefined;
  const operation = action === 'CASCADE' ? 'DELETE' : 'UPDATE';
  const isGuarded = action !== 'CASCADE' && child.shape.fieldRules !== undefined;
  if (
    !isGuarded &&
    child.rules.some(({ allow, when }) => allow.includes(operation) && when === undefined)
  )
    return undefined;
  return {
    reason: `a user could create ${withArticle(parent.name)} with the ID that someone else's ${child.name} refers to, and then delete it`,
    hint: derivedFrom
      ? `Derive the ID of ${parent.name} from a @createdBy field too, or remove "from".`
      : `Write "id: ID! @generated" in ${parent.name}, or add id == auth.sub to its rules for CREATE.`,
  };
}

/** At a gateway below level 12, a second deletion of an absent key looks like the deletion of a record. */
function checkAbsence({ parent }: Reference): Refusal | undefined {
  const absent = { value: 'null', newValue: 'null' } as const;
  const allowsAbsent = parent.rules.some(
    ({ allow, when = '' }) =>
      allow.includes('DELETE') &&
      /\bvalue\s*[=!]=|[=!]=\s*value\b(?![.[])/.test(when) &&
      recordReadsOf(parseCondition(when), absent).canAllow,
  );
  if (!allowsAbsent) return undefined;
  return {
    reason: `a rule of ${parent.name} lets users delete a record that does not exist`,
    hint: 'Remove the comparison of "value" with null from the rules for DELETE.',
  };
}

/** Returns true for a condition that reads only the user's claims. Such a user may delete any parent anyway. */
function holdsForAllRecords(when: string): boolean {
  return !/[a-z]/i.test(when.replace(/'\w*'|"\w*"|\bauth(\.\w+)*|\b(has|in|true|false)\b/g, ''));
}

/** An index with a list field has no entry for a record whose list is empty. */
function findIndex({ child, field }: Reference): string | undefined {
  const lists = child.shape.fields.flatMap(({ name, type }) => (type.kind === 'list' ? name : []));
  return child.indexes
    .filter(({ fields }) => fields[0] === field.name && !fields.some((one) => lists.includes(one)))
    .sort((a, b) => a.fields.length - b.fields.length)[0]?.name;
}

function missingIndex({ child, parent, field }: Reference): Refusal {
  return {
    reason: `${child.name} has no index that starts with "${field.name}" and has no list field`,
    hint: `Add @index(name: "by${parent.name}", fields: ["${field.name}"]) to ${child.name}.`,
  };
}
