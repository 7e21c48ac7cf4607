import { TopologyManager } from '../../src/data/topology/topology-manager.ts';

/**
 * Preloaded into gateways by `--control`. Topology changes skip to the NEW stage, so requests reach the new replicas
 * before the data does.
 */
const change = TopologyManager.prototype.change;

TopologyManager.prototype.change = function (modify) {
  return change.call(this, (found) => {
    const next = modify(found);
    if (found.change || !next?.change) return next;
    return { ...next, change: { ...next.change, stage: 'NEW' } };
  });
};
