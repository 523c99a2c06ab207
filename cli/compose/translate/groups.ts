// Finds the services that need each other on one node. It sees the whole project, also if only some services are released.
import { groupLabel, labelWord } from '../../../common/pure/labels/labels.ts';
import { isHiddenFromTraefik } from '../../../common/pure/stacks/proxy-marks.ts';
import { holdsNoData } from '../../../common/pure/volumes/system-paths.ts';
import type { ReleaseGroup, ReleaseLink } from '../../../proto/http/release-request.ts';
import type { ComposeModel, ComposeMount, ComposeService } from '../model.ts';
import { configTexts } from './config-texts.ts';
import { readExtension } from './extension.ts';
import { Place } from './findings.ts';
import { objectName } from './names.ts';
import type { ProjectFacts } from './scope.ts';
import { labelsOf, proxiesOf, settingsOf, socketUsers, type SocketUser } from './socket-users.ts';

type Entry = readonly [name: string, service: ComposeService];

/** A link, and the services that have it. */
interface Bond extends ReleaseLink {
  readonly names: readonly string[];
  readonly hub?: string | undefined;
}

/** Paths through which a service reaches its host or kernel, and not another service. */
const hostOwned =
  /^\/(?:$|(?:proc|sys|etc|(?:usr\/)?lib|var\/lib\/docker|(?:var\/)?run\/(?:dbus|udev|systemd))(?:\/|$)|dev(?!\/shm)(?:\/|$))|docker\.sock$/;

/** Returns the `Group` of each service. */
export function findGroups(
  model: ComposeModel,
  facts: ProjectFacts,
): ReadonlyMap<string, ReleaseGroup> {
  const all = Object.entries(model.services);
  const placed = all.filter(([, { deploy }]) => deploy?.mode?.startsWith('global') !== true);
  const willing = placed.filter(([, service]) => !hasOptedOut(service));
  const users = socketUsers(model, facts).filter((user) =>
    willing.some(([name]) => name === user.name),
  );
  const inner = [
    ...users.map((user) => socketBond(user, willing)),
    hostBond(model, facts, willing),
    ...pathBonds(model, facts, willing),
    ...requiredBonds(model, placed),
  ].filter(({ names }) => names.length > 1);
  const bonds = [...inner, ...willing.flatMap((entry) => networkBonds(model, entry, users))];
  return new Map(
    all.map(([name]) => {
      const Links = bonds
        .filter(({ names }) => names.includes(name))
        .map(({ Key, Network, Role, Reason, hub }): ReleaseLink => ({
          Key,
          Network,
          Reason,
          Role: hub === name ? 'hub' : Role,
        }));
      return [name, { Links, ...wishesOf(model, othersWith(name, inner)) }];
    }),
  );
}

function hasOptedOut({ labels, deploy, 'x-shoal': extension }: ComposeService): boolean {
  const typed = readExtension(extension, new Place([])).labels;
  return (
    labelWord(
      new Map([...Object.entries({ ...labels, ...deploy?.labels }), ...typed]),
      groupLabel,
    ) === 'none'
  );
}

function namesOf(
  entries: readonly Entry[],
  test: (service: ComposeService, name: string) => boolean,
): string[] {
  return entries.filter(([name, service]) => test(service, name)).map(([name]) => name);
}

function socketReason({ name, proxy }: SocketUser): string {
  return `${name} ${proxy ? 'routes only to' : 'sees only'} the containers on the node of its Docker socket`;
}

function socketBond(user: SocketUser, entries: readonly Entry[]): Bond {
  const own = new Set([user.name, ...user.relays]);
  return {
    Key: `socket/${user.name}`,
    Role: 'member',
    Reason: socketReason(user),
    names: namesOf(entries, (service, name) => own.has(name) || user.finds(service)),
    hub: user.proxy && user.name,
  };
}

/** The links between a proxy and the services of other stacks. A proxy on the host network reaches all networks. */
function networkBonds(
  model: ComposeModel,
  [name, service]: Entry,
  users: readonly SocketUser[],
): readonly Bond[] {
  const networks = Object.keys(service.networks ?? {}).flatMap(
    (key) => model.networks?.[key] ?? [],
  );
  const all = networks.map((network) => objectName(network.name));
  const external = all.filter((_, index) => networks[index]?.external === true);
  const bonds = (keys: readonly string[], on: readonly string[], Reason = ''): Bond[] =>
    keys.flatMap((Key) =>
      on.map((Network) => ({
        Key,
        Network,
        Reason,
        Role: Reason ? 'hub' : 'guest',
        names: [name],
      })),
    );
  const user = users.find((one) => one.name === name);
  if (user?.proxy !== undefined)
    return bonds(
      [user.proxy, ...(user.takesAll ? ['any'] : [])],
      service.network_mode === 'host' ? ['host'] : all,
      socketReason(user),
    );
  return [
    ...bonds(proxiesOf(service), [...all, 'host']),
    ...bonds(isHiddenFromTraefik(labelsOf(service)) ? [] : ['any'], external),
  ];
}

