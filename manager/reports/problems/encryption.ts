import { delayOf } from '../../mesh/obstacles.ts';
import { failingNodes, holdOf, stepText } from '../../mesh/status.ts';
import { meshOf } from '../../specs/nodes/mesh.ts';
import { clusterSubject, nodeSubject, type Finding, type ProblemSources } from './finding.ts';

/** Nodes that fail to encrypt, and a switch that is stuck or went back. */
export function encryptionFindings(sources: ProblemSources): readonly Finding[] {
  const ofNodes = failingNodes(sources.view, sources.nowMs).map((node): Finding => {
    const { cause, remedy } = delayOf(node);
    return {
      kind: 'node-not-encrypting',
      subject: nodeSubject(node),
      cause: `${cause}, and the other nodes send it only encrypted traffic`,
      remedy: `${remedy}; until then, move its tasks with "shoal node drain" and send it no visitors`,
    };
  });
  return [...ofNodes, ...stuckSwitch(sources), ...failedSwitch(sources)];
}

function stuckSwitch({ view, nowMs }: ProblemSources): readonly Finding[] {
  const mesh = meshOf(view);
  const hold = holdOf(view, nowMs);
  if (hold === undefined) return [];
  return [
    {
      kind: 'encryption-stuck',
      subject: clusterSubject,
      cause: `turning encryption ${mesh.wanted ? 'on' : 'off'} is stuck at ${stepText(mesh)}: ${hold.cause}`,
      remedy: `${hold.remedy}; the switch then continues`,
      sinceMs: mesh.sinceMs,
    },
  ];
}

/** The command that asked for the switch may have ended before it could say so. A cluster that stays encrypted has no problem. */
function failedSwitch({ view }: ProblemSources): readonly Finding[] {
  const { wanted, failure, remedy, sinceMs } = meshOf(view);
  if (failure === '' || wanted) return [];
  return [
    {
      kind: 'encryption-switch-failed',
      subject: clusterSubject,
      cause: `encryption could not be turned on: ${failure}`,
      remedy: `${remedy}. Run "shoal encryption on" to try again, or "shoal encryption off" to leave it off`,
      sinceMs,
    },
  ];
}
