/** Predicts the route of a signed-in user's typed mutations. `routeOf` and `authorizeWrite` decide it for each request. */
import type { Model } from '../../models/model.ts';
import {
  mergesUpserts,
  fixedFieldsOf,
  isBounded,
  isProtected,
} from '../../models/protected-fields.ts';
import { parseCondition, tiesIdToUser } from '../../rules/condition.ts';
import {
  mayAllowVisitor,
  recordReadsOf,
  wholeRecord,
  type Known,
  type KnownRecords,
  type RecordReads,
} from '../../rules/record-reads.ts';
import type { Operation } from '../../rules/rule.ts';
import type { KeyspaceSettings } from '../../metadata/keyspaces/keyspace.ts';
import { describeMinimum, levels } from '../../metadata/levels.ts';
import { policies } from '../../metadata/policies.ts';
import { fixableFields, hasUnfixedFields } from '../../metadata/keyspaces/fixed-fields.ts';
import { lookupsOf } from './interim-rules.ts';
import { rulesOfField } from '../../models/field-rules.ts';

const operations = ['CREATE', 'UPDATE', 'DELETE'] as const;

type WriteOperation = (typeof operations)[number];

export interface WritePlan {
  readonly model: string;
  readonly operation: WriteOperation;
  readonly level: 'ANY_LEVEL' | 'MIXED' | 'MAJORITY';
  readonly summary: string;
  readonly fix: string | null;
}

/** A keyspace that a model's rules cannot read in a region that is cut off. */
export interface CutOffLookup {
  readonly model: string;
  readonly keyspace: string;
  readonly summary: string;
  readonly fix: string;
}

export interface WritePlans {
  readonly writes: readonly WritePlan[];
  readonly upserts: readonly Omit<WritePlan, 'operation'>[];
  readonly cutOffLookups: readonly CutOffLookup[];
  /** The models whose stored records are being prepared. */
  readonly preparing: readonly string[];
}

interface Subject {
  readonly model: Model;
  readonly settings: KeyspaceSettings;
  readonly operation: WriteOperation;
}

/** A reason why writes need a majority. */
interface Limit {
  /** A clause that can follow "because". */
  readonly cause: string;
  readonly fix?: string | undefined;
  /** Set if other writes of the operation need none. It can name the rules that allow those. */
  readonly except?: { readonly rules?: readonly number[] };
}

/** A rule that covers an operation. `number` counts from 1. */
interface CoveringRule extends RecordReads {
  readonly number: number;
  readonly when: string | undefined;
}

/** `keyspaces` has the settings of the tenant's keyspaces, by name. A model that is not among them is left out. */
export function planWrites(
  models: readonly Model[],
  keyspaces: ReadonlyMap<string, KeyspaceSettings>,
): WritePlans {
  const stored = models.flatMap((model) => {
    const settings = keyspaces.get(model.name);
    return settings ? { model, settings } : [];
  });
  return {
    writes: stored.flatMap((one) =>
      operations.map((operation) => planWrite({ ...one, operation })),
    ),
    upserts: stored.map((one) => planUpsert({ ...one, operation: 'UPDATE' })),
    cutOffLookups: stored.flatMap(({ model, settings }) =>
      findCutOffLookups(model.name, settings, keyspaces),
    ),
    preparing: stored.flatMap(({ model, settings }) =>
      hasUnfixedFields(settings) ? model.name : [],
    ),
  };
}

function planWrite(subject: Subject): WritePlan {
  const { model, operation } = subject;
  const isForUsers = model.rules.some(({ allow }) => allow.includes(operation));
  const limits = [
    minimumLimit(subject),
    modelLimit(subject),
    moveLimit(subject),
    ...(isForUsers ? [ruleLimit(subject), visitorLimit(subject), ...fieldLimits(subject)] : []),
  ];
  return {
    operation,
    ...describe(subject, limits, isForUsers ? undefined : operation.toLowerCase()),
  };
}

/** An upsert has the limits of an update, and more. */
function planUpsert(subject: Subject): Omit<WritePlan, 'operation'> {
  const { model, settings } = subject;
  const isForUsers = model.rules.some(
    ({ allow }) => allow.includes('CREATE') || allow.includes('UPDATE'),
  );
  const own = policies[settings.conflicts].consensus
    ? [
        existenceLimit(subject),
        moveLimit(subject),
        ...(isForUsers ? [upsertRuleLimit(subject), ...upsertFieldLimits(subject)] : []),
      ]
    : [];
  return describe(subject, [minimumLimit(subject), ...own], isForUsers ? undefined : 'upsert');
}

