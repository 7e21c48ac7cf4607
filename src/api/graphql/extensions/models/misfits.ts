/** Compares the extensions with a schema file, for `quorate check`, a push and a gateway's start. */
import { Kind, type DocumentNode, type GraphQLSchema } from 'graphql';
import type { CompiledSchema } from '../../../../data/models/model.ts';
import { typeNameOf } from '../../../../data/models/names.ts';
import { targetsOf } from '../../../../data/schemas/triggers/targets.ts';
import { closest } from '../../../compiler/problems.ts';
import { servedApi } from '../../models/endpoints/served-api.ts';
import { typedApi } from '../../models/typed-api.ts';
import { fitModelPart } from './fit.ts';
import { modelPartOf } from './model-part.ts';

export interface UnfitExtension {
  /** Such as "field Issue.url" or "trigger Comment". */
  readonly name: string;
  /** The type that has the field or the trigger. */
  readonly owner: string;
  /** Completes a sentence whose subject is the field or the trigger. */
  readonly reason: string;
  readonly isMissing: boolean;
}

export function describeUnfit({ name, reason }: UnfitExtension): string {
  return `The server's ${name} ${reason}.`;
}

/** Returns the fields and triggers of the gateway's schema that a tenant with this schema does not get. */
export function findUnfit(base: GraphQLSchema, stored: CompiledSchema): readonly UnfitExtension[] {
  const part = modelPartOf(base);
  if (!part) return [];
  const triggers = part.triggers.flatMap((name) => {
    const similar = closest(name, stored.models.map(typeNameOf));
    const hint = similar === undefined ? '' : `. The closest name is ${similar}`;
    const reason = `needs the model ${name}, which the schema lacks${hint}`;
    const isServed = targetsOf(stored, [name]).size > 0;
    return isServed ? [] : { name: `trigger ${name}`, owner: name, reason, isMissing: true };
  });
  if (part.fields.length === 0) return triggers;
  const { compiled } = servedApi('main', base, stored);
  const document = compiled.models.length > 0 ? typedApi(compiled, base).document : noDefinitions;
  const { misfits } = fitModelPart(part, { base, compiled, document });
  return [
    ...misfits.map(({ field, ...rest }) => ({ name: `field ${field}`, ...rest })),
    ...triggers,
  ];
}

const noDefinitions: DocumentNode = { kind: Kind.DOCUMENT, definitions: [] };

/** Returns those that a push would take away from its tenant, or newly conflict with. */
export function findBroken(
  base: GraphQLSchema,
  before: CompiledSchema,
  after: CompiledSchema,
): readonly UnfitExtension[] {
  const unfit = findUnfit(base, after);
  const earlier = new Map(
    unfit.length > 0 ? findUnfit(base, before).map((one) => [one.name, one]) : [],
  );
  return unfit.filter(({ name, isMissing }) => {
    const known = earlier.get(name);
    return !known || (known.isMissing && !isMissing);
  });
}
