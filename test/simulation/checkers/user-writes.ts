/** A record as it is stored. Each update adds its number to `marks` and 1 to `likes`, so it leaves a trace. */
export interface Post {
  readonly authorId: string;
  readonly topic: string;
  readonly title: string;
  readonly createdAt: string;
  readonly isOpen: boolean;
  readonly isShared: boolean;
  readonly marks: readonly number[];
  readonly likes: number;
  readonly seats: number;
}

export const maxSeats = 2;
/** The mark that a new record starts with, so that an update can remove part of a creation. */
export const firstMark = 0;
export const firstTitle = 'first';

/** The users who may update any record while this field of it is true. Such a field only changes to false. */
export const grants = { editor: 'isOpen', moderator: 'isShared' } as const;

export interface RecordWrite {
  readonly number: number;
  readonly action: 'create' | 'update' | 'delete';
  readonly id: string;
  /** Undefined for a WRITER. */
  readonly user: string | undefined;
  readonly level: string;
  /** The immutable fields of the record that a creation makes. They tell apart the records that have had one ID. */
  readonly creates?: Pick<Post, 'authorId' | 'topic'> | undefined;
  readonly expires?: boolean;
  readonly seats?: number;
  readonly setsTitle?: boolean;
  readonly removesFirstMark?: boolean;
  readonly revokes?: 'isOpen' | 'isShared' | undefined;
  /** Set if the write's session had an acknowledgment for the record. */
  readonly isInSession?: boolean;
  /** Set if nothing in the write or in the schemas so far needs consensus. */
  isAnyLevel?: boolean;
  /** Set if every region was cut off, and nothing else was wrong. */
  readonly isCutOff?: boolean;
  readonly start: number;
  /** Infinity unless the outcome is known. */
  end: number;
  /** `refused` means that every attempt certainly failed. */
  status: 'ok' | 'refused' | 'unknown';
  code?: string;
  receiptLevel?: string;
  /** The record in the response. */
  shown?: Post | undefined;
}

export interface View {
  readonly id: string;
  readonly post: Post;
}

export interface UserWriteHistory {
  readonly writes: RecordWrite[];
  /** Every state that a replica stored or a response showed. */
  readonly views: View[];
  /** The records that exist in the end. */
  readonly final: Map<string, Post>;
  /** The start of the first push that made `isShared` mutable. */
  mutableFrom: number;
}

const majorityLevels = ['QUORUM', 'LINEARIZABLE'];
const minCutOffWrites = 10;

export function checkUserWrites(history: UserWriteHistory): readonly string[] {
  const views = Map.groupBy(history.views, ({ id }) => id);
  const violations = [...Map.groupBy(history.writes, ({ id }) => id)].flatMap(([id, writes]) => {
    const post = history.final.get(id);
    const seen = [...(views.get(id) ?? []).map((view) => view.post), ...(post ? [post] : [])];
    return [
      ...seen.flatMap((state) => [...checkState(state, writes, history.mutableFrom)]),
      ...checkCreations(post, writes),
      ...(post ? checkSurvivor(post, writes) : []),
      ...writes.flatMap((write) => checkResponse(write, writes)),
    ].map((violation) => `${id}: ${violation}`);
  });
  return [...new Set(violations), ...checkProgress(history.writes)];
}

const nameOf = ({ number, action, user = 'a WRITER', level }: RecordWrite): string =>
  `write ${number} (${action} by ${user} at ${level})`;

const isSameRecord = (a: RecordWrite['creates'], b: RecordWrite['creates']): boolean =>
  a !== undefined && a.authorId === b?.authorId && a.topic === b.topic;

const mayHaveApplied = ({ status }: RecordWrite): boolean => status !== 'refused';

function isAllowed({ user, action }: RecordWrite, { authorId }: Pick<Post, 'authorId'>): boolean {
  return user === undefined || user === authorId || (action === 'update' && user in grants);
}

/** Returns whether the write is known to have changed this record, and not another with its ID. */
function hasChanged(write: RecordWrite, post: Post, writes: readonly RecordWrite[]): boolean {
  if (write.status !== 'ok') return false;
  if (isSameRecord(write.shown, post) && write.shown?.marks.includes(write.number)) return true;
  return writes.every(({ creates }) => !creates || isSameRecord(creates, post));
}

