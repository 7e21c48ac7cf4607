import { Kind, print, type ConstObjectValueNode, type ConstValueNode } from 'graphql';
import { exactScalars } from '../../data/models/exact-scalars.ts';
import { printFieldType } from '../../data/models/field-types.ts';
import type { ExactScalarName, Field, RecordShape, ScalarName } from '../../data/models/model.ts';
import { FieldChecker } from '../../data/models/validation/field-checker.ts';
import { parseDateTime } from '../../base/runtime/date-time.ts';
import { memoize } from '../../base/runtime/memoize.ts';
import { parseExactLiteral } from './exact-scalars.ts';
import { JsonScalar } from './scalars.ts';
import type { Declarations, ObjectDeclaration } from './declarations.ts';
import { findDirective } from './directives.ts';
import { schemaLimits } from './limits.ts';
import { suggest, type Problems } from './problems.ts';

interface Deps {
  readonly declarations: Declarations;
  readonly problems: Problems;
}

type Expected = Pick<Field, 'type' | 'isRequired'>;

/** Checks each `@default` of an object against its field's type and checks, and sets `defaultValue`. */
export function readDefaults(object: ObjectDeclaration, deps: Deps): void {
  const { problems } = deps;
  for (const stored of object.stored.values()) {
    const node = findDirective(stored.directives, 'default')?.args.get('value')?.node;
    if (!node) continue;
    const { field } = stored;
    const before = problems.count;
    const defaultValue = toJson(node, field, deps);
    if (problems.count > before) continue;
    const bytes = Buffer.byteLength(defaultValue);
    if (bytes > schemaLimits.defaultBytes) {
      const message = `The default is too large: ${bytes} bytes (limit ${schemaLimits.defaultBytes}).`;
      problems.add(node, message, 'Shorten it, or pass the value when you create a record.');
    } else if (field.merge && defaultValue !== field.defaultValue) {
      // A merge starts from nothing, so the first change to an older record would lose any other default.
      const message = `The default of a ${field.merge} is always ${field.defaultValue ?? ''}.`;
      problems.add(node, message, 'Remove @default, and pass the value when you create a record.');
    } else {
      stored.field = { ...field, defaultValue };
      checkDefault(stored.field, node, deps);
    }
  }
}

const fieldsByType = memoize(({ objects }: Declarations): RecordShape['objects'] =>
  Object.fromEntries(
    [...objects].map(([name, { stored }]) => [
      name,
      [...stored.values()].map(({ field }) => field),
    ]),
  ),
);

function checkDefault(field: Field, node: ConstValueNode, { declarations, problems }: Deps): void {
  const { name, type, defaultValue = 'null' } = field;
  const checker = new FieldChecker(fieldsByType(declarations));
  checker.checkValue(field, { type, path: name }, JSON.parse(defaultValue));
  for (const { path, message } of checker.errors) {
    const hint = 'Change the default or the check.';
    problems.add(node, `The default fails the @check of "${path}": ${message}`, hint);
  }
}

/** Returns JSON text, which is meaningful only if no problem was reported. */
function toJson(node: ConstValueNode, expected: Expected, deps: Deps): string {
  const { type, isRequired } = expected;
  const invalid = (hint: string): string => {
    const message = `Invalid default: expected ${printFieldType(expected)}; got ${print(node)}.`;
    deps.problems.add(node, message, hint);
    return 'null';
  };
  if (node.kind === Kind.NULL) return isRequired ? invalid('Give a value.') : 'null';
  switch (type.kind) {
    case 'scalar':
      return scalars[type.name].read(node) ?? invalid(scalars[type.name].hint);
    case 'enum': {
      const values = enumValues(type.name, deps);
      const text = node.kind === Kind.STRING ? node.value : print(node);
      return values.has(text) ? `"${text}"` : invalid(suggest(text, values.keys()));
    }
    case 'list': {
      if (node.kind !== Kind.LIST) return invalid('Write a list in brackets, such as [].');
      const item = { type: type.item, isRequired: type.isItemRequired };
      return `[${node.values.map((value) => toJson(value, item, deps)).join(',')}]`;
    }
    case 'object': {
      const object = deps.declarations.objects.get(type.name);
      if (object && node.kind === Kind.OBJECT) return objectToJson(node, object, deps);
      return invalid('Write an object in braces, such as { name: "value" }.');
    }
  }
}

