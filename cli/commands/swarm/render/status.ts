import { untilPromotedText } from '../../../../common/pure/cluster/reason-formats.ts';
import { counted } from '../../../../common/pure/text/phrases.ts';
import { parseRfc3339 } from '../../../../common/pure/time/rfc3339.ts';
import type { EncryptionStatus } from '../../../../proto/http/encryption.ts';
import type { FloatingAddressInfo } from '../../../../proto/http/addresses.ts';
import type { Problem } from '../../../../proto/http/problems.ts';
import type { Risk } from '../../../../proto/http/risks.ts';
import type { VolumeProblem } from '../../../../proto/http/volume-problem.ts';
import { humanAgo } from '../../../render/age.ts';
import { stateText } from '../../encryption/render/encryption.ts';
import { addressLine } from '../../address/render/addresses.ts';
import { managerText, sortNodes } from '../../node/render/node-list.ts';
import { renderRisks } from '../../risk/render/risks.ts';
import { portsText, replicasText, sortServices } from '../../service/render/service-list.ts';
import { renderTable } from '../../../render/table.ts';
import { familiarImage, printable } from '../../../render/text.ts';
import type { InfoView, NodeView, ServiceView, TaskView } from '../../../render/views.ts';
import { copyFacts } from '../../volumes/render/volume-changes.ts';
import {
  effectLines,
  groupProblems,
  type ProblemGroup,
} from '../../../../proto/http/problem-groups.ts';
import type { StackMaintenance } from '../../../../proto/http/routes.ts';
import { maintenanceText } from '../../stacks/render/maintenance.ts';

/** Maximum number of problems that `status` lists; the rest are only counted. */
const problemsMax = 20;

const rehearsalNote =
  'This cluster is a rehearsal: it takes no backups, and runs no cron job, notifier or ACME order.\n';

/**
 * The data that `status` fetches from the daemon. The lists are empty on a node that is not a
 * manager.
 */
export interface StatusView {
  /** The cluster's name, or else its context or address. */
  readonly cluster?: string | undefined;
  readonly info: InfoView;
  readonly nodes: readonly NodeView[];
  readonly services: readonly ServiceView[];
  /** The service ids of each stack that is only counted. */
  readonly folded?: readonly (readonly string[])[];
  /** At least the tasks of the services whose update is unfinished. */
  readonly tasks: readonly TaskView[];
  readonly isRehearsal: boolean | undefined;
  readonly encryption: EncryptionStatus | undefined;
  readonly addresses?: readonly FloatingAddressInfo[] | undefined;
  readonly maintenance?: readonly StackMaintenance[] | undefined;
  readonly problems: readonly Problem[];
  /** Lists each effect like a cause, with its own remedy. */
  readonly all?: boolean | undefined;
  readonly risks: readonly Risk[] | undefined;
  /** They have the sizes of the copies that a user has to choose from. */
  readonly volumeProblems: readonly VolumeProblem[];
  /** Whether a manager listed the problems, so that an empty list really means that there are none. */
  readonly isKnown: boolean;
  /** Wall time, in milliseconds since the Unix epoch. */
  readonly nowMs: number;
}

/** The screen of `status`: this node, the swarm, its managers, its services, and what is wrong. */
export function renderStatus(status: StatusView): string {
  const sections = [
    renderFacts(status),
    status.isRehearsal === true ? rehearsalNote : '',
    status.services.length === 0 ? '' : renderServices(status),
    status.services.map(canaryNote).join(''),
    status.services.map(restartNote).join(''),
    (status.maintenance ?? []).map(maintenanceText).join(''),
    renderProblems(status),
    helpHint(status.problems),
    renderRisks(status.risks ?? []),
  ];
  return sections.filter((section) => section !== '').join('\n');
}

function renderFacts({ addresses = [], cluster, encryption, info, nodes }: StatusView): string {
  const facts = [
    ...(cluster === undefined ? [] : [['Cluster', cluster] as const]),
    ['Node', nodeText(info)],
    ['Engine', info.engineVersion || 'unavailable'],
    ['Swarm', swarmText(info)],
    ...(encryption && encryption.State !== 'off'
      ? [['Traffic', stateText(encryption)] as const]
      : []),
    ...addresses.map((one) => ['Address', addressLine(one)] as const),
    ...managerLines(info, nodes).map(
      (line, index) => [index === 0 ? 'Managers' : '', line] as const,
    ),
  ] as const;
  return facts.map(([name, text]) => `${name.padEnd(10)}${printable(text)}\n`).join('');
}

function nodeText(info: InfoView): string {
  const details = [info.nodeId, info.nodeAddress].filter((text) => text !== '');
  return details.length === 0 ? info.hostname : `${info.hostname} (${details.join(', ')})`;
}

function swarmText(info: InfoView): string {
  if (info.swarmState === 'inactive')
    return 'inactive: start one with "shoal init", or join one with "shoal join"';
  if (info.swarmState !== 'active') return info.swarmState;
  if (!info.isManager) return 'active, this node is a worker: ask a manager for more';
  // A manager that is waiting for a leader reports no counts.
  if (info.nodes === 0) return 'active';
  const cluster = info.clusterId === '' ? '' : ` ${info.clusterId}`;
  return `active${cluster}, ${counted(info.nodes, 'node')}, ${counted(info.managers, 'manager')}`;
}

