import type { ASTNode } from '@marcbachmann/cel-js';
import type { FieldType } from '../../../models/model.ts';
import {
  childrenOf,
  isLookup,
  loopOf,
  stringOf,
  type Loop as LoopCall,
} from '../../../rules/syntax.ts';
import type { Declarations, ObjectDeclaration } from './declarations.ts';
import { suggest } from './problems.ts';
import { isRelation } from './stored-fields.ts';

interface Deps {
  readonly model: ObjectDeclaration;
  readonly declarations: Declarations;
  /** `offset` is in the condition. */
  readonly report: (offset: number, message: string, hint: string) => void;
}

/** The loop variable in scope, with its type if that is known. Loops cannot be nested. */
type Loop = { readonly name: string; readonly type: FieldType | undefined } | undefined;

/** Checks the fields, enum values and models that a condition names. Returns the offsets of the variable `id`. */
export function checkReferences(root: ASTNode, deps: Deps): readonly number[] {
  const checker = new ReferenceChecker(deps);
  checker.visit(root, undefined);
  return checker.idOffsets;
}

class ReferenceChecker {
  readonly idOffsets: number[] = [];
  readonly #deps: Deps;

  constructor(deps: Deps) {
    this.#deps = deps;
  }

  /** Returns the type of the node if it is a record or a part of one. */
  visit(node: ASTNode, loop: Loop): FieldType | undefined {
    if (node.op === 'id') return this.#variable(node.args, node.start, loop);
    if (node.op === '.') {
      const [parent, name] = node.args;
      return this.#member(this.visit(parent, loop), name, node.end - name.length);
    }
    const call = loopOf(node);
    if (call) return this.#loop(call);
    const children = childrenOf(node);
    const types = children.map((child) => this.visit(child, loop));
    if (node.op === '[]') return this.#element(types[0], node.args[1]);
    if (isLookup(node)) return this.#lookup(children[0] ?? node);
    if (node.op === '==' || node.op === '!=') {
      this.#compare(types[0], node.args[1]);
      this.#compare(types[1], node.args[0]);
    }
    return undefined;
  }

  #variable(name: string, offset: number, loop: Loop): FieldType | undefined {
    if (name === loop?.name) return loop.type;
    if (name === 'id') {
      this.idOffsets.push(offset);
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
    for (const child of body) this.visit(child, { name, type });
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
    if (objects.get(name)?.model) return { kind: 'object', name };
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