function enumValues(name: string, { declarations }: Deps): ReadonlyMap<string, unknown> {
  return declarations.enums.get(name)?.values ?? new Map();
}

function objectToJson(node: ConstObjectValueNode, object: ObjectDeclaration, deps: Deps): string {
  const members = new Map<string, string>();
  for (const { name, value } of node.fields) {
    const stored = object.stored.get(name.value);
    if (members.has(name.value))
      deps.problems.add(name, `The field "${name.value}" appears twice.`, 'Keep only one.');
    else if (stored) members.set(name.value, toJson(value, stored.field, deps));
    else if (!object.fields.has(name.value)) {
      const hint = suggest(name.value, object.fields.keys());
      deps.problems.add(name, `${object.name} has no field "${name.value}".`, hint);
    }
  }
  for (const [name, { field, directives }] of object.stored) {
    if (members.has(name) || !field.isRequired || findDirective(directives, 'default')) continue;
    const message = `Invalid default: ${object.name}.${name} is required.`;
    deps.problems.add(node, message, `Add "${name}" to the object.`);
  }
  // Sorted, so that reordering the members does not count as a change.
  const names = [...members.keys()].sort();
  return `{${names.map((name) => `"${name}":${members.get(name) ?? 'null'}`).join(',')}}`;
}

interface ScalarReader {
  readonly hint: string;
  readonly read: (node: ConstValueNode) => string | undefined;
}

const text: ScalarReader = {
  hint: 'Write a string in double quotes.',
  read: (node) => (node.kind === Kind.STRING ? JSON.stringify(node.value) : undefined),
};

function readNumber(node: ConstValueNode, isValid: (value: number) => boolean): string | undefined {
  const isNumber = node.kind === Kind.INT || node.kind === Kind.FLOAT;
  return isNumber && isValid(Number(node.value)) ? String(Number(node.value)) : undefined;
}

function exact(name: ExactScalarName): ScalarReader {
  return {
    hint: `Write ${exactScalars[name].expected}.`,
    read(node) {
      const stored = parseExactLiteral(name, node);
      return stored && JSON.stringify(stored);
    },
  };
}

const scalars: Record<ScalarName, ScalarReader> = {
  Date: exact('Date'),
  Decimal: exact('Decimal'),
  BigInt: exact('BigInt'),
  ID: text,
  String: text,
  Int: {
    hint: 'Write an integer from -2147483648 to 2147483647, without quotes.',
    read: (node) => readNumber(node, (value) => (value | 0) === value),
  },
  Float: {
    hint: 'Write a finite number without quotes.',
    read: (node) => readNumber(node, Number.isFinite),
  },
  Boolean: {
    hint: 'Write true or false without quotes.',
    read: (node) => (node.kind === Kind.BOOLEAN ? String(node.value) : undefined),
  },
  DateTime: {
    hint: 'Write a fixed time, such as "2026-01-31T12:00:00Z". For the current time, use @createdAt or @updatedAt, or read _meta.updatedAt.',
    read(node) {
      const timeMs = node.kind === Kind.STRING ? parseDateTime(node.value) : undefined;
      return timeMs === undefined ? undefined : JSON.stringify(new Date(timeMs));
    },
  },
  JSON: {
    hint: 'Write every string in double quotes.',
    read(node) {
      try {
        return JsonScalar.parseLiteral(node).text;
      } catch {
        return undefined;
      }
    },
  },
};
