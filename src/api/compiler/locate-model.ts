import { Kind, parse } from 'graphql';
import { withoutBom } from './parse-source.ts';

/** Returns where a model's name is in a schema that compiles, or the start of the file if it has no such model. */
export function locateModel(sdl: string, model: string): { line: number; column: number } {
  for (const node of parse(withoutBom(sdl)).definitions) {
    if (node.kind !== Kind.OBJECT_TYPE_DEFINITION || node.name.value !== model) continue;
    const token = node.name.loc?.startToken;
    if (token) return { line: token.line, column: token.column };
  }
  return { line: 1, column: 1 };
}