function existenceLimit({ model: { shape }, settings }: Subject): Limit | undefined {
  if (!shape.derivedFrom) return { cause: 'the ID has no @generated(from:)' };
  if (!policies[settings.conflicts].merges) return siblingsLimit;
  if (mergesUpserts(shape)) return undefined;
  return {
    cause: shape.isParent
      ? 'a reference with onDelete leads to the model'
      : 'the model has a bounded counter or set',
  };
}

/** The rules must allow both a creation and an update, with only the fields of the ID known. */
function upsertRuleLimit({ model }: Subject): Limit | undefined {
  const { derivedFrom = [], fields } = model.shape;
  const rulesFor = (one: Operation) => coveringRules(model, one, derivedFrom, derivedFrom);
  const needed = [rulesFor('CREATE'), rulesFor('UPDATE')];
  const reading = needed
    .map((rules) => rules.filter((rule) => rule.fields.length > 0))
    .find(({ length }) => length > 0);
  const limit = reading
    ? {
        cause: describeReads(reading),
        fix: 'Let the rules for CREATE and UPDATE read only the fields in @generated(from:).',
      }
    : {
        cause: 'the rules allow only one of CREATE and UPDATE',
        fix: 'Allow CREATE and UPDATE under the same condition.',
      };
  if (!needed.every((rules) => rules.some(({ canAllow }) => canAllow))) return limit;
  const conditions = needed.map((rules) => rules.map(({ when }) => asUpserted(model, when)).join());
  if (reading ?? conditions[0] !== conditions[1]) return { ...limit, except: {} };
  const isReadable = rulesFor('READ').some((rule) => rule.fields.length === 0);
  if (isReadable || !fields.some(({ merge }) => merge)) return undefined;
  return { cause: 'it changes a counter or a set of a record that may be hidden', except: {} };
}

/** Gives one spelling to the usual conditions that mean the same for the upsert of a signed-in user. */
function asUpserted({ shape }: Model, when = 'true'): string {
  const text = when.replaceAll('newValue', 'value').replaceAll(/\s/g, '');
  const isAuthor = shape.fields.some(
    ({ name, setTo }) =>
      setTo === 'createdBy' &&
      [`value.${name}==auth.sub`, `auth.sub==value.${name}`].includes(text),
  );
  return isAuthor || text === 'has(auth.sub)' ? 'true' : text;
}

/** `closedVerb` names the write if no rule allows it. */
function describe(
  { model, settings }: Subject,
  candidates: readonly (Limit | undefined)[],
  closedVerb: string | undefined,
): Omit<WritePlan, 'operation'> {
  const { minimumWriteLevel: minimum } = settings;
  const limits = candidates.filter((limit) => limit !== undefined);
  const plan = (level: WritePlan['level'], summary: string, causes: readonly Limit[]) => ({
    model: model.name,
    level,
    summary: closedVerb ? `${summary} (for API keys; no rule lets users ${closedVerb})` : summary,
    fix:
      [...new Set(causes.flatMap(({ fix }) => (canApply(model, fix) ? fix : [])))].join(' ') ||
      null,
  });
  const total = limits.find(({ except }) => !except);
  if (total) return plan('MAJORITY', `needs a majority, because ${total.cause}`, [total]);
  const anyLevel = minimum === 'ONE' ? 'any level' : describeMinimum(minimum);
  if (limits.length === 0) return plan('ANY_LEVEL', anyLevel, []);
  const rules = limits.flatMap(({ except }) => except?.rules ?? []);
  const under = rules.length > 0 ? ` under ${nameRules(rules)}` : '';
  const causes = limits.map(({ cause }) => cause).join(', or where ');
  return plan('MIXED', `${anyLevel}${under}; needs a majority where ${causes}`, limits);
}

function minimumLimit({ model, settings }: Subject): Limit | undefined {
  const { minimumWriteLevel, replication } = settings;
  if (levels[minimumWriteLevel].strength < levels.QUORUM.strength) return undefined;
  const unique = model.indexes.find(({ isUnique }) => isUnique);
  if (unique)
    return {
      cause: `${nameFields(unique.fields)} must be unique`,
      fix: 'Keep unique values in a model of their own.',
    };
  if (replication === 'LEADER')
    return { cause: 'the model has replication: LEADER', fix: 'Remove "replication" from @model.' };
  return {
    cause: `minimumWriteLevel is ${minimumWriteLevel}`,
    fix: 'Lower "minimumWriteLevel" in @model.',
  };
}

