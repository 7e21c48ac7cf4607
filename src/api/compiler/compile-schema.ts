import type { GraphQLSchema } from 'graphql';
import { isEmptySchema, noModels } from '../../data/models/empty-schema.ts';
import type {
  CompiledSchema,
  Model,
  ModelNames,
  SchemaProblem,
  StoredNames,
} from '../../data/models/model.ts';
import { modelNames } from '../../data/models/names.ts';
import { removedNamesAfter } from './removed-names.ts';
import { finish, type Steps } from '../../base/runtime/time-slices.ts';
import { printApi } from './api/print-api.ts';
import { withCascades } from './cascades.ts';
import { compilePatterns, warnOfPatterns } from './checks.ts';
import { checkCollisions } from './collisions.ts';
import type { Declarations, DeclaredModel, ObjectDeclaration } from './declarations.ts';
import { readDefaults } from './defaults.ts';
import { stringArgument } from './directives.ts';
import { readIndexes } from './indexes.ts';
import { schemaLimits } from './limits.ts';
import { checkText, modelExample, parseSource, withoutBom } from './parse-source.ts';
import { Problems, TooManyProblems } from './problems.ts';
import { checkImmutableValues } from './protection.ts';
import { withQueriedDefaults } from './queried-defaults.ts';
import { isInheritedName, readDeclarations } from './read-declarations.ts';
import { readRelations } from './relations.ts';
import { warnOfRules } from './rule-warnings.ts';
import { readFieldRules, readRules } from './rules.ts';
import { readSettings } from './settings.ts';
import { checkNesting, shapeOf } from './shapes.ts';
import { checkCompiledSize, checkSize } from './size.ts';
import { readStoredFields } from './stored-fields.ts';
import { reportTakenNames, withTakenNames } from './taken-names.ts';
import { checkRestoredFields, readNaming, withNamesOf } from './stored-names.ts';
import { withStoredNames } from './renames.ts';
import { removedFieldsAfter, withFieldHistory } from './field-history.ts';

export type CompileResult =
  | { readonly compiled: CompiledSchema; readonly warnings: readonly SchemaProblem[] }
  | { readonly problems: SchemaProblem[] };

interface CompileOptions {
  readonly allowsEmpty?: boolean;
  readonly previous?: CompiledSchema | undefined;
  /** The models of an earlier version of this file. Each name gets the data that it had there. */
  readonly restored?: readonly Model[] | undefined;
}

/**
 * Compiles a tenant's schema file, or returns its problems in the order of the file. `baseSchema` is the API that the
 * result extends, including the operator's extensions. `previous` is the tenant's schema, whose stored names it keeps.
 */
export function compileSchema(...args: Parameters<typeof compileInSteps>): CompileResult {
  return finish(compileInSteps(...args));
}

export function* compileInSteps(
  sdl: string,
  baseSchema: GraphQLSchema,
  { allowsEmpty = false, previous, restored }: CompileOptions = {},
): Steps<CompileResult> {
  const source = withoutBom(sdl);
  const problems = new Problems(source);
  if (!checkText(source, problems, { allowsEmpty })) return { problems: problems.list() };
  if (isEmptySchema(source))
    return { compiled: keepNames(noModels, previous?.storedNames, previous), warnings: [] };
  try {
    const document = parseSource(source, problems);
    if (document && checkSize(document, problems)) {
      yield;
      const declarations = readDeclarations(document, problems);
      yield* compilePatterns(declarations);
      const declared = readModels(declarations, baseSchema, problems);
      yield;
      checkForgottenModels(declared, declarations, problems);
      const earlier = restored ? withNamesOf(restored, previous) : previous;
      const naming = readNaming(declarations, earlier, problems);
      const deps = { baseSchema, declarations, naming, previous, problems };
      const stored = problems.count === 0 ? withStoredNames(declared, deps) : [];
      if (problems.count === 0) {
        const models = withQueriedDefaults(
          stored.map((one) => withFieldHistory(one, deps)),
          previous,
        );
        yield;
        const api = printApi(stored, declarations);
        yield;
        const compiled = keepNames(withTakenNames(models, api), naming.storedNames, previous);
        checkRestoredFields(models, { previous: earlier, declarations, problems });
        const warnings = new Problems(source);
        reportTakenNames(compiled, { baseSchema, declarations, previous, problems, warnings });
        if (problems.list().length === 0 && checkCompiledSize(compiled, problems)) {
          warnOfRules(declared, declarations, warnings, problems);
          warnOfPatterns(declarations, warnings);
          return resultOf(compiled, problems, warnings);
        }
      }
    }
  } catch (error) {
    if (!(error instanceof TooManyProblems)) throw error;
  }
  return { problems: problems.list() };
}

