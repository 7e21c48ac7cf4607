import type { ComponentChildren } from 'preact';
import { useRef } from 'preact/hooks';
import { isViewingAsUser } from '../api/user-session.ts';
import { EmptyList, ListError } from '../data/list-notices.tsx';
import type { KeyRow, PagedList } from '../data/paged-list.ts';
import { linkTo } from '../shell/route.ts';
import { formatAgo } from '../ui/format.ts';
import { Pager } from '../ui/pager.tsx';
import { UserText } from '../ui/user-text.tsx';
import { Receipt } from '../write/receipt.tsx';
import { ViewChanges } from './view-changes.tsx';

const noNodes: readonly never[] = [];

interface KeyRowsProps<Node> {
  readonly list: PagedList<Node>;
  readonly selected: string | undefined;
  /** The search parameters that keep the list as it is when a key is opened. */
  readonly search: Readonly<Record<string, string | undefined>>;
  readonly previewOf: (node: Node) => ComponentChildren;
  /** Shown if there are no keys. */
  readonly children?: ComponentChildren;
}

/** Shows a page of keys as links, and highlights those that change. */
export function KeyRows<Node extends KeyRow>(props: KeyRowsProps<Node>) {
  const { list, selected, search, previewOf, children } = props;
  const { keyspace, selection, page, isCurrent, error, paging } = list;
  const nodes = page?.nodes ?? noNodes;
  const changed = useChangedKeys(nodes, isCurrent);
  return (
    <>
      <ListError list={list} />
      {isViewingAsUser() && (
        <ViewChanges
          key={JSON.stringify([selection, paging.cursors])}
          // A key also leaves an index query when it stops matching.
          page={isCurrent && selection?.index === undefined ? page : undefined}
          gap={list.gap}
        />
      )}
      {nodes.length === 0 && !error && (
        <EmptyList list={list} noun="keys">
          {children}
        </EmptyList>
      )}
      <ul class={page && !isCurrent ? 'rows stale' : 'rows'} aria-busy={!isCurrent && !error}>
        {nodes.map((node) => (
          <Row
            key={node.key}
            node={node}
            preview={previewOf(node)}
            link={linkTo(['keys', keyspace, node.key], search)}
            isSelected={node.key === selected}
            isChanged={changed.has(node.key)}
          />
        ))}
      </ul>
      <Pager {...paging} />
      {page?.receipt && !error && <Receipt receipt={page.receipt} operation="read" />}
    </>
  );
}

/** Returns the keys that the latest fetch added or modified, or none if it replaced the whole list. */
function useChangedKeys(nodes: readonly KeyRow[], isCurrent: boolean): ReadonlySet<string> {
  const rendered = useRef<{ nodes: readonly KeyRow[]; changed: Set<string> }>({
    nodes: noNodes,
    changed: new Set(),
  });
  if (rendered.current.nodes !== nodes) {
    const before = new Map(
      rendered.current.nodes.map(({ key, current }) => [key, current.revision]),
    );
    const isNew = ({ key, current }: KeyRow): boolean => before.get(key) !== current.revision;
    const isSameList = isCurrent && nodes.some(({ key }) => before.has(key));
    const changed = isSameList ? nodes.filter(isNew).map(({ key }) => key) : [];
    rendered.current = { nodes, changed: new Set(changed) };
  }
  return rendered.current.changed;
}

interface RowProps {
  readonly node: KeyRow;
  readonly preview: ComponentChildren;
  readonly link: string;
  readonly isSelected: boolean;
  readonly isChanged: boolean;
}

function Row({ node: { key, current }, preview, link, isSelected, isChanged }: RowProps) {
  const { revision, inConflict, siblings, updatedAt } = current;
  // Keying by revision remounts the row, which restarts its highlight animation.
  return (
    <li key={revision} class={isChanged ? 'changed' : undefined}>
      <a href={link} aria-current={isSelected ? 'true' : undefined}>
        <span class="key mono">
          <UserText>{key}</UserText>
        </span>
        {updatedAt !== null && <time dateTime={updatedAt}>{formatAgo(updatedAt)}</time>}
        <span class="preview mono">
          {inConflict && <span class="state warn">{siblings.length} versions</span>}
          {preview}
        </span>
      </a>
    </li>
  );
}