const addGenerated = 'Add @generated to "id".';

/** No user could create a record with a `@generated` ID if the rules want it to be the user's own. */
function canApply({ rules }: Model, fix: string | undefined): fix is string {
  if (!fix?.startsWith(addGenerated)) return fix !== undefined;
  const creating = rules.filter(({ allow }) => allow.includes('CREATE'));
  return !creating.some(({ when }) => when !== undefined && tiesIdToUser(when));
}

function modelLimit({ model: { shape, rules }, settings, operation }: Subject): Limit | undefined {
  const { consensus, merges } = policies[settings.conflicts];
  if (operation === 'CREATE' && shape.derivedFrom)
    return { cause: 'it must check that the derived ID is free', fix: 'Use the upsert mutation.' };
  if (operation === 'CREATE' && !shape.isGenerated) {
    if (consensus && fixedFieldsOf(shape).length > 0)
      return {
        cause: 'the model has immutable fields and its ID is not @generated',
        fix: addGenerated,
      };
    const fix = consensus ? addGenerated : 'Create records without "id".';
    // If only API keys create records, the IDs that they choose are deliberate.
    const isForUsers = rules.some(({ allow }) => allow.includes('CREATE'));
    return { cause: 'the client chooses the ID', fix: isForUsers ? fix : undefined, except: {} };
  }
  if (operation !== 'UPDATE' || !consensus) return undefined;
  return merges ? boundLimit(shape) : siblingsLimit;
}

function boundLimit(shape: Model['shape']): Limit | undefined {
  const kinds = (['counter', 'set'] as const).flatMap((kind) => {
    const bounded = shape.fields.filter((field) => field.merge === kind && isBounded(field));
    const names = bounded.map(({ name }) => name);
    if (names.length === 0) return [];
    return { kind, text: `the bounded ${kind}${names.length > 1 ? 's' : ''} ${nameFields(names)}` };
  });
  if (kinds.length === 0) return undefined;
  return {
    cause: `it changes ${kinds.map(({ text }) => text).join(' or ')}`,
    fix: kinds.map(({ kind }) => withoutBounds[kind]).join(' '),
    except: {},
  };
}

const withoutBounds = {
  counter: 'A counter without "min" and "max" changes at any level.',
  set: 'A set without "minItems" and "maxItems" changes at any level.',
};

function moveLimit({ model: { shape }, operation }: Subject): Limit | undefined {
  const references = shape.fields.flatMap(({ name, isImmutable }) =>
    !isImmutable && shape.cascades?.some(({ field }) => field === name) ? name : [],
  );
  if (operation !== 'UPDATE' || references.length === 0) return undefined;
  return { cause: `it sets a reference with onDelete (${nameFields(references)})`, except: {} };
}

const siblingsLimit: Limit = {
  cause: 'the model has conflicts: SIBLINGS',
  fix: 'Use a model with conflicts: MERGE.',
};

function visitorLimit({ model: { shape, rules }, operation }: Subject): Limit | undefined {
  if (operation !== 'CREATE' || !shape.isGenerated) return undefined;
  if (shape.fields.some(({ setTo, isRequired }) => setTo === 'createdBy' && isRequired))
    return undefined;
  const known = { value: 'null', newValue: 'everything' } as const;
  const isOpen = rules.some(
    ({ allow, when = 'true' }) =>
      allow.includes('CREATE') && mayAllowVisitor(parseCondition(when), known),
  );
  if (!isOpen) return undefined;
  return {
    cause: 'the author is a visitor',
    fix: 'Sign users in, and add has(auth.sub) to the rules for CREATE.',
    except: {},
  };
}

function ruleLimit(subject: Subject): Limit | undefined {
  const { model, settings, operation } = subject;
  const { consensus, merges } = policies[settings.conflicts];
  if (!consensus) return undefined;
  const { fixedFields } = settings;
  if (fixedFields && merges)
    return operation === 'CREATE' ? undefined : fixedFieldsLimit(subject, fixedFields);
  const limit = unreadLimit(subject);
  if (!limit) return undefined;
  if (!merges) return { ...limit, ...siblingsLimit };
  if (!model.shape.isGenerated) {
    const rest = fixedFieldsLimit(subject, fixedFieldsOf(model.shape));
    const fix =
      operation === 'CREATE' || !rest ? addGenerated : `${addGenerated} ${rest.fix ?? ''}`;
    return { ...limit, cause: `${limit.cause}, and the ID is not @generated`, fix };
  }
  const rest =
    operation === 'CREATE' ? undefined : fixedFieldsLimit(subject, fixedFieldsOf(model.shape));
  return rest && !rest.except ? rest : { ...limit, ...preparationLimit };
}

