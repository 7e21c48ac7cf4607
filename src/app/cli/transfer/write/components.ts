interface Visit {
  readonly edges: Iterator<string>;
  /** The node's position among the open ones, and the lowest such position that it reaches. */
  readonly position: number;
  low: number;
}

/**
 * Yields the strongly connected components of a graph, each after those that it has edges to. This is Tarjan's
 * algorithm without recursion, because a chain can be as long as a file.
 */
export function* componentsOf(
  nodes: Iterable<string>,
  edgesOf: (node: string) => readonly string[],
): Generator<readonly string[], void, void> {
  const positions = new Map<string, number>();
  const open: string[] = [];
  const path: Visit[] = [];
  const enter = (node: string): void => {
    const position = open.push(node) - 1;
    positions.set(node, position);
    path.push({ edges: edgesOf(node).values(), position, low: position });
  };
  for (const root of nodes) {
    if (!positions.has(root)) enter(root);
    for (let visit = path.at(-1); visit; visit = path.at(-1)) {
      const edge = visit.edges.next();
      if (!edge.done) {
        const position = positions.get(edge.value);
        if (position === undefined) enter(edge.value);
        else visit.low = Math.min(visit.low, position);
        continue;
      }
      path.pop();
      const caller = path.at(-1);
      if (caller) caller.low = Math.min(caller.low, visit.low);
      if (visit.low < visit.position) continue;
      const component = open.splice(visit.position);
      for (const node of component) positions.set(node, Infinity);
      yield component;
    }
  }
}