function resultOf(compiled: CompiledSchema, problems: Problems, warnings: Problems): CompileResult {
  if (problems.count > 0) return { problems: problems.list() };
  return { compiled, warnings: warnings.list() };
}

function keepNames(
  compiled: CompiledSchema,
  storedNames: StoredNames | undefined,
  previous: CompiledSchema | undefined,
): CompiledSchema {
  const removedNames = previous ? removedNamesAfter(previous, compiled.models) : [];
  return {
    ...compiled,
    ...(storedNames && { storedNames }),
    ...(removedNames.length > 0 && { removedNames }),
    ...removedFieldsAfter(previous, compiled.models),
  };
}

function readModels(
  declarations: Declarations,
  baseSchema: GraphQLSchema,
  problems: Problems,
): readonly DeclaredModel[] {
  const objects = [...declarations.objects.values()];
  for (const object of objects) readStoredFields(object, declarations, problems);
  for (const object of objects) readDefaults(object, { declarations, problems });
  checkNesting(declarations, problems);
  const models = new Map([...declarations.objects].filter(([, object]) => object.model));
  for (const model of models.values()) checkImmutableValues(model, declarations, problems);
  const indexes = new Map([...models].map(([name, model]) => [name, readIndexes(model, problems)]));
  const declared = [...models].map(([name, declaration]) => {
    const own = indexes.get(name) ?? [];
    const settings = readSettings(declaration, own, problems);
    const isLww = settings['conflicts'] === 'LAST_WRITE_WINS';
    const model = {
      name,
      names: readNames(declaration, problems),
      shape: {
        ...shapeOf(declaration, declarations, problems),
        ...readFieldRules({ model: declaration, declarations, problems }),
      },
      settings,
      indexes: own.map((index) => ({
        name: index.name,
        fields: index.fields,
        isUnique: index.isUnique,
      })),
      relations: readRelations(declaration, { models, indexes, problems }),
      rules: readRules({ model: declaration, declarations, isLww, problems }),
    };
    return { model, declaration };
  });
  checkCollisions(declared, { baseSchema, declarations, indexes, problems });
  return withCascades(declared, problems);
}

function readNames({ name, model }: ObjectDeclaration, problems: Problems): ModelNames {
  const plural = stringArgument(model, 'plural');
  if (!plural) return modelNames(name);
  const { value, node } = plural;
  const names = modelNames(name, value);
  const isValid = /^[A-Za-z]\w*$/.test(value) && value.length <= schemaLimits.nameLength;
  if (isValid && !isInheritedName(names.many)) return names;
  const hint = `Use a letter followed by letters, digits or "_", up to ${schemaLimits.nameLength} in all, such as "people".`;
  problems.add(node, `Invalid plural ${JSON.stringify(value)}.`, hint);
  return modelNames(name);
}

/** An unused type with an id almost certainly lacks `@model`. Other unused types are left out of the API. */
function checkForgottenModels(
  models: readonly DeclaredModel[],
  { objects }: Declarations,
  problems: Problems,
): void {
  // Another problem could be the reason that a type is unused.
  if (problems.count > 0) return;
  const used = new Set(models.flatMap(({ model }) => Object.keys(model.shape.objects)));
  for (const { name, node, model, fields } of objects.values()) {
    if (model || used.has(name) || !fields.has('id')) continue;
    const message = `${name} has an id, but it is not a model and no model contains it.`;
    problems.add(node.name, message, `Write "type ${name} @model", or remove the type.`);
  }
  if (models.length === 0 && problems.count === 0)
    problems.add(0, 'The schema has no models.', `Declare one, such as: ${modelExample}`);
}
