import { isDeepStrictEqual } from 'node:util';
import type { ASTNode } from '@marcbachmann/cel-js';
import type { FieldType } from '../../data/models/model.ts';
import {
  childrenOf,
  isLookup,
  loopOf,
  stringOf,
  type Loop as LoopCall,
} from '../../data/rules/syntax.ts';
import type { Declarations, ObjectDeclaration } from './declarations.ts';
import { suggest } from './problems.ts';
import { isRelation } from './stored-fields.ts';
import type { Naming } from './stored-names.ts';
import { namedTypeOf, type NamedFieldType } from '../../data/models/field-types.ts';

interface Deps {
  readonly model: ObjectDeclaration;
  readonly declarations: Declarations;
  readonly naming?: Naming;
  /** `offset` is in the condition. */
  readonly report: (offset: number, message: string, hint: string) => void;
}

/** The loop variable in scope, with its type if that is known. Loops cannot be nested. */
type Loop = { readonly name: string; readonly type: FieldType | undefined } | undefined;

interface TextEdit {
  readonly start: number;
  readonly end: number;
  readonly text: string;
}

/** Checks the fields, enum values and models that a condition names. Returns the edits that give its stored form. */
export function checkReferences(root: ASTNode, deps: Deps): readonly TextEdit[] {
  const checker = new ReferenceChecker(deps);
  checker.visit(root, undefined);
  return checker.edits;
}

/** Reports whether a call's result does not depend on the names in its argument. */
function isTest(node: ASTNode): boolean {
  return (node.op === 'call' || node.op === 'rcall') && ['has', 'size'].includes(node.args[0]);
}

class ReferenceChecker {
  readonly edits: TextEdit[] = [];
  readonly #deps: Deps;
  readonly #renamedTypes = new Map<string, boolean>();

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Returns the type of the node if it is a record or a part of one. */
  visit(node: ASTNode, loop: Loop): FieldType | undefined {
    if (node.op === 'id') return this.#variable(node.args, node.start, loop);
    if (node.op === '.') {
      const [parent, name] = node.args;
      const [type, start] = [this.visit(parent, loop), node.end - name.length];
      const text = this.#storedName(type, name);
      if (text !== name) this.edits.push({ start, end: node.end, text });
      return this.#member(type, name, start);
    }
    const call = loopOf(node);
    if (call) return this.#loop(call);
    const children = childrenOf(node);
    const types = children.map((child) => this.visit(child, loop));
    if (node.op === '?:' && this.#isRenamed(types[1]) && isDeepStrictEqual(types[1], types[2]))
      return types[1];
    this.#followRenames(node, types);
    if (node.op === '[]') return this.#element(types[0], node.args[1]);
    if (isLookup(node)) return this.#lookup(children[0] ?? node);
    if (node.op === '==' || node.op === '!=') {
      this.#compare(types[0], node.args[1]);
      this.#compare(types[1], node.args[0]);
    }
    return undefined;
  }

  #followRenames(node: ASTNode, operands: readonly (FieldType | undefined)[]): void {
    this.#followValues(node, operands);
    if (node.op === '[]') this.#renameKey(operands[0], node.args[1]);
    else if (node.op === 'in') this.#renameKey(operands[1], node.args[0]);
    else if (node.op !== '==' && node.op !== '!=' && !isTest(node))
      for (const type of operands) this.#checkNotRenamed(type, node);
  }

  /** Rules see the stored names of enum values, so only a literal or a value of the same type compares with one. */
  #followValues(node: ASTNode, operands: readonly (FieldType | undefined)[]): void {
    if (node.op === '[]') this.#checkNotRenamed(operands[1], node);
    if (node.op !== '==' && node.op !== '!=' && node.op !== 'in') return;
    for (const [at, operand] of operands.entries()) {
      if (!operand || !this.#hasRenamedValues(operand)) continue;
      const [type, other] = [namedTypeOf(operand), operands[1 - at]];
      const isKeyTest = node.op === 'in' && at === 1 && operand.kind === 'object';
      if (!isKeyTest && !(other && namedTypeOf(other).name === type.name))
        this.#renameValue(type, node.args[at === 0 ? 1 : 0]);
    }
  }

