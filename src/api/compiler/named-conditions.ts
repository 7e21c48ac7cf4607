/** Replaces each name of a `@condition` with its text, so that stored rules need no definitions. */
import type { ASTNode } from '@marcbachmann/cel-js';
import type { ConstValueNode } from 'graphql';
import { constants } from '../../data/rules/cel/constants.ts';
import {
  compileCondition,
  isReservedName,
  maxConditionLength,
  parseCondition,
  variableTypes,
} from '../../data/rules/condition.ts';
import { RuleError } from '../../data/rules/rule-error.ts';
import { childrenOf, loopOf } from '../../data/rules/syntax.ts';
import { stringArgument, type Directive } from './directives.ts';
import { schemaLimits } from './limits.ts';
import { suggest, type Problems } from './problems.ts';
import { sourceOffset } from './string-offsets.ts';

export interface ConditionText {
  readonly text: string;
  /** Converts an offset in the text to one in the file. */
  readonly locate: (offset: number) => number;
}

interface Literal {
  readonly value: string;
  readonly node: ConstValueNode;
}

interface Use {
  readonly name: string;
  readonly start: number;
  readonly loopVariable: string | undefined;
}

const variables = variableTypes(['id']);
const isBuiltIn = (name: string): boolean => variables.has(name) || constants.has(name);

export class NamedConditions {
  readonly #problems: Problems;
  readonly #definitions = new Map<string, Literal>();
  /** Undefined stands for a condition whose problem has been reported. */
  readonly #expanded = new Map<ConstValueNode, ConditionText | undefined>();
  readonly #inProgress = new Set<string>();
  #addedChars = 0;

  /** Checks every definition, even one that no rule uses. */
  constructor(directives: readonly Directive[], problems: Problems) {
    this.#problems = problems;
    for (const directive of directives) this.#define(directive);
    for (const [name, literal] of this.#definitions) this.#resolve(name, literal);
  }

  /** Returns the condition without names, or undefined after reporting a problem. */
  expand(literal: Literal): ConditionText | undefined {
    const { value: text, node } = literal;
    const own = { text, locate: (offset: number) => sourceOffset(node, offset) };
    if (this.#definitions.size === 0) return own;
    if (!this.#expanded.has(node))
      this.#expanded.set(
        node,
        checkCondition(own, this.#problems, () => this.#substitute(own)),
      );
    return this.#expanded.get(node);
  }

  #define(directive: Directive): void {
    const [name, is] = [stringArgument(directive, 'name'), stringArgument(directive, 'is')];
    if (!name || !is) return;
    const refuse = (problem: string, hint: string): void =>
      this.#problems.add(
        name.node,
        `The condition ${JSON.stringify(name.value)} ${problem}.`,
        hint,
      );
    if (this.#definitions.size === schemaLimits.conditions)
      refuse(
        `exceeds the limit of ${schemaLimits.conditions}`,
        'Remove those that are used only once.',
      );
    else if (!/^[A-Za-z]\w*$/.test(name.value))
      refuse('has an invalid name', 'Use a letter followed by letters, digits or "_".');
    else if (isBuiltIn(name.value) || isReservedName(name.value))
      refuse('has a reserved name', 'Choose another one, such as "isMember".');
    else if (this.#definitions.has(name.value))
      refuse('is declared twice', 'Rename or remove one.');
    else this.#definitions.set(name.value, is);
  }

  #resolve(name: string, literal: Literal): ConditionText | undefined {
    if (!this.#expanded.has(literal.node)) {
      this.#inProgress.add(name);
      const found = this.expand(literal);
      this.#inProgress.delete(name);
      if (found && !checkCondition(found, this.#problems, (text) => compileCondition(text, ['id'])))
        this.#expanded.set(literal.node, undefined);
    }
    return this.#expanded.get(literal.node);
  }

  #substitute(own: ConditionText): ConditionText | undefined {
    let result = own;
    for (const use of usesIn(parseCondition(own.text)).sort((a, b) => b.start - a.start)) {
      const inner = this.#definitionOf(use);
      if (!inner) return undefined;
      result = replace(result, use, inner);
      this.#addedChars += inner.text.length;
      const tooLong = (subject: string, limit: number): RuleError =>
        new RuleError(
          `With "${use.name}" written out, ${subject} too long (limit ${limit} characters).`,
          use.start,
          'Shorten the named conditions, or use them less often.',
        );
      if (result.text.length > maxConditionLength)
        throw tooLong('the condition is', maxConditionLength);
      if (this.#addedChars > schemaLimits.bytes)
        throw tooLong("the schema's rules are", schemaLimits.bytes);
    }
    return result;
  }

  #definitionOf({ name, start, loopVariable }: Use): ConditionText | undefined {
    const literal = this.#definitions.get(name);
    if (!literal) {
      const hint = suggest(name, [...this.#definitions.keys(), ...variables.keys()]);
      throw new RuleError(`Unknown variable or condition "${name}".`, start, hint);
    }
    if (this.#inProgress.has(name))
      throw new RuleError(`The condition "${name}" uses itself.`, start, 'Remove this use.');
    // The loop's variable would take the place of the one that the definition means.
    if (loopVariable !== undefined && isBuiltIn(loopVariable))
      throw new RuleError(
        `A loop over "${loopVariable}" cannot use "${name}".`,
        start,
        'Rename the loop variable.',
      );
    return this.#resolve(name, literal);
  }
}

/** Returns the result of `check`, or undefined after reporting its `RuleError`. */
export function checkCondition<T>(
  { text, locate }: ConditionText,
  problems: Problems,
  check: (text: string) => T,
): T | undefined {
  try {
    return check(text);
  } catch (error) {
    if (!(error instanceof RuleError)) throw error;
    const { problem, offset, hint = 'Write a CEL condition, such as "auth.sub == id".' } = error;
    problems.add(locate(offset), `Invalid rule: ${problem}`, hint);
    return undefined;
  }
}

function usesIn(node: ASTNode, loopVariable?: string): Use[] {
  if (node.op === 'id') {
    const { args: name, start } = node;
    return name === loopVariable || isBuiltIn(name) ? [] : [{ name, start, loopVariable }];
  }
  const loop = loopOf(node);
  if (!loop) return childrenOf(node).flatMap((child) => usesIn(child, loopVariable));
  return [...usesIn(loop.items), ...loop.body.flatMap((child) => usesIn(child, loop.variable))];
}

function replace(outer: ConditionText, { name, start }: Use, inner: ConditionText): ConditionText {
  // The line break ends a comment.
  const part = `(${inner.text}${inner.text.includes('//') ? '\n' : ''})`;
  return {
    text: outer.text.slice(0, start) + part + outer.text.slice(start + name.length),
    locate(offset) {
      if (offset <= start) return outer.locate(offset);
      if (offset < start + part.length) return inner.locate(offset - start - 1);
      return outer.locate(offset - part.length + name.length);
    },
  };
}