function fieldLimits({
  model,
  settings: { fixedFields, conflicts },
  operation,
}: Subject): readonly Limit[] {
  const { merges } = policies[conflicts];
  if (operation === 'UPDATE')
    return limitsOfFieldRules(model, ['UPDATE', 'READ'], fixedFields ?? 'nothing');
  const isWhole = merges ? fixedFields !== undefined : !isProtected(model.shape);
  return operation === 'CREATE' && !isWhole ? limitsOfFieldRules(model, ['CREATE'], 'nothing') : [];
}

function upsertFieldLimits({ model }: Subject): readonly Limit[] {
  const limits = limitsOfFieldRules(
    model,
    ['CREATE', 'UPDATE', 'READ'],
    model.shape.derivedFrom ?? [],
  );
  const conditionsOf = (name: string, one: Operation): string =>
    rulesOfField(model.shape, name, one)
      .map(({ when }) => asUpserted(model, when))
      .join() || 'true';
  const uneven = model.shape.fields.flatMap(({ name }) =>
    conditionsOf(name, 'CREATE') === conditionsOf(name, 'UPDATE') ? [] : name,
  );
  if (uneven.length === 0) return limits;
  const cause = `the rules of ${nameFields(uneven)} allow only one of CREATE and UPDATE`;
  return [...limits, { cause, except: {} }];
}

/** A field's rule limits only the writes that name the field. Clearing a private one also requires READ. */
function limitsOfFieldRules(
  model: Model,
  needed: readonly Operation[],
  known: Known,
): readonly Limit[] {
  const byVerb = Map.groupBy(model.shape.fields, ({ name }) => {
    const reading = needed.find((one) =>
      coveringRules(
        { ...model, rules: rulesOfField(model.shape, name, one) },
        one,
        known,
        known,
      ).some(({ fields }) => fields.length > 0),
    );
    const isChecked = model.shape.references?.some(({ field }) => field === name);
    return reading && (reading === 'READ' && !isChecked ? 'clears' : 'writes');
  });
  byVerb.delete(undefined);
  return [...byVerb].map(([verb, fields]) => ({
    cause: `it ${verb} ${nameFields(fields.map(({ name }) => name))}, whose own rule reads the record`,
    fix: "Let a field's rule read only the ID, claims and fixed fields.",
    except: {},
  }));
}

const preparationLimit: Limit = {
  cause: 'the stored records are still being prepared',
  fix: undefined,
};

/** The store checks such a write on any version of the record, with only its fixed fields known. */
function fixedFieldsLimit(subject: Subject, fixedFields: readonly string[]): Limit | undefined {
  const { model, settings, operation } = subject;
  const rules = coveringRules(model, operation, fixedFields, fixedFields);
  const reading = rules.filter(({ fields }) => fields.length > 0);
  if (reading.length === 0) return undefined;
  const pending = fixableFields(settings) ?? [];
  const mutable = reading.flatMap(({ fields }) => fields).filter((name) => !pending.includes(name));
  const limit =
    mutable.length === 0
      ? preparationLimit
      : { cause: describeReads(reading), fix: fixFor(model, mutable) };
  if (!rules.some(({ canAllow }) => canAllow)) return limit;
  const clear = rules.filter((rule) => !reading.includes(rule));
  // Naming them would hide that part of another rule also needs no majority.
  const named = reading.some(({ canAllow }) => canAllow) ? [] : clear;
  return { ...limit, except: { rules: named.map(({ number }) => number) } };
}

function fixFor({ shape }: Model, names: readonly string[]): string {
  const candidates = shape.fields.flatMap(({ name, setTo, merge }) =>
    names.includes(name) && !setTo && !merge ? name : [],
  );
  if (shape.derivedFrom) return 'Let the rule read only the fields in @generated(from:).';
  if (candidates.length === 0)
    return 'Let the rule read only @immutable and @createdBy fields. Times that the gateway sets do not count.';
  return `Make ${nameFields(candidates)} @immutable if ${candidates.length > 1 ? 'they never change' : 'it never changes'}.`;
}

