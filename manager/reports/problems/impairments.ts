import { Impairment } from '../../../proto/gen/objects.ts';
import { describeImpairment, impairmentOf } from '../../lifecycle/node-health.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { awaitsEngine } from '../../store/node-status.ts';
import type { NodeRow } from '../../store/rows.ts';
import { nodeSubject, type Finding, type ProblemSources } from './finding.ts';

const checks: Readonly<Partial<Record<Impairment, string>>> = {
  [Impairment.diskStalled]: 'the disks and the kernel log',
  [Impairment.diskSlow]: 'what keeps the disks busy',
  [Impairment.engineStalled]: 'the Docker Engine and its log',
};

/** Nodes that are connected, but slow or stalled. */
export function impairmentFindings(sources: ProblemSources): readonly Finding[] {
  return sources.view.nodes().flatMap((stored) => {
    const node = withOwnVerdict(stored, sources);
    const impairment = impairmentOf(node);
    if (impairment === Impairment.unimpaired) return [];
    // `node-down` reports an engine that is unavailable.
    if (impairment === Impairment.engineStalled && awaitsEngine(node.status)) return [];
    const name = nodeName(node);
    return {
      kind: 'node-impaired',
      subject: nodeSubject(node),
      cause: `node ${name} is impaired: ${describeImpairment(node)}`,
      remedy: `check ${checks[impairment] ?? 'the load'} on ${name}. Until it recovers, it gets only the tasks that fit on no healthy node`,
      sinceMs: impairment === impairmentOf(stored) ? node.updatedAtMs : undefined,
    };
  });
}

/** This manager knows the health of its own node also while it can store nothing. */
function withOwnVerdict(node: NodeRow, { nodeId, impairment }: ProblemSources): NodeRow {
  const { description } = node.status;
  if (node.id !== nodeId || description === undefined || impairment === undefined) return node;
  const status = { ...node.status, description: { ...description, impairment } };
  return { ...node, status };
}
