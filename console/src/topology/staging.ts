import type { TopologyReplicaFragment } from '../api/operations.generated.ts';

type Replica = Pick<TopologyReplicaFragment, 'id' | 'isMember' | 'state'>;

/** The staged edit of each replica: `add`, `remove`, or `replace:` followed by the ID of the replacement. */
export type Edits = ReadonlyMap<string, string>;

const replacePrefix = 'replace:';

export interface EditOption {
  /** Empty for no change. */
  readonly value: string;
  readonly title: string;
}

/** Lists the edits that a replica can get. An unused database can be added, or replace one member, but not both. */
export function editOptions(
  replica: Replica,
  replicas: readonly Replica[],
  edits: Edits,
): readonly EditOption[] {
  const replacedBy = (id: string) =>
    [...edits].find(([, edit]) => edit === replacePrefix + id)?.[0];
  if (!replica.isMember) {
    const old = replacedBy(replica.id);
    if (old !== undefined) return [{ value: '', title: `Replaces ${old}` }];
    return [
      { value: '', title: 'Leave unused' },
      { value: 'add', title: 'Add' },
    ];
  }
  const spares = replicas.filter(
    ({ id, isMember }) =>
      !isMember && !edits.has(id) && (replacedBy(id) ?? replica.id) === replica.id,
  );
  return [
    { value: '', title: 'Keep' },
    { value: 'remove', title: 'Remove' },
    ...spares.map(({ id }) => ({ value: replacePrefix + id, title: `Replace with ${id}` })),
  ];
}

export function withEdit(edits: Edits, id: string, edit: string): Edits {
  return new Map([...edits, [id, edit] as const].filter(([key]) => key !== id || edit !== ''));
}

/** Drops the edits that no longer apply, because another operator has changed the members. */
export function applicableEdits(edits: Edits, replicas: readonly Replica[]): Edits {
  const isMember = (id: string) => replicas.find((replica) => replica.id === id)?.isMember;
  return new Map(
    [...edits].filter(([id, edit]) => {
      if (edit === 'add') return isMember(id) === false;
      if (isMember(id) !== true) return false;
      return edit === 'remove' || isMember(edit.slice(replacePrefix.length)) === false;
    }),
  );
}

/** Returns the arguments of `topologyPlan`, except `acceptLoss`. */
export function toRequest(edits: Edits) {
  const idsWith = (wanted: string) =>
    [...edits].flatMap(([id, edit]) => (edit === wanted ? id : []));
  const replace = [...edits]
    .filter(([, edit]) => edit.startsWith(replacePrefix))
    .map(([old, edit]) => ({ old, new: edit.slice(replacePrefix.length) }));
  return { add: idsWith('add'), remove: idsWith('remove'), replace };
}

/** Returns the leaving members that are not up. A plan needs them back, or their loss accepted. */
export function unavailableLeavers(edits: Edits, replicas: readonly Replica[]): readonly string[] {
  return replicas
    .filter(({ id, isMember, state }) => isMember && state !== 'UP' && edits.has(id))
    .map(({ id }) => id);
}

/** Describes each edit as a phrase, such as `add replica-4`. */
export function describeEdits(edits: Edits): readonly string[] {
  const { add, remove, replace } = toRequest(edits);
  return [
    ...add.map((id) => `add ${id}`),
    ...remove.map((id) => `remove ${id}`),
    ...replace.map((pair) => `replace ${pair.old} with ${pair.new}`),
  ];
}
