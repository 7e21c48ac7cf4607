/** Enforces `@belongsTo(mustExist: true)` for every role. See docs/internals/references.md. */
import { StoreError } from '../../../base/errors.ts';
import {
  referencedIds,
  writtenReferences,
  type WrittenReference,
} from '../../../data/models/references.ts';
import { invalidFieldsError } from '../../../data/models/validation/field-errors.ts';
import { authorOf } from '../../../data/service/records/protected-write.ts';
import type { Call, Caller, Entry, WriteRequest } from '../../../data/service/store.ts';
import type { ReferringWrite } from '../../../data/service/write/reference-check.ts';
import { isLocal, nearestMajority } from '../../../data/service/write/write-quorums.ts';
import { canAccessKeyspace } from '../../tenancy/keyspace-patterns.ts';
import type { AccessDeps } from '../access-deps.ts';
import { lookupId } from '../lookups/lookup-reader.ts';
import { RecordFinder } from '../lookups/record-finder.ts';
import { readableFields } from '../private-fields.ts';
import type { UserRequest } from '../user-request.ts';
import { withVisibleMembers } from '../visible-members.ts';

/** The most distinct records that the writes of one request can refer to. */
const maxParents = 10_000;

/** The IDs of missing parents that the writer can see in a stored record, by field. */
type StoredIds = ReadonlyMap<string, ReadonlySet<string>>;

/** Returns the call with which the store checks the request's references. Throws FORBIDDEN. */
export function withReferenceChecks(deps: AccessDeps, call: Call, request: WriteRequest): Call {
  const { caller } = call;
  if ('allowOrphans' in request && request.allowOrphans) {
    if (caller.role !== 'USER') return call;
    throw new StoreError('FORBIDDEN', 'Argument "allowOrphans" requires the role WRITER or above.');
  }
  let checker: ReferenceChecker | undefined;
  return {
    ...call,
    checkReferences: (write) =>
      (checker ??= new ReferenceChecker(deps, caller, request)).check(write),
  };
}

class ReferenceChecker {
  readonly #deps: AccessDeps;
  readonly #caller: Caller;
  /** Whether each parent exists, by `lookupId`. A transaction's own keys have the state that its commit leaves. */
  readonly #parents = new Map<string, Promise<boolean>>();
  readonly #missingIds = new Set<string>();
  readonly #parentFinders = new Map<string, RecordFinder<true>>();
  readonly #childFinders = new Map<string, RecordFinder<StoredIds>>();

  constructor(deps: AccessDeps, caller: Caller, request: WriteRequest) {
    this.#deps = deps;
    this.#caller = caller;
    for (const write of request.kind === 'transact' ? request.writes : [])
      this.#parents.set(lookupId(write), Promise.resolve(write.kind !== 'delete'));
  }

  async check(write: ReferringWrite): Promise<StoreError | undefined> {
    const { keyspace, shape, record } = write;
    const { key } = write.key.ref;
    const creation = {
      author: authorOf(this.#caller).sub,
      storesDefaults: record?.action === 'upsert' && !shape.derivedFrom,
    };
    const references = writtenReferences(write, creation).filter(
      ({ parent, id, isInitial }) =>
        !(parent === keyspace.name && id === key) && !(isInitial && record?.action === 'update'),
    );
    this.#admit(references);
    const exists = await Promise.all(references.map((one) => this.#exists(write, one)));
    const missing = references.filter((_, at) => !exists[at]);
    if (missing.length === 0) return undefined;
    for (const { id } of missing) this.#missingIds.add(id);
    const stored = await this.#finder(this.#childFinders, keyspace.name, write, (entry, request) =>
      this.#storedIds(write, entry, request),
    ).find(key);
    const added = missing.filter(
      ({ field, id, isInitial }) => !stored || !(isInitial || stored.get(field)?.has(id)),
    );
    const fields = [...Map.groupBy(added, ({ field }) => field)].map(([path, group]) => ({
      path,
      message: describeMissing(group),
    }));
    return fields.length > 0 ? invalidFieldsError(shape, fields, key) : undefined;
  }

  /** Throws FORBIDDEN or LIMIT_EXCEEDED before any of a write's lookups starts. */
  #admit(references: readonly WrittenReference[]): void {
    const denied = references.find(({ parent }) => !canAccessKeyspace(this.#caller, parent));
    if (denied) {
      const message = `This credential does not have access to keyspace "${denied.parent}", which it needs to write a reference with mustExist.`;
      throw new StoreError('FORBIDDEN', message, { keyspace: denied.parent });
    }
    const unknown = new Set(references.map(idOf).filter((id) => !this.#parents.has(id)));
    if (this.#parents.size + unknown.size <= maxParents) return;
    const message = `The request refers to too many records that must exist (limit ${maxParents}). Write fewer references at a time.`;
    throw new StoreError('LIMIT_EXCEEDED', message, { limit: maxParents, retryable: false });
  }

  #exists(write: ReferringWrite, reference: WrittenReference): Promise<boolean> {
    const { parent, id } = reference;
    const known = this.#parents.get(idOf(reference));
    if (known) return known;
    const finder = this.#finder(this.#parentFinders, parent, write, () => true);
    const finding = finder.find(id).then((found) => {
      // Another item of the batch may still create it.
      if (!found && parent === write.keyspace.name) this.#parents.delete(idOf(reference));
      return found === true;
    });
    this.#parents.set(idOf(reference), finding);
    return finding;
  }

  #storedIds({ shape }: ReferringWrite, entry: Entry, request: UserRequest): StoredIds {
    const values = request.valuesOf(
      this.#caller.role === 'USER'
        ? withVisibleMembers(entry, request.keyspace.model, readableFields(request, entry))
        : entry,
    );
    const idsIn = (field: string) =>
      new Set(
        values
          .flatMap(({ text }) => referencedIds(shape, field, text))
          .filter((id) => this.#missingIds.has(id)),
      );
    return new Map(shape.references?.map(({ field }) => [field, idsIn(field)]));
  }

  #finder<Found>(
    finders: Map<string, RecordFinder<Found>>,
    keyspace: string,
    { key, plan }: ReferringWrite,
    select: (entry: Entry, request: UserRequest) => Found,
  ): RecordFinder<Found> {
    const known = finders.get(keyspace);
    if (known) return known;
    const staysLocal = isLocal(key, nearestMajority(key, plan));
    const options = { caller: this.#caller, keyspace, times: plan, staysLocal, select };
    const finder = new RecordFinder(this.#deps, options);
    finders.set(keyspace, finder);
    return finder;
  }
}

function idOf({ parent, id }: WrittenReference): string {
  return lookupId({ keyspace: parent, key: id });
}

function describeMissing([first, ...others]: readonly WrittenReference[]): string {
  const id = JSON.stringify(first?.id.slice(0, 100));
  const more = others.length > 0 ? ` The same applies to ${others.length} more.` : '';
  return `The record ${id} does not exist.${more}`;
}