function hostBond(model: ComposeModel, facts: ProjectFacts, entries: readonly Entry[]): Bond {
  const isOnHost = ({ network_mode }: ComposeService): boolean => network_mode === 'host';
  const filesOf = ({ volumes = [], configs }: ComposeService, name: string): readonly string[] => {
    const paths = volumes
      .filter((mount) => mount.type === 'bind' && facts.projectMount(name, mount) !== undefined)
      .flatMap(({ source }) => source ?? []);
    return configTexts(model, facts, paths, configs);
  };
  const callsHost = (service: ComposeService, name: string): boolean =>
    /host\.docker\.internal|host-gateway|\b172\.17\.0\.1\b/.test(
      [settingsOf(service), ...(service.extra_hosts ?? []), ...filesOf(service, name)].join('\n'),
    );
  const hasHost = entries.some(([, service]) => isOnHost(service));
  return {
    Key: 'host',
    Role: 'member',
    Reason:
      'host.docker.internal and localhost reach a service on the host network only from its own node',
    names: hasHost
      ? namesOf(entries, (service, name) => isOnHost(service) || callsHost(service, name))
      : [],
  };
}

/** Other paths and volumes have a home, which keeps their services together. */
function pathBonds(
  model: ComposeModel,
  facts: ProjectFacts,
  entries: readonly Entry[],
): readonly Bond[] {
  const uses = entries.flatMap(([name, { volumes = [] }]) =>
    volumes.flatMap((mount) => {
      const isBind = mount.type === 'bind';
      const path = (isBind ? mount.source : deviceOf(model, mount))
        ?.replace(/(?<=.)\/+$/, '')
        .replace(/^\/var(?=\/run)/, '');
      if (
        path === undefined ||
        (isBind && (hostOwned.test(path) || facts.projectMount(name, mount)))
      )
        return [];
      const isWritten = mount.read_only !== true;
      return { name, path, isWritten, hasHome: isBind && !holdsNoData(path, !isWritten) };
    }),
  );
  return [...new Set(uses.map(({ path }) => path))].flatMap((path) => {
    const within = uses.filter((use) => `${use.path}/`.startsWith(`${path}/`));
    if (within.every(({ hasHome }) => hasHome) || !within.some(({ isWritten }) => isWritten))
      return [];
    const names = [...new Set(within.map(({ name }) => name))];
    return { Key: `path/${path}`, Role: 'member', Reason: `each node has its own ${path}`, names };
  });
}

/** The device of a volume, unless it is a network share. Each tmpfs is a device of its own. */
function deviceOf(model: ComposeModel, { source = '' }: ComposeMount): string | undefined {
  const {
    name,
    driver = 'local',
    driver_opts: { device = '', type } = {},
  } = model.volumes?.[source] ?? {};
  if (driver !== 'local') return undefined;
  if (type === 'tmpfs') return `volume ${name}`;
  return /^\/(?!\/)/.test(device) ? device : undefined;
}

function requiredBonds(model: ComposeModel, entries: readonly Entry[]): readonly Bond[] {
  return entries.map(([target, { container_name = `${model.name}-${target}-1` }]) => {
    const references = new Set([`service:${target}`, `container:${container_name}`]);
    const refers = ({ network_mode, ipc, pid, volumes_from = [] }: ComposeService): boolean =>
      [
        network_mode,
        ipc,
        pid,
        ...volumes_from.map((one) =>
          one.replace(/:r[ow]$/, '').replace(/^(?!container:|service:)/, 'service:'),
        ),
      ].some((one) => references.has(one ?? ''));
    return {
      Key: `container/${target}`,
      Role: 'required',
      Reason: `the namespaces and mounts of ${target} can be shared only on its node`,
      names: namesOf(entries, (service, name) => name === target || refers(service)),
    };
  });
}

function othersWith(name: string, bonds: readonly Bond[]): readonly string[] {
  const members = new Set([name]);
  const open = new Set(bonds);
  for (const member of members) {
    for (const bond of [...open].filter(({ names }) => names.includes(member))) {
      open.delete(bond);
      for (const other of bond.names) members.add(other);
    }
  }
  return [...members].slice(1);
}

function wishesOf(model: ComposeModel, names: readonly string[]): Omit<ReleaseGroup, 'Links'> {
  const services = names.flatMap((name) => model.services[name] ?? []);
  const volumes = services
    .flatMap((service) => service.volumes ?? [])
    .flatMap(
      ({ source = '' }) => model.volumes?.[source]?.name ?? (source.startsWith('/') ? source : []),
    );
  return {
    Constraints: [
      ...new Set(services.flatMap(({ deploy }) => deploy?.placement?.constraints ?? [])),
    ],
    Volumes: [...new Set(volumes)],
  };
}
