/** The context of a restored cluster. A restore takes over that of the lost cluster, and a rehearsal never does. */
import { printable } from '../../render/text.ts';
import type { ClusterSettings } from './ports.ts';
import { type ContextPlan, type HostPlan, refuseAny } from './up-plan.ts';
import { isClusterName } from '../../../common/pure/cluster/cluster-name.ts';

interface Wanted {
  /** The value of `--context`. */
  readonly given: string | undefined;
  readonly isRehearsal: boolean;
  /** The manager that the context leads to. */
  readonly first: HostPlan;
  readonly hosts: readonly string[];
}

/** The plan's sentence about a context that `--context` replaces. @throws CliError if it must stay */
export function contextNotice(settings: ClusterSettings, wanted: Wanted): string {
  const { given, isRehearsal, first } = wanted;
  if (given === undefined || !leadsElsewhere(settings, given, wanted)) return '';
  const present = printable(settings.context(given)?.host ?? '');
  if (isRehearsal || given === 'default')
    refuseAny([`context "${given}" exists, and leads to ${present}. Choose another --context`]);
  return ` The context "${given}" will lead to ${printable(first.destination)} instead of ${present}.`;
}

export function restoredContext(
  settings: ClusterSettings,
  wanted: Wanted,
  clusterId: string,
): ContextPlan {
  const name = wanted.given ?? recordedName(settings, clusterId) ?? freeName(settings, wanted);
  const host = `ssh://${wanted.first.destination}`;
  return { name, host: settings.context(name)?.host === host ? undefined : host, replaces: true };
}

/** The context that `cluster up` saved for the cluster, unless the user has pointed it elsewhere since. */
function recordedName(settings: ClusterSettings, clusterId: string): string | undefined {
  const record = settings.records().get(clusterId);
  if (record === undefined) return undefined;
  const hosts = [...record.destinations.values()];
  return leadsElsewhere(settings, record.context, { hosts }) ? undefined : record.context;
}

function freeName(settings: ClusterSettings, wanted: Wanted): string {
  const { hostname } = wanted.first.host;
  const base = wanted.isRehearsal ? 'rehearsal' : isClusterName(hostname) ? hostname : 'cluster';
  for (let number = 1; ; number += 1) {
    const name = number === 1 ? base : `${base.slice(0, 60)}-${number}`;
    if (!leadsElsewhere(settings, name, wanted)) return name;
  }
}

function leadsElsewhere(
  settings: ClusterSettings,
  name: string,
  { hosts }: Pick<Wanted, 'hosts'>,
): boolean {
  const present = settings.context(name)?.host;
  return present !== undefined && !hosts.some((host) => present === `ssh://${host}`);
}
