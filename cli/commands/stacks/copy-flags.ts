// The options of `deploy` that choose what a copy gets.
import { looksLikeMoment, parseMoment } from '../../../common/pure/time/moment.ts';
import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import type { DeployRequest } from '../../../proto/http/stacks.ts';
import type { ComposeProject } from '../../compose/load/load.ts';
import { checkedAt } from '../backups/kept-id.ts';
import { usageError } from '../context.ts';

export interface CopyFlags {
  readonly dataFrom?: string;
  readonly at?: string;
  readonly service?: readonly string[];
  readonly allow?: DeployRequest['Allow'];
}

/** Fixes a time such as `10m ago`, so that the plan and the release mean the same one. */
export function dataFromOf(
  { dataFrom, at, service }: CopyFlags,
  nowMs: number,
): string | undefined {
  if (dataFrom === '') throw usageError('--data-from needs the name of a stack');
  if (dataFrom === undefined && (at ?? service) !== undefined)
    throw usageError(`${at === undefined ? '--service' : '--at'} needs --data-from STACK`);
  if (at === undefined) return dataFrom;
  return `${dataFrom}@${looksLikeMoment(at) ? formatRfc3339(parseMoment(at, nowMs)) : checkedAt(at)}`;
}

/** A copy of single services is for `exec` and `port-forward`, and its source has the ports. */
export function withoutPorts(project: ComposeProject, flags: CopyFlags): ComposeProject {
  if (flags.service === undefined || flags.allow?.includes('visitors')) return project;
  const services = Object.entries(project.model.services).map(
    ([name, service]) => [name, { ...service, ports: [] }] as const,
  );
  return { ...project, model: { ...project.model, services: Object.fromEntries(services) } };
}