/** Checks what must hold in every state, even in one that consensus never chooses. */
function* checkState(post: Post, writes: readonly RecordWrite[], mutableFrom: number) {
  const missing = ['authorId', 'topic', 'title', 'createdAt', 'marks'].find(
    (name) => !(name in post),
  );
  if (missing) return yield `the record has lost its ${missing}`;
  if (!writes.some(({ creates }) => isSameRecord(creates, post)))
    yield `nobody created ${post.authorId}/${post.topic}, so an immutable field has changed`;
  if (post.seats < 0 || post.seats > maxSeats) yield `${post.seats} seats cross the bound`;
  const applied = writes.filter(({ number }) => post.marks.includes(number));
  const seats = applied.reduce((sum, write) => sum + (write.seats ?? 0), 0);
  if (post.likes !== applied.length || post.seats !== seats)
    yield `${applied.length} updates with ${seats} seats count as ${post.likes} with ${post.seats}`;
  for (const write of applied) {
    if (!isAllowed(write, post))
      yield `the rules deny ${nameOf(write)}, but it changed the record of ${post.authorId}`;
    if (write.revokes === 'isShared' && write.end < mutableFrom)
      yield `${nameOf(write)} changed an immutable field`;
    const revocation = writes.find((other) => hasRevoked(other, write));
    if (revocation && hasChanged(revocation, post, writes))
      yield `the rules deny ${nameOf(write)} after ${nameOf(revocation)}, but it took effect`;
  }
}

/** A rule that reads a mutable field is checked on a majority, so it must see what a majority has acknowledged. */
function hasRevoked({ revokes, level, end }: RecordWrite, { user, start }: RecordWrite): boolean {
  const isRelevant = revokes !== undefined && grants[user as keyof typeof grants] === revokes;
  return isRelevant && majorityLevels.includes(level) && end < start;
}

/** An acknowledged record stays until it expires, or until someone who may delete it does so. */
function checkCreations(post: Post | undefined, writes: readonly RecordWrite[]): string[] {
  return writes.flatMap((creation) => {
    const { creates, status } = creation;
    if (!creates || status !== 'ok' || isSameRecord(creates, post)) return [];
    const attempts = writes.filter((write) => isSameRecord(write.creates, creates));
    const mayDelete = (write: RecordWrite): boolean =>
      write.action === 'delete' &&
      mayHaveApplied(write) &&
      isAllowed(write, creates) &&
      attempts.some(({ start }) => start < write.end);
    if (attempts.some(({ expires }) => expires) || writes.some(mayDelete)) return [];
    if (writes.some((write) => mayReplace(write, creation))) return [];
    const rival = post ?? writes.find((write) => isRival(write, creation))?.creates;
    if (!rival) return [`${nameOf(creation)} is lost`];
    return rival.authorId === creates.authorId
      ? [`the immutable topic of ${nameOf(creation)} changed to ${rival.topic}`]
      : [`the record has two owners, ${creates.authorId} and ${rival.authorId}`];
  });
}

/** An import asks a majority whether its ID is free, so it can miss a creation that no majority had acknowledged. */
function mayReplace(write: RecordWrite, creation: RecordWrite): boolean {
  const isImport = write.user === undefined && write.creates !== undefined && write !== creation;
  const { receiptLevel, end } = creation;
  const isOrdered =
    receiptLevel === 'LINEARIZABLE' || (receiptLevel === 'QUORUM' && end < write.start);
  return isImport && mayHaveApplied(write) && !isOrdered;
}

function isRival({ creates, status }: RecordWrite, creation: RecordWrite): boolean {
  return creates !== undefined && status === 'ok' && !isSameRecord(creates, creation.creates);
}

/** Checks that the final record has every acknowledged change, and no refused one. */
function checkSurvivor(post: Post, writes: readonly RecordWrite[]): string[] {
  const attempts = writes.filter(({ creates }) => isSameRecord(creates, post));
  if (!attempts.some(mayHaveApplied)) return ['a refused creation took effect'];
  return writes.flatMap((write) => {
    const isMarked = post.marks.includes(write.number);
    if (write.status === 'refused' && isMarked) return [`refused ${nameOf(write)} took effect`];
    if (write.action === 'create' || !hasChanged(write, post, writes)) return [];
    const isUndone =
      (write.setsTitle && post.title === firstTitle) ||
      (write.removesFirstMark && post.marks.includes(firstMark)) ||
      (write.revokes && post[write.revokes]);
    return isMarked && !isUndone ? [] : [`${nameOf(write)} is lost`];
  });
}

function checkResponse(write: RecordWrite, writes: readonly RecordWrite[]): string[] {
  const { status, code, level, receiptLevel } = write;
  const name = nameOf(write);
  if (write.isCutOff && status !== 'ok') return [`${name} failed in a cut-off region: ${code}`];
  if (status === 'ok' && write.isAnyLevel && receiptLevel !== level)
    return [`${name} ran at ${receiptLevel}`];
  const records = writes.flatMap(({ creates }) => creates ?? []);
  if (status === 'ok' && !records.some((record) => isAllowed(write, record)))
    return [`the rules deny ${name}, but it was acknowledged`];
  const mayBeGone = writes.some(({ action, expires }) => action === 'delete' || expires);
  const isMissed = write.isInSession && code === 'NOT_FOUND' && !mayBeGone;
  return isMissed ? [`${name} did not find the record of its own session`] : [];
}

function checkProgress(writes: readonly RecordWrite[]): string[] {
  const count = writes.filter(({ isCutOff, status }) => isCutOff && status === 'ok').length;
  return count < minCutOffWrites ? [`too few writes succeeded in cut-off regions: ${count}`] : [];
}
