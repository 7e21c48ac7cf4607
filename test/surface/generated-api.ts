/** The API that a schema file generates, at each endpoint. */
import { parse, print, printSchema, visit, type DocumentNode } from 'graphql';
import { servedApi } from '../../src/api/graphql/models/endpoints/served-api.ts';
import { createModelSchema } from '../../src/api/graphql/models/model-schema.ts';
import { typedApi } from '../../src/api/graphql/models/typed-api.ts';
import { baseSchema, compile } from '../graphql/models/support.ts';

const printWithoutDescriptions = (document: DocumentNode): string =>
  print(visit(document, { StringValue: (_, key) => (key === 'description' ? null : undefined) }));

/** Returns what `/graphql` adds to schema.graphql. */
export function mainApi(sdl: string): string {
  const { compiled } = servedApi('main', baseSchema, compile(sdl));
  return printWithoutDescriptions(typedApi(compiled).document);
}

/** Returns the whole schema of `/app/graphql`. */
export function appApi(sdl: string): string {
  const { base, compiled } = servedApi('app', baseSchema, compile(sdl));
  return printWithoutDescriptions(parse(printSchema(createModelSchema(base, compiled))));
}
