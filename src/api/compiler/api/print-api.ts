import type { Model } from '../../../data/models/model.ts';
import { freeName, typeNameOf } from '../../../data/models/names.ts';
import type { Declarations, DeclaredModel } from '../declarations.ts';
import { printEmbedded, printEnum } from './declared-types.ts';
import { printRecordTypes } from './record-types.ts';
import { printResultTypes } from './result-types.ts';
import { mutationFields, queryFields, subscriptionFields } from './root-fields.ts';
import { type Member, printBlock, resolveNames } from './sdl.ts';
import { federationFields, printSharedTypes } from './shared-types.ts';
import { aliasDeprecation, withAliasModels } from '../../../data/models/aliases.ts';

export interface PrintedApi {
  readonly typeDefs: string;
  /** The generated and built-in types whose names the file declares, with the names that they have instead. */
  readonly yielded: Readonly<Record<string, string>>;
}

/** Prints the API of valid models, as SDL that extends the built-in types. Types that no model uses are left out. */
export function printApi(
  stored: readonly DeclaredModel[],
  { objects, enums }: Declarations,
): PrintedApi {
  const declared = stored.flatMap(({ model, declaration }) =>
    withAliasModels([model]).map((one) => ({ model: one, declaration })),
  );
  const models = declared.map(({ model }) => model);
  const roots = (fieldsOf: (model: Model) => readonly Member[]) =>
    models.flatMap((model) =>
      fieldsOf(model).map((field) => ({
        ...field,
        deprecation: aliasDeprecation(model) ?? field.deprecation,
      })),
    );
  const byName = new Map(models.map((model) => [model.name, model]));
  const used = new Set(
    models.flatMap(({ shape }) => [...Object.keys(shape.objects), ...Object.keys(shape.enums)]),
  );
  const isUsed = ({ name }: { readonly name: string }): boolean => used.has(name);
  const definitions = [
    ...declared.flatMap((one) => [
      ...printRecordTypes(one, byName),
      ...printResultTypes(one.model),
    ]),
    ...[...objects.values()].filter(isUsed).flatMap(printEmbedded),
    ...[...enums.values()].filter(isUsed).map(printEnum),
    ...printSharedTypes(models),
    printBlock('extend type Query', [...roots(queryFields), ...federationFields]),
    printBlock('extend type Mutation', roots(mutationFields)),
    printBlock('extend type Subscription', roots(subscriptionFields)),
  ];
  const taken = new Set([...used, ...models.map(typeNameOf)]);
  const yielded: Record<string, string> = {};
  const typeDefs = resolveNames(`${definitions.join('\n\n')}\n`, (name) =>
    taken.has(name) ? (yielded[name] = freeName(name, (one) => taken.has(one))) : name,
  );
  return { typeDefs, yielded };
}
