import { plural } from '../../../base/runtime/plural.ts';
import type { Keyspace } from '../../metadata/keyspaces/keyspace.ts';
import { hasUnfixedFields, needsPreparation } from '../../metadata/keyspaces/fixed-fields.ts';
import type {
  HealthAdvice,
  HotModel,
  PushCondition,
  StuckJob,
  TriggerBacklog,
} from '../../metadata/cluster/cluster-health.ts';
import { indexedFields } from '../records/rounded-numbers.ts';

/** Further entries of one kind are only counted. */
const maxEntries = 5;

/** Returns undefined unless a push has been interrupted. */
export function pushHeadline(pushes: readonly PushCondition[]): string | undefined {
  const { length } = pushes.filter(({ isInterrupted }) => isInterrupted);
  if (length === 0) return undefined;
  return length === 1
    ? 'A schema push was interrupted'
    : `${length} schema pushes were interrupted`;
}

/** Returns undefined unless a job is stuck. */
export function jobHeadline({ length }: readonly StuckJob[]): string | undefined {
  if (length === 0) return undefined;
  return length === 1 ? 'A background job is stuck' : `${length} background jobs are stuck`;
}

export function jobAdvice(jobs: readonly StuckJob[]): readonly HealthAdvice[] {
  const texts = jobs.map(
    ({ tenant, description, obstacle }) =>
      `The job "${description}" of ${labelOf(tenant)} is stuck, and is being retried. ${obstacle}`,
  );
  return limited(texts, 'stuck job', 'stuck jobs');
}

/** A failing handler is the application's fault, so it does not degrade the cluster's health. */
export function triggerAdvice(backlogs: readonly TriggerBacklog[] = []): readonly HealthAdvice[] {
  const texts = backlogs.map(({ tenant, trigger, waiting, isExact, obstacle }) =>
    `The trigger of ${trigger} in ${labelOf(tenant)} has a backlog of ${isExact ? '' : 'up to '}${plural(waiting, 'record')}. ${obstacle ?? ''}`.trimEnd(),
  );
  return limited(texts, 'backlog of a trigger', 'backlogs of triggers');
}

export function hotModelAdvice(models: readonly HotModel[]): readonly HealthAdvice[] {
  const texts = models.map(
    ({ tenant, name, perSecond }) =>
      `The last range of model ${name} of ${labelOf(tenant)} stays hot, with about ${Math.round(perSecond)} requests per second. IDs that sort by time send every new record there, so splitting does not help. Push the schema with @model(partitioner: CONSISTENT_HASH), or move the records to a new model with @model(partitionBy: "FIELD").`,
  );
  return limited(texts, 'hot model', 'hot models');
}

/** Lists the tenants whose keyspaces do not match their published schemas. */
export function schemaAdvice(
  pushes: readonly PushCondition[],
  keyspaces: readonly Keyspace[],
): readonly HealthAdvice[] {
  const rank = ({ isInterrupted, obstacle }: PushCondition): number =>
    obstacle === undefined ? Number(isInterrupted) : 2;
  const failedIndexes = keyspaces.flatMap(({ tenant, name, indexes = [], modelIndexes = [] }) =>
    indexes
      .filter((index) => index.failure && modelIndexes.includes(index.name))
      .map(
        (index) =>
          `${index.unique ? 'Unique index' : 'Index'} ${name}.${index.name} of ${labelOf(tenant)} ${index.unique ? 'is not enforced' : 'cannot be queried'}, because its build failed. Fix the records that "quorate index list ${name}" shows, and push the schema again.`,
      ),
  );
  const unpublished = pushes.filter(({ isPublished }) => !isPublished);
  const unprepared = keyspaces
    .filter((keyspace) => needsPreparation(keyspace) && !keyspace.isBeingRestored)
    .map((keyspace) =>
      describePreparation(
        keyspace,
        pushes.find(({ tenant }) => tenant === keyspace.tenant),
      ),
    );
  return [
    ...limited(
      unpublished.toSorted((a, b) => rank(b) - rank(a)).map(describePush),
      'unfinished push',
    ),
    ...limited(failedIndexes, 'failed index'),
    ...limited(unprepared, 'unprepared model', 'unprepared models'),
    ...upgradeAdvice(keyspaces),
  ];
}

function upgradeAdvice(keyspaces: readonly Keyspace[]): readonly HealthAdvice[] {
  const texts = keyspaces.flatMap(({ tenant, name, model, indexes = [], modelIndexes = [] }) => {
    const older = indexes.filter(
      (index) => modelIndexes.includes(index.name) && (index.isConverting ?? !index.decodings),
    );
    if (indexedFields(model, older, ['Float']).length === 0) return [];
    const step = older.some(({ isConverting }) => isConverting)
      ? 'That is in progress, and needs every replica.'
      : 'Once you no longer need a rollback, run "quorate migrate --finalize" with --config or --data-dir.';
    return `Queries of model ${name} of ${labelOf(tenant)} can miss a number with more digits than a double, until its indexes are converted. ${step}`;
  });
  return limited(texts, 'unconverted model', 'unconverted models');
}

function describePreparation(keyspace: Keyspace, push: PushCondition | undefined): string {
  const model = `model ${keyspace.name} of ${labelOf(keyspace.tenant)}`;
  const effect = hasUnfixedFields(keyspace)
    ? `Users' writes to ${model} may need a majority`
    : `The cascades ${keyspace.model?.cascades ? 'to' : 'from'} ${model} need every replica`;
  const subject = `${effect} until its stored records are prepared.`;
  if (!push) return `${subject} Push the schema again to start that.`;
  return push.isPublished && push.obstacle !== undefined
    ? `${subject} That needs every replica, and resumes automatically. ${push.obstacle}`
    : `${subject} That is in progress.`;
}

function describePush({ tenant, version, isInterrupted, obstacle }: PushCondition): string {
  const subject = `The push of schema version ${version} of ${labelOf(tenant)}`;
  if (obstacle !== undefined)
    return `${subject} is partly applied, and can be neither finished nor undone. ${obstacle} It continues once that changes; otherwise, push another schema.`;
  return isInterrupted
    ? `${subject} was interrupted, and may be partly applied. A gateway resumes it automatically, as soon as a majority of the replicas responds.`
    : `${subject} is in progress.`;
}

/** Leaves out the generation of a stored name. */
function labelOf(tenant: string): string {
  return `tenant "${tenant.replace(/@.*/, '')}"`;
}

function limited(
  texts: readonly string[],
  noun: string,
  nouns = `${noun}es`,
): readonly HealthAdvice[] {
  const others = texts.length - maxEntries;
  const rest = others > 0 ? [`Not listed: ${plural(others, noun, nouns)}.`] : [];
  return [...texts.slice(0, maxEntries), ...rest].map((text) => ({ text }));
}
