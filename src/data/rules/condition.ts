import { Environment, ParseError, type ASTNode } from '@marcbachmann/cel-js';
import { checkTypes, claims } from './cel/check.ts';
import { toProgram, type Program } from './cel/evaluate.ts';
import { dyn, type Type } from './cel/static-type.ts';
import { RuleError } from './rule-error.ts';
import type { Scope } from './scope.ts';
import { analyze, nodesOf, pinnedCaptures, stringOf, type Analysis } from './syntax.ts';

/** A compiled `when` expression. cel-js parses it, and `cel/` evaluates it. */
export interface Condition extends Analysis {
  readonly pinnedCaptures: ReadonlyMap<string, readonly string[]>;
  /** True if releases below the gateway level of `conditions` refuse the condition. */
  readonly isNewer: boolean;
  /** Returns the result, or the message of the error that prevented one. */
  evaluate(scope: Scope): boolean | string;
}

export const maxConditionLength = 2_000;
const limits = { maxAstNodes: 200, maxDepth: 32, maxListElements: 100, maxMapEntries: 100 };

/** Returns the variables of a condition whose `value` and `newValue` have the type `record`. */
export function variableTypes(captures: readonly string[], record = dyn): Map<string, Type> {
  return new Map<string, Type>([
    ['auth', claims],
    ['key', { kind: 'string' }],
    ['value', record],
    ['newValue', record],
    ['now', { kind: 'timestamp' }],
    ...captures.map((name) => [name, { kind: 'string' }] as const),
  ]);
}

const base = createEnvironment();

/** Declares the names for the type checker of cel-js. It never runs a condition, so the functions are empty. */
function createEnvironment(): Environment {
  const unused = (): null => null;
  const environment = new Environment({ limits, homogeneousAggregateLiterals: false })
    .registerFunction('exists(string, string): bool', unused)
    .registerFunction('get(string, string): dyn', unused);
  for (const [name, { kind }] of variableTypes([]))
    environment.registerVariable(name, kind === 'timestamp' ? 'google.protobuf.Timestamp' : kind);
  for (const operator of '+-*/')
    for (const signature of [`double ${operator} int`, `int ${operator} double`])
      environment.registerOperator(`${signature}: double`, unused);
  return environment;
}

/** Returns whether the name is a variable, a type or a keyword, and so cannot name a capture. */
export function isReservedName(name: string): boolean {
  try {
    return !base.clone().registerVariable(name, 'string').check(`${name} + ''`).valid;
  } catch {
    return true;
  }
}

/** Throws `RuleError` if the expression is invalid, is not boolean, or could be too costly. */
export function compileCondition(text: string, captures: readonly string[]): Condition {
  if (text.trim() === '')
    throw new RuleError(
      'The condition is empty.',
      0,
      'Write "true" to allow every user and visitor.',
    );
  if (text.length > maxConditionLength)
    throw new RuleError(
      `The condition is too long: ${text.length} characters (limit ${maxConditionLength}).`,
      maxConditionLength,
    );
  const environment = base.clone();
  for (const name of captures) environment.registerVariable(name, 'string');
  try {
    const parsed = environment.parse(text);
    const analysis = analyze(parsed.ast);
    const { type } = parsed.check();
    // cel-js refuses some valid CEL. Stored rules have passed its check, so whatever it accepts must still compile.
    const passesCelJs = type === 'bool' || type === 'dyn';
    if (!passesCelJs) checkType(parsed.ast, captures);
    const program = toProgram(parsed.ast);
    return {
      ...analysis,
      isNewer: !passesCelJs || nodesOf(parsed.ast).some(isNewerCall),
      pinnedCaptures: pinnedCaptures(parsed.ast),
      evaluate: (scope) => run(program, scope),
    };
  } catch (error) {
    throw error instanceof ParseError ? toRuleError(error) : error;
  }
}

/** Returns a condition's syntax tree. Throws `RuleError` if it has none. */
export function parseCondition(text: string): ASTNode {
  try {
    return base.parse(text).ast;
  } catch (error) {
    throw error instanceof ParseError ? toRuleError(error) : error;
  }
}

function isNewerCall(node: ASTNode): boolean {
  if (node.op !== 'call') return false;
  const [name, [argument]] = node.args;
  if (name === 'duration') return (stringOf(argument)?.length ?? Infinity) > 32;
  return name === 'uint' || name === 'bytes';
}

function checkType(root: ASTNode, captures: readonly string[]): void {
  const [problem] = checkTypes(root, {
    variables: variableTypes(captures),
    suggest: (_name, candidates) => `Use one of: ${[...candidates].join(', ')}.`,
  });
  if (problem) throw new RuleError(problem.message, problem.offset, problem.hint);
}

function toRuleError({ code, summary, range }: ParseError): RuleError {
  if (code === 'limit_exceeded')
    return new RuleError(
      `The condition is too complex (limits: ${limits.maxAstNodes} terms, ${limits.maxDepth} levels of nesting, ${limits.maxListElements} items in a list).`,
      range?.start,
      'Split it into several rules.',
    );
  const message = summary.replace(/^./, (first) => first.toUpperCase()).replace(/\.?$/, '.');
  return new RuleError(message, range?.start);
}

function run(program: Program, scope: Scope): boolean | string {
  // An error is a routine denial, and its stack trace would cost more than the evaluation.
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    const result = program(scope, null);
    return typeof result === 'boolean' ? result : 'The result is not true or false.';
  } catch (error) {
    return error instanceof Error ? error.message : String(error);
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

/** Returns true if a condition holds only for an ID that the user's claims determine, as in `id == auth.sub && …`. */
export function tiesIdToUser(when: string): boolean {
  const isTied = (node: ASTNode): boolean => {
    if (node.op === '&&') return node.args.some(isTied);
    return node.op === '||' ? node.args.every(isTied) : pinnedCaptures(node).has('key');
  };
  return isTied(parseCondition(when));
}