/**
 * Without fixed fields, a write avoids consensus only if the rules allow it unread. They must then allow it whether or
 * not the record exists, and allow a change's author to learn that.
 */
function unreadLimit({ model, settings, operation }: Subject): Limit | undefined {
  const others = { CREATE: ['UPDATE'], UPDATE: ['CREATE', 'READ'], DELETE: ['READ'] } as const;
  const isWhole =
    operation === 'CREATE' && !policies[settings.conflicts].merges && !isProtected(model.shape);
  const rulesFor = (one: Operation) =>
    coveringRules(model, one, 'nothing', isWhole ? 'everything' : 'nothing');
  const [own, needed] = [rulesFor(operation), others[operation].map(rulesFor)];
  const isClear = ({ fields, when }: CoveringRule): boolean =>
    fields.length === 0 &&
    needed.every((rules) =>
      rules.some((rule) => rule.fields.length === 0 && (rule.when ?? when) === when),
    );
  if (own.every(isClear)) return undefined;
  const reading = [own, ...needed]
    .map((rules) => rules.filter(({ fields }) => fields.length > 0))
    .find(({ length }) => length > 0);
  const cause = reading ? describeReads(reading) : 'access depends on whether the record exists';
  const isPossible = [own, ...needed].every((rules) => rules.some(({ canAllow }) => canAllow));
  return isPossible
    ? { cause, except: { rules: own.filter(isClear).map(({ number }) => number) } }
    : { cause };
}

function coveringRules(
  { rules }: Model,
  operation: Operation,
  value: Known,
  newValue: Known,
): readonly CoveringRule[] {
  const known: KnownRecords = {
    value: operation === 'CREATE' ? 'null' : value,
    newValue: operation === 'CREATE' || operation === 'UPDATE' ? newValue : 'null',
  };
  return rules.flatMap(({ allow, when }, index) => {
    if (!allow.includes(operation)) return [];
    const reads = recordReadsOf(parseCondition(when ?? 'true'), known);
    // A rule that can neither hold nor reads anything never allows this operation.
    return reads.canAllow || reads.fields.length > 0 ? { ...reads, number: index + 1, when } : [];
  });
}

/** Names at most two rules, so that a plan stays short. */
function describeReads(rules: readonly CoveringRule[]): string {
  const clauses = rules.slice(0, 2).map(({ number, fields }) => {
    const names = fields.filter((name) => name !== wholeRecord);
    return `rule ${number} reads ${names.length > 0 ? nameFields(names) : 'the whole record'}`;
  });
  return list(rules.length > 2 ? [...clauses, 'further rules read other fields'] : clauses);
}

function nameRules(numbers: readonly number[]): string {
  return `${numbers.length > 1 ? 'rules' : 'rule'} ${list(numbers.map(String))}`;
}

function nameFields(names: readonly string[]): string {
  return list(names.map((name) => `\`${name}\``));
}

function list(items: readonly string[]): string {
  return items.length < 3
    ? items.join(' and ')
    : `${items.slice(0, -1).join(', ')} and ${items.at(-1)}`;
}

/** A rule reads at LOCAL_QUORUM only if that is the default of a keyspace that has copies in the gateway's region. */
function findCutOffLookups(
  model: string,
  settings: KeyspaceSettings,
  keyspaces: ReadonlyMap<string, KeyspaceSettings>,
): readonly CutOffLookup[] {
  const regions = settings.regions?.map(({ region }) => region) ?? [];
  if (regions.length < 2) return [];
  return lookupsOf(settings).flatMap((keyspace) => {
    const other = keyspaces.get(keyspace);
    if (!other) return [];
    const missing = regions.filter((name) => !other.regions?.some(({ region }) => region === name));
    const problems = [
      other.defaultReadLevel !== 'LOCAL_QUORUM' && {
        cause: `its defaultReadLevel is ${other.defaultReadLevel}`,
        fix: `Set defaultReadLevel: LOCAL_QUORUM on ${keyspace}. A change to it then applies in another region only once it arrives there.`,
      },
      missing.length > 0 && {
        cause: `it has no copies in ${list(missing)}`,
        fix: `Add copies with "quorate keyspace update ${keyspace} --regions".`,
      },
    ].filter((problem) => problem !== false);
    if (problems.length === 0) return [];
    const summary = `looking up ${keyspace} waits for other regions, and fails in one that is cut off, because ${list(problems.map(({ cause }) => cause))}`;
    return { model, keyspace, summary, fix: problems.map(({ fix }) => fix).join(' ') };
  });
}
