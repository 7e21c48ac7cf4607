import { keyAfter, prefixBounds, type KeyBounds } from '../../replication/placement/key-bounds.ts';
import { compareKeys } from '../../replication/placement/key-order.ts';
import type { CompiledRule, RuleSet } from '../../data/rules/compile.ts';
import { evaluateRule } from '../../data/rules/decide.ts';
import { matchPattern, type Captures } from '../../data/rules/pattern.ts';
import type { Claims, Operation } from '../../data/rules/rule.ts';
import { Scope, type Requester, type Variables } from '../../data/rules/scope.ts';
import type { RuleUse } from '../../data/rules/time-effects.ts';

/** A rule that may allow some keys of a range. */
export interface Candidate {
  readonly rule: CompiledRule;
  /** Contains every key of the range that the rule can allow. */
  readonly bounds: KeyBounds;
  /** True if the rule allows every key within `bounds` that its pattern matches. */
  readonly isDecided: boolean;
}

export interface Planner extends Requester {
  /** If set, it collects the evaluations that a plan depends on. */
  readonly uses?: RuleUse[];
}

interface PlannedScan {
  readonly operation: Operation;
  readonly bounds: KeyBounds;
  /** The part of the value that all rows share. The plan then holds only for such rows. */
  readonly known?: Pick<Variables, 'value' | 'knownFields' | 'partialLists'>;
}

const maxKeyBytes = 1_024;

/**
 * Returns the rules that may allow the operation within `bounds`.
 *
 * A capture is fixed if the condition compares it with a claim, or if all keys within the bounds share it. The fixed
 * segments form a prefix, and are often enough to evaluate the condition once for the whole range.
 */
export function planScan(
  rules: RuleSet,
  requester: Planner,
  { operation, bounds, known }: PlannedScan,
): readonly Candidate[] {
  return rules.flatMap((rule) => {
    const fixed = rule.allow.includes(operation) && fixCaptures(rule, requester.claims, bounds);
    if (!fixed) return [];
    const { key, captures } = fixed;
    const variables = { key, captures, value: undefined, newValue: null, ...known };
    requester.uses?.push([rule, variables]);
    const { verdict } = evaluateRule(rule, new Scope(requester), variables);
    return verdict === 'DENY' ? [] : { rule, bounds: fixed.bounds, isDecided: verdict === 'ALLOW' };
  });
}

/** Returns whether one of the candidates hides nothing, whatever the key and its value. */
export function allowsEveryKey(candidates: readonly Candidate[]): boolean {
  return candidates.some(({ rule, isDecided }) => isDecided && rule.pattern.segments.length === 0);
}

interface Fixed {
  readonly bounds: KeyBounds;
  readonly captures: Captures;
  /** Set if the bounds contain only this key. */
  readonly key: string | undefined;
}

/** Returns undefined if the rule matches no key within the bounds. */
function fixCaptures(rule: CompiledRule, claims: Claims, bounds: KeyBounds): Fixed | undefined {
  const { pattern, condition } = rule;
  const captures = new Map<string, string>();
  let prefix = '';
  for (const segment of pattern.segments) {
    if ('literal' in segment) {
      prefix += `${segment.literal}/`;
      continue;
    }
    const claimPath = condition?.pinnedCaptures.get(segment.capture);
    const part = claimPath ? claimAt(claims, claimPath) : sharedSegment(bounds, prefix);
    if (part === undefined && !claimPath)
      return narrow(rule, { bounds, to: prefixBounds(prefix), captures });
    if (typeof part !== 'string' || !isSegment(part)) return undefined;
    captures.set(segment.capture, part);
    prefix += `${part}/`;
  }
  const key = prefix.slice(0, -1);
  const to = pattern.hasRest ? prefixBounds(prefix) : { from: key, to: keyAfter(key) };
  return narrow(rule, { bounds, to, captures });
}

function narrow(
  { pattern }: CompiledRule,
  { bounds, to, captures }: { bounds: KeyBounds; to: KeyBounds; captures: Captures },
): Fixed | undefined {
  if (!fitsKey(to.from)) return undefined;
  // The store rejects a bound that is longer than a key.
  const narrowed = intersectBounds(bounds, fitsKey(to.to) ? to : { from: to.from });
  if (!narrowed) return undefined;
  const { from } = narrowed;
  if (from === undefined || narrowed.to !== keyAfter(from))
    return { bounds: narrowed, captures, key: undefined };
  const all = matchPattern(pattern, from);
  return all && { bounds: narrowed, captures: all, key: from };
}

function fitsKey(text = ''): boolean {
  return Buffer.byteLength(text) <= maxKeyBytes;
}

function isSegment(text: string): boolean {
  return text !== '' && text.isWellFormed() && !text.includes('/') && !text.includes('\0');
}

function claimAt(claims: Claims, path: readonly string[]): unknown {
  return path.reduce<unknown>(
    (parent, name) =>
      typeof parent === 'object' && parent !== null && Object.hasOwn(parent, name)
        ? (parent as Claims)[name]
        : undefined,
    claims,
  );
}

/** Returns the segment after `prefix` if all keys within the bounds have the same one, followed by a slash. */
function sharedSegment({ from = '', to }: KeyBounds, prefix: string): string | undefined {
  const slash = from.startsWith(prefix) ? from.indexOf('/', prefix.length) : -1;
  if (slash < 0 || to === undefined) return undefined;
  const end = prefixBounds(from.slice(0, slash + 1)).to ?? '';
  return compareKeys(to, end) <= 0 ? from.slice(prefix.length, slash) : undefined;
}

/** Returns undefined if no key lies within both. */
export function intersectBounds(a: KeyBounds, b: KeyBounds): KeyBounds | undefined {
  const from = compareKeys(a.from ?? '', b.from ?? '') >= 0 ? a.from : b.from;
  const to = compareEnds(a.to, b.to) <= 0 ? a.to : b.to;
  return compareEnds(from ?? '', to) < 0 ? { from, to } : undefined;
}

/** Returns the candidates' bounds as disjoint ranges, in key order. */
export function rangesOf(candidates: readonly Candidate[]): readonly KeyBounds[] {
  const sorted = candidates
    .map(({ bounds }) => bounds)
    .sort((a, b) => compareKeys(a.from ?? '', b.from ?? ''));
  const ranges: KeyBounds[] = [];
  for (const bounds of sorted) {
    const last = ranges.at(-1);
    if (!last || compareEnds(last.to, bounds.from ?? '') < 0) ranges.push(bounds);
    else if (compareEnds(last.to, bounds.to) < 0) ranges.splice(-1, 1, { ...last, to: bounds.to });
  }
  return ranges;
}

/** An undefined end is open, and sorts last. */
function compareEnds(a: string | undefined, b: string | undefined): number {
  if (a === undefined || b === undefined) return Number(a === undefined) - Number(b === undefined);
  return compareKeys(a, b);
}