  #renameValue(type: NamedFieldType, node: ASTNode): void {
    const name = stringOf(node);
    if (node.op === 'list')
      for (const item of node.args) {
        this.#compare(type, item);
        this.#renameValue(type, item);
      }
    else if (name !== undefined)
      this.#replaceString(node, this.#deps.naming?.member(type.name, name) ?? name);
    else if (node.op !== 'value') this.#checkNotRenamed(type, node);
  }

  #hasRenamedValues(type: FieldType): boolean {
    const { declarations, naming } = this.#deps;
    const names = new Set(naming ? [namedTypeOf(type).name] : []);
    for (const name of names) {
      for (const value of declarations.enums.get(name)?.values.keys() ?? [])
        if (naming?.member(name, value) !== value) return true;
      for (const { field } of declarations.objects.get(name)?.stored.values() ?? [])
        names.add(namedTypeOf(field.type).name);
    }
    return false;
  }

  #storedName(holder: FieldType | undefined, field: string): string {
    return (holder?.kind === 'object' && this.#deps.naming?.member(holder.name, field)) || field;
  }

  #renameKey(holder: FieldType | undefined, key: ASTNode): void {
    if (holder?.kind !== 'object') return;
    const name = stringOf(key);
    if (name === undefined) this.#checkNotRenamed(holder, key);
    else this.#replaceString(key, this.#storedName(holder, name));
  }

  #replaceString(node: ASTNode, stored: string): void {
    if (stored !== stringOf(node))
      this.edits.push({ start: node.start, end: node.end, text: `'${stored}'` });
  }

  /** Reports whether a value of the type can have a member whose stored name differs from its field's. */
  #isRenamed(type: FieldType | undefined): boolean {
    if (type?.kind === 'list') return this.#isRenamed(type.item);
    if (type?.kind === 'enum') return this.#hasRenamedValues(type);
    if (type?.kind !== 'object' || !this.#deps.naming) return false;
    const known = this.#renamedTypes.get(type.name);
    if (known !== undefined) return known;
    const isRenamed = [...(this.#deps.declarations.objects.get(type.name)?.stored ?? [])].some(
      ([name, { field }]) => this.#storedName(type, name) !== name || this.#isRenamed(field.type),
    );
    this.#renamedTypes.set(type.name, isRenamed);
    return isRenamed;
  }

  /** The value's type is lost here, so a later use of a renamed field would silently read a missing member. */
  #checkNotRenamed(type: FieldType | undefined, { start }: ASTNode): void {
    if (!type || !this.#isRenamed(type)) return;
    const [subject, hint] =
      namedTypeOf(type).kind === 'enum'
        ? [
            'an enum with renamed values',
            "Compare it with names in quotes, as in value.role == 'OWNER' && auth.role in ['OWNER', 'ADMIN'].",
          ]
        : ['a value with renamed fields', 'Name its fields directly, as in value.title.'];
    this.#deps.report(start, `A rule cannot use ${subject} in this way.`, hint);
  }

  #variable(name: string, offset: number, loop: Loop): FieldType | undefined {
    if (name === loop?.name) return loop.type;
    if (name === 'id') {
      this.edits.push({ start: offset, end: offset + name.length, text: 'key' });
      if (loop?.name === 'key')
        this.#deps.report(
          offset,
          'A loop over "key" cannot use "id".',
          'Rename the loop variable.',
        );
    }
    const isRecord = name === 'value' || name === 'newValue';
    return isRecord ? { kind: 'object', name: this.#deps.model.name } : undefined;
  }

  #loop({ method, items, variable: name, body }: LoopCall): FieldType | undefined {
    const list = this.visit(items, undefined);
    const type = list?.kind === 'list' ? list.item : undefined;
    if (list?.kind === 'object') this.#checkNotRenamed(list, items);
    for (const child of body) this.#checkNotRenamed(this.visit(child, { name, type }), child);
    return method === 'filter' && type ? list : undefined;
  }

  #element(parent: FieldType | undefined, index: ASTNode): FieldType | undefined {
    if (parent?.kind === 'list') return parent.item;
    const name = stringOf(index);
    return name === undefined ? undefined : this.#member(parent, name, index.start);
  }

  #member(parent: FieldType | undefined, name: string, offset: number): FieldType | undefined {
    if (!parent || (parent.kind === 'scalar' && parent.name === 'JSON')) return undefined;
    const { declarations, report } = this.#deps;
    const object = parent.kind === 'object' ? declarations.objects.get(parent.name) : undefined;
    if (object) return this.#field(object, name, offset);
    const subject = parent.kind === 'list' ? 'A list' : `A value of type ${parent.name}`;
    const hint = "Use size(...) for a length, and get('Model', id) to read another record.";
    report(offset, `${subject} has no field "${name}".`, hint);
    return undefined;
  }

  #field(object: ObjectDeclaration, name: string, offset: number): FieldType | undefined {
    const { report } = this.#deps;
    const field = object.fields.get(name);
    if (object.model && name === 'id')
      report(offset, 'The id is not a field of the stored value.', 'Use the variable "id".');
    else if (!field)
      report(offset, `${object.name} has no field "${name}".`, suggest(name, object.stored.keys()));
    else if (isRelation(field)) {
      const hint = "Look up the record by its stored ID, as in get('Board', value.boardId).";
      report(offset, `A rule cannot follow the relation ${object.name}.${name}.`, hint);
    }
    return object.stored.get(name)?.field.type;
  }

  #lookup(argument: ASTNode): FieldType | undefined {
    const { objects } = this.#deps.declarations;
    const name = stringOf(argument) ?? '';
    if (objects.get(name)?.model) {
      this.#replaceString(argument, this.#deps.naming?.keyspace(name) ?? name);
      return { kind: 'object', name };
    }
    const models = [...objects.values()].flatMap((object) => (object.model ? object.name : []));
    this.#deps.report(argument.start, `Unknown model "${name}".`, suggest(name, models));
    return undefined;
  }

  /** A misspelled enum value would make `!=` true for every record. */
  #compare(type: FieldType | undefined, other: ASTNode): void {
    const text = stringOf(other);
    if (type?.kind !== 'enum' || text === undefined) return;
    const values = this.#deps.declarations.enums.get(type.name)?.values;
    if (!values || values.has(text)) return;
    const message = `${type.name} has no value "${text}".`;
    this.#deps.report(other.start, message, suggest(text, values.keys()));
  }
}
