/** Parses the file of `quorate dev --seed`: one JSON object with a list of records for each model. */
import { memberTexts, rootSource } from '../../../../base/json/source.ts';
import type { RecordShape } from '../../../../data/models/model.ts';
import { checkInputFile } from '../../file-paths.ts';
import { list, object, ShapeError, type Shape } from '../../transactions/json-shape.ts';
import { findSyntaxProblem, locate } from '../../transactions/json-syntax.ts';
import { readText } from '../../yaml-file.ts';
import { oneLine } from '../json/one-line.ts';
import { generatesIds } from '../typed/row-ids.ts';

export interface SeedRecord {
  /** The JSON text of the `id` member, or empty if the ID is generated. */
  readonly id: string;
  /** The whole record, on one line. */
  readonly json: string;
  /** The position in the file's text. */
  readonly offset: number;
}

function readRecord(source: Parameters<Shape>[0], needsId: boolean): SeedRecord {
  const { text, start, end } = source;
  const json = oneLine(text.slice(start, end));
  const id = memberTexts(json).get('id') ?? '';
  const isGenerated = !needsId && id === '' && json.startsWith('{');
  if (!isGenerated && !/^["\d]/.test(id))
    throw new ShapeError(source, 'must be an object with an "id", such as {"id": "ada"}.');
  return { id, json, offset: start };
}

export class SeedFile {
  readonly #path: string;
  readonly #text: string;

  /** Reads the file, and throws unless it is valid JSON. */
  constructor(path: string) {
    checkInputFile(path, `the seed file ${path}`);
    this.#path = path;
    this.#text = readText(path).replace(/\r\n?/g, '\n');
    const problem = findSyntaxProblem(this.#text, 'A seed file holds one object.');
    if (problem) throw new Error(this.describe(problem));
  }

  /** Returns the records under the name of each model. Throws if the file has any other member. */
  recordsOf(
    models: ReadonlyMap<string, RecordShape>,
  ): Partial<Record<string, readonly SeedRecord[]>> {
    const lists = [...models].map(
      ([name, shape]) =>
        [name, list((source) => readRecord(source, !generatesIds(shape)))] as const,
    );
    const parse = object({}, Object.fromEntries(lists));
    try {
      const source = { ...rootSource(this.#text).span, text: this.#text, path: '' };
      return parse(source) as Record<string, SeedRecord[]>;
    } catch (error) {
      throw error instanceof ShapeError ? new Error(this.describe(error)) : error;
    }
  }

  /** Returns a message that starts with the file's name, line and column. */
  describe({ offset, message }: { readonly offset: number; readonly message: string }): string {
    return `${this.#path}:${locate(this.#text, offset)}: ${message}`;
  }
}