function managerLines(info: InfoView, nodes: readonly NodeView[]): readonly string[] {
  const managers = sortNodes(nodes).filter((node) => node.manager !== undefined);
  if (managers.length === 0) return info.remoteManagers;
  return managers.map((node) => {
    const self = node.id === info.nodeId ? ', this node' : '';
    const address = node.manager?.address ?? '';
    return `${node.hostname} ${address} (${managerText(node).toLowerCase()}${self})`;
  });
}

function renderServices({ services, nodes, tasks, folded = [] }: StatusView): string {
  const hidden = new Set(folded.flat());
  const shown = services.filter(({ id }) => !hidden.has(id));
  const summary = `${counted(folded.length, 'healthy stack')} with ${counted(hidden.size, 'service')}: see "shoal status --all"\n`;
  if (shown.length === 0) return summary;
  const down = new Set(nodes.filter(({ state }) => state === 'down').map(({ id }) => id));
  const running = Map.groupBy(
    tasks.filter(({ state, nodeId }) => state === 'running' && !down.has(nodeId)),
    ({ serviceId }) => serviceId,
  );
  const table = renderTable(
    ['SERVICE', 'MODE', 'REPLICAS', 'IMAGE', 'PORTS'],
    sortServices(shown).map((service) => [
      service.name,
      service.mode,
      service.isAsleep ? 'asleep' : replicasText(service),
      imageText(service, running.get(service.id) ?? []),
      portsText(service.ports),
    ]),
  );
  return hidden.size === 0 ? table : `${table}… and ${summary}`;
}

function canaryNote({ name, updateState, updateMessage }: ServiceView): string {
  if (updateState !== 'updating' || !updateMessage.endsWith(untilPromotedText)) return '';
  const note = `The canary of ${name} waits for you: run "shoal service promote ${name}", or cancel it with "shoal service rollback ${name}".`;
  return `${printable(note)}\n`;
}

/** The gap of an update that stops first is no problem yet, but its users notice it. */
function restartNote({ name, updateState, status }: ServiceView): string {
  const isUpdating = updateState === 'updating' || updateState === 'rollback_started';
  if (!isUpdating || status?.running !== 0 || status.desired === 0) return '';
  const note = `${name} is being updated, and no task of it runs yet: see "shoal explain ${name}".`;
  return `${printable(note)}\n`;
}

/** The images that run. The image of an unfinished update is named as wanted. */
function imageText(service: ServiceView, running: readonly TaskView[]): string {
  const wanted = familiarImage(service.image);
  const images = [...new Set(running.map(({ image }) => familiarImage(image)))].toSorted();
  if (images.every((image) => image === wanted)) return wanted;
  return `${images.join(', ')} (wanted: ${wanted})`;
}

function renderProblems(status: StatusView): string {
  const { problems, isKnown, all } = status;
  const groups = groupProblems(problems).flatMap<Omit<ProblemGroup, 'level'>>((group) =>
    all ? [group.cause, ...group.effects].map((cause) => ({ cause, effects: [] })) : [group],
  );
  const { open, planned } = Object.groupBy(groups, ({ cause }) =>
    cause.Maintenance ? 'planned' : 'open',
  );
  const none = isKnown ? 'No problems.\n' : '';
  const maintenance = planned ? `Maintenance:\n${renderGroups(planned, status)}\n` : '';
  return maintenance + (open ? `Problems:\n${renderGroups(open, status)}` : none);
}

/** Names the kinds of the open problems, which their causes do not show. */
function helpHint(problems: readonly Problem[]): string {
  const open = groupProblems(problems).filter(({ cause }) => !cause.Maintenance);
  const kinds = [...new Set(open.slice(0, problemsMax).map(({ cause }) => printable(cause.Kind)))];
  const commands = kinds.map((kind) => `"shoal help ${kind}"`);
  return kinds.length === 0 ? '' : `To read more, run ${commands.join(' or ')}.\n`;
}

function renderGroups(groups: readonly Omit<ProblemGroup, 'level'>[], status: StatusView): string {
  const shown = groups.slice(0, status.all ? Infinity : problemsMax).map(({ cause, effects }) => {
    const lines = [...problemLines(cause, status), ...effectLines(effects)];
    if (effects.some(({ Remedy }) => Remedy !== ''))
      lines.push('"shoal status --all" shows each effect with its own remedy');
    return `  ${lines.map(printable).join('\n    ')}\n`;
  });
  const hidden = groups.length - shown.length;
  const rest = hidden === 0 ? '' : `  … and ${String(hidden)} more: see "shoal status --json"\n`;
  return shown.join('') + rest;
}

function problemLines(
  { Kind, Subject, Cause, Since, Remedy }: Problem,
  { volumeProblems, nowMs }: StatusView,
): readonly string[] {
  const ofVolume = volumeProblems.find(
    (one) => Kind === `volume-${one.Kind}` && one.Volume === Subject.Name,
  );
  const copies = (ofVolume?.Copies ?? []).map((copy) => {
    const state = copy.State === 'local' ? '' : ` (${copy.State})`;
    return `${copy.Node}${state}: ${copyFacts(copy, nowMs)}`;
  });
  const sinceMs = parseRfc3339(Since) ?? nowMs;
  const since = nowMs - sinceMs < 1000 ? '' : ` (since ${humanAgo(sinceMs, nowMs)})`;
  return [`${Cause}${since}`, ...copies, Remedy].filter((line) => line !== '');
}
