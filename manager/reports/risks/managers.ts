import { NodeRole } from '../../../proto/gen/specs.ts';
import { nodeName, nodeRef } from '../../specs/nodes/names.ts';
import { managersMin } from '../../standby/placement/pair-offer.ts';
import { isReporting } from '../../store/node-status.ts';
import { clusterSubject } from '../problems/finding.ts';
import { canManage } from '../../store/levels.ts';
import { compareText } from '../../store/order.ts';
import type { RiskFinding, RiskSources } from './finding.ts';

/** A cluster with two managers, or with one although it has enough nodes for three. */
export function managerRisks({ view }: RiskSources): readonly RiskFinding[] {
  const nodes = view
    .nodes()
    .toSorted((left, right) => compareText(nodeName(left), nodeName(right)));
  const managers = nodes.filter(({ lifecycle }) => lifecycle.role === NodeRole.manager);
  const missing = managersMin - managers.length;
  const lacksNodes = nodes.length < managersMin;
  if (missing <= 0 || managers.length < (lacksNodes ? 2 : 1)) return [];
  const candidates = nodes
    .filter((node) => !managers.includes(node) && isReporting(node))
    .filter(({ status }) => canManage(status.description?.levelMax, view.level))
    .slice(0, missing);
  const names = managers.map(nodeName).join(' and ');
  const loss =
    managers.length === 1
      ? `${names} is the only manager of ${nodes.length} nodes: without it`
      : `${names} are the only managers of ${nodes.length} nodes: without either`;
  const promote =
    candidates.length === missing
      ? `run "shoal node promote ${candidates.map((node) => nodeRef(view, node)).join(' ')}"`
      : 'too few workers are ready and run this version of Shoal: see "shoal node ls", and promote workers until there are three managers';
  return [
    {
      kind: 'few-managers',
      subject: clusterSubject,
      instance: String(managers.length),
      cause: `${loss}, the cluster accepts no change and replaces no task`,
      remedy: lacksNodes
        ? `join a third manager with "shoal cluster up NEW-HOST", or run ${managers.map((node) => `"shoal node demote ${nodeRef(view, node)}"`).join(' or ')}, so that the cluster survives the loss of that one`
        : promote,
    },
  ];
}
