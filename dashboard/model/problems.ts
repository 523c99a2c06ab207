import type { NodeSummary, ServiceSummary } from '../../proto/http/cluster-summary.ts';
import type { VolumeProblem } from '../../proto/http/volume-problem.ts';
import type { Cluster } from './cluster.ts';
import {
  type Health,
  isJob,
  isProblem,
  nodeHealth,
  rolloutHealth,
  serviceHealth,
} from './health.ts';
import { hrefOf } from './route.ts';

export interface Problem {
  readonly health: Health;
  readonly subject: string;
  readonly href: string;
  readonly what: string;
  readonly why: string;
}

const warning: Health = { tone: 'warn', label: 'Warning' };

/** Lists what needs attention: failures before warnings, and nodes before the services that depend on them. */
export function findProblems({
  summary,
  nodes,
  services,
  volumeProblems,
}: Cluster): readonly Problem[] {
  const ofNodes = new Set(nodes.flatMap((node) => node.Warnings));
  const ofCluster = summary.Warnings.filter((why) => !ofNodes.has(why)).map((why) => ({
    health: warning,
    subject: 'This manager',
    href: hrefOf('nodes'),
    what: '',
    why,
  }));
  return [
    ...nodes.flatMap(nodeProblems),
    ...volumeProblems.map((problem) => volumeProblem(problem, services)),
    ...services.flatMap(serviceProblems),
    ...ofCluster,
  ].sort((left, right) => Number(right.health.tone === 'bad') - Number(left.health.tone === 'bad'));
}

function nodeProblems(node: NodeSummary): readonly Problem[] {
  const health = nodeHealth(node);
  const about = {
    subject: node.Hostname,
    href: hrefOf('nodes', node.ID),
    what: `${node.Role} node`,
  };
  if (!isProblem(health)) return node.Warnings.map((why) => ({ ...about, health: warning, why }));
  const why = node.State === 'ready' ? 'the leader cannot reach this manager' : node.Message;
  return [{ ...about, health, why }];
}

/** Volumes have no page, so the problem links to its first service. */
function volumeProblem(
  { Kind, Volume, Services, Message, Remedy }: VolumeProblem,
  services: readonly ServiceSummary[],
): Problem {
  const isBlocking = ['home-unavailable', 'needs-adoption', 'waiting'].includes(Kind);
  const service = services.find(({ Name }) => Services.includes(Name));
  return {
    health: isBlocking ? { tone: 'bad', label: 'Waiting' } : warning,
    subject: Volume || 'Backups',
    href: service === undefined ? hrefOf('services') : hrefOf('services', service.ID),
    what: Volume && 'volume',
    why: Remedy === '' ? Message : `${Message}: ${Remedy}`,
  };
}

function serviceProblems(service: ServiceSummary): readonly Problem[] {
  const health = serviceHealth(service);
  if (!isProblem(health)) return [];
  const isPaused = rolloutHealth(service)?.tone === 'bad';
  return [
    {
      health,
      subject: service.Name,
      href: hrefOf('services', service.ID),
      what: isJob(service) ? 'job' : `${service.Running} of ${service.Desired} running`,
      why: service.Error ?? (isPaused ? service.Update?.Message : undefined) ?? '',
    },
  ];
}
