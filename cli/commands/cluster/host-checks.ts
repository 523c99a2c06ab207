import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import { oldPackages } from '../../../common/pure/host/host-programs.ts';
import { snapEngine } from '../../../common/pure/docker/snap-engine.ts';
import { printable } from '../../render/text.ts';
import type { Member } from './membership.ts';
import type { ShoalPackages } from './ports.ts';
import { compareVersions } from './roll-nodes.ts';
import type { Host, Survey } from './survey.ts';

/** The space for the packages, their downloads and a first image. */
const freeBytesMin = 1_000_000_000;

export function memberOf({ info }: Host, { cluster }: Survey): Member | undefined {
  return cluster?.members.find(({ id }) => id === info?.nodeId);
}

export function isMember(host: Host, survey: Survey): boolean {
  return memberOf(host, survey) !== undefined;
}

/** True for the entry that a failed join has left. The host's next join takes it over, or the cluster removes it. */
export function isFailedJoin({ id, hostname }: Member, hosts: readonly Host[]): boolean {
  return hostname === '' && !hosts.some(({ info }) => info?.nodeId === id);
}

export function needsInstallation(host: Host, { version }: ShoalPackages): boolean {
  return host.version !== version || !host.hasEngine || host.isHalfInstalled;
}

/** Says why hosts cannot be used, one line for each cause. */
export function hostProblems(survey: Survey, packages: ShoalPackages): readonly string[] {
  const lines = (host: Host, problems: readonly (string | false | undefined)[]): string[] =>
    problems.flatMap((problem) => (problem ? printable(`${host.destination}: ${problem}`) : []));
  const versionProblem = ({ version }: Host): string | false =>
    version !== packages.version &&
    `it runs Shoal ${version}, and this is ${packages.version}. Run "shoal cluster upgrade" first, with the newer of the two`;
  const named = survey.hosts.flatMap((host, index) => {
    const twin = survey.hosts.slice(0, index).find(({ machine }) => machine === host.machine);
    if (twin !== undefined) return lines(host, [`it is the same machine as ${twin.destination}`]);
    if (isMember(host, survey)) return lines(host, [versionProblem(host)]);
    if (host.hasIdentity) return lines(host, [strangerProblem(host)]);
    return lines(host, [
      !host.hasSystemd && 'it does not run systemd',
      host.hasSnapEngine && `${snapEngine.problem}. To use the host, ${snapEngine.remedy}`,
      host.isInDockerSwarm &&
        'its engine is in a Docker swarm, which uses the same ports. Move the swarm with "shoal import swarm", or run "docker swarm leave" there',
      ...oldPackages(host.versions).map(
        ({ isStrict, problem }) =>
          isStrict && `${problem}. Use a newer release of its distribution`,
      ),
      nameProblem(host, survey),
      needsInstallation(host, packages) && installationProblem(host, packages),
    ]);
  });
  const others = survey.others.filter((host) => isMember(host, survey));
  return [
    ...survey.failures,
    ...named,
    ...others.flatMap((host) => lines(host, [versionProblem(host)])),
  ];
}

function strangerProblem({ info, version, dataRoot }: Host): string {
  if (version === '')
    return `${dataRoot} holds a node of an earlier installation. Install Shoal there to run that node again, or move the directory away`;
  if (info === undefined)
    return 'it is in a Shoal cluster, and its daemon is stopped. Run "systemctl start shoal" there';
  if (info.swarmState === 'locked') return 'it is a locked manager. Run "shoal unlock" there';
  if (info.swarmState !== 'active')
    return `it is in a Shoal cluster, in the state "${info.swarmState}". See "shoal status" there`;
  return 'it is in another Shoal cluster. Run "shoal leave" there; or, to add the other hosts to its cluster, name a manager of that first';
}

function nameProblem(host: Host, { hosts, cluster }: Survey): string | false {
  const namesake = hosts.find(({ hostname }) => hostname === host.hostname);
  // A node that is down may be this machine before it was reinstalled.
  const isTaken = cluster?.members.some(
    ({ hostname, state }) => hostname === host.hostname && state !== 'down',
  );
  if (namesake === host && isTaken !== true) return false;
  const owner = namesake === host ? 'a node of the cluster' : (namesake?.destination ?? '');
  return `${owner} has the same host name, "${host.hostname}". Rename one with "hostnamectl set-hostname"`;
}

function installationProblem(host: Host, packages: ShoalPackages): string | undefined {
  if (host.architecture === '')
    return `it has no apt. Install a Docker Engine and Shoal ${packages.version} with its systemd unit there yourself`;
  if (host.version !== '' && !host.isPackaged)
    return `its Shoal ${host.version} is not from a Debian package. Uninstall it, or install a Docker Engine and Shoal ${packages.version} there yourself`;
  if (host.version !== '' && compareVersions(host.version, packages.version) > 0)
    return `it has Shoal ${host.version}, which is newer than this ${packages.version}`;
  if (host.freeBytes < freeBytesMin)
    return `its disk has ${humanBytes(host.freeBytes)} free, and the installation needs ${humanBytes(freeBytesMin)}`;
  return packages.missing(host.architecture);
}
