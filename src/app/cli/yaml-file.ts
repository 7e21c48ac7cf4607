import { readFileSync } from 'node:fs';
import { buffer } from 'node:stream/consumers';
import type { z } from 'zod';
import { ConfigError } from '../../base/config/config.ts';
import { decodeText } from '../../base/config/text-file.ts';
import { type Problem, formatProblem, validate } from '../../base/config/validate.ts';
import { type Locator, type Position, createLocator } from '../../base/config/yaml-position.ts';
import { type AlternativeValues, parseYaml } from '../../base/config/yaml.ts';
import { type CliContext, standardStreams } from './context.ts';

export interface FileProblem extends Problem {
  /** The position within the string at `path`. */
  readonly within?: Position | undefined;
}

/** A parsed YAML or JSON file that reports problems with their line and column. */
export class YamlFile {
  readonly name: string;
  readonly value: unknown;
  readonly #text: string;
  readonly #alternatives: AlternativeValues = new Map();
  #locator: Locator | undefined;

  /** Throws `ConfigError` for a syntax error. */
  constructor(name: string, text: string) {
    const { value, problems } = parseYaml(text, this.#alternatives);
    if (problems.length > 0) throw new ConfigError(problems.map((line) => `${name}:${line}`));
    this.name = name;
    this.value = value;
    this.#text = text;
  }

  /** Validates the file's value, or a modified copy of it. Throws `ConfigError`. */
  parse<Schema extends z.ZodType>(schema: Schema, value = this.value): z.output<Schema> {
    const result = validate(schema, value, this.#alternatives);
    if ('data' in result) return result.data;
    throw this.error(...result.problems);
  }

  /** Returns `name:line:column`, or only the name if there is no text, as for settings passed in code. */
  locate(path: Problem['path'], within?: Position): string {
    if (this.#text === '') return this.name;
    this.#locator ??= createLocator(this.#text);
    const { line, column } = this.#locator(path, within);
    return `${this.name}:${line}:${column}`;
  }

  error(...problems: readonly FileProblem[]): ConfigError {
    return new ConfigError(
      problems.map((problem) => formatProblem(this.locate(problem.path, problem.within), problem)),
    );
  }
}

/** Reads a file, or standard input if `path` is `-`. */
export async function readYamlFile(path: string, { streams }: CliContext): Promise<YamlFile> {
  if (path !== '-') return new YamlFile(path, readText(path));
  return new YamlFile('stdin', decodeText(await buffer((streams ?? standardStreams()).input)));
}

export function readText(file: string): string {
  try {
    return decodeText(readFileSync(file));
  } catch (error) {
    const reasons: Readonly<Record<string, string>> = {
      ENOENT: 'file not found',
      EACCES: 'permission denied',
      EISDIR: 'it is a directory',
    };
    const { code = '', message } = error as NodeJS.ErrnoException;
    throw new ConfigError([`${file}: cannot be read: ${reasons[code] ?? message}`]);
  }
}
