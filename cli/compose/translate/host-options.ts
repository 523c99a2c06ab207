import { ComposeLabel, HostOptionLabel } from '../../../common/pure/labels/labels.ts';
import type { JsonRecord } from '../../../common/pure/text/json.ts';
import type { ComposeDeviceRequest, ComposeResources } from '../model.ts';
import type { Place } from './findings.ts';
import type { ServiceScope } from './scope.ts';

/** Translates the options of `docker run` that are `shoal.container.*` labels on a cluster. */
export function translateHostOptions({ service, place, labels }: ServiceScope): void {
  if (service.privileged === true) labels.set(HostOptionLabel.privileged, 'true');
  const shmBytes = place.at('shm_size').bytes(service.shm_size);
  if (shmBytes) labels.set(HostOptionLabel.shmSize, String(shmBytes));
  if (service.pid === 'host') labels.set(HostOptionLabel.pid, 'host');

  const devices = (service.devices ?? []).map(({ source, target = source, permissions = 'rwm' }) =>
    source.startsWith('/') ? `${source}:${target}:${permissions}` : source,
  );
  const requests = [
    ...(service.gpus ?? []),
    ...(service.deploy?.resources?.reservations?.devices ?? []),
  ];
  for (const [index, request] of requests.entries()) {
    const own = service.gpus?.length ?? 0;
    const here =
      index < own
        ? place.at('gpus', index)
        : place.at('deploy', 'resources', 'reservations', 'devices', index - own);
    const isPlain = request.capabilities?.every((name) => name === 'gpu') === true;
    here.ignoreOthers(request, `driver count device_ids ${isPlain ? 'capabilities' : ''}`);
  }
  devices.push(
    ...requests.flatMap(({ driver, device_ids: ids = [] }) => (driver === 'cdi' ? ids : [])),
  );
  const [gpus, ...more] = requests.filter(({ driver }) => driver !== 'cdi');
  if (more.length > 0)
    place.at(service.gpus ? 'gpus' : 'deploy').refused('only one request for GPUs is supported');
  if (gpus !== undefined) labels.set(HostOptionLabel.gpus, gpusValue(gpus));
  if (devices.length > 0) labels.set(HostOptionLabel.devices, devices.join(','));
  if (devices.length > 0 || gpus !== undefined) labels.set(ComposeLabel.sticky, 'true');
}

function gpusValue({ count = -1, device_ids: ids = [] }: ComposeDeviceRequest): string {
  if (ids.length > 0) return `device=${ids.join(',')}`;
  return count > 0 ? String(count) : 'all';
}

const selinuxFields: Readonly<Record<string, string>> = {
  user: 'User',
  role: 'Role',
  type: 'Type',
  level: 'Level',
};

/** Translates `security_opt`. An option that cannot be kept is refused, because the container would be less confined without it. */
export function translatePrivileges({ service, place, facts }: ServiceScope): JsonRecord {
  const privileges: Record<string, unknown> = {};
  const SELinuxContext: Record<string, unknown> = {};
  for (const [index, option] of (service.security_opt ?? []).entries()) {
    const here = place.at('security_opt', index);
    const [name = '', value = ''] = option.split(/[:=](.*)/s);
    const [part = '', partValue = ''] = value.split(/:(.*)/s);
    const field = Object.hasOwn(selinuxFields, part) ? selinuxFields[part] : undefined;
    if (name === 'no-new-privileges')
      privileges['NoNewPrivileges'] = !/^(?:0|f|F|false|False|FALSE)$/.test(value);
    else if (name === 'seccomp' && value === 'unconfined') privileges['Seccomp'] = { Mode: value };
    else if (name === 'seccomp' && value === 'builtin') privileges['Seccomp'] = { Mode: 'default' };
    else if (name === 'seccomp') {
      const profile = facts.readFile(value);
      if (profile instanceof Uint8Array)
        privileges['Seccomp'] = { Mode: 'custom', Profile: profile.toBase64() };
      else here.refused(profile.error);
    } else if (name === 'apparmor' && ['unconfined', 'docker-default'].includes(value))
      privileges['AppArmor'] = { Mode: value === 'unconfined' ? 'disabled' : 'default' };
    else if (name === 'label' && value === 'disable') SELinuxContext['Disable'] = true;
    else if (name === 'label' && field !== undefined) SELinuxContext[field] = partValue;
    else here.refused(`this ${name} option is not supported`);
  }
  return { ...privileges, SELinuxContext };
}

/** Translates the limits and reservations of `deploy.resources` and of the service's own keys. */
export function translateResources({ service, place }: ServiceScope): JsonRecord {
  const { limits = {}, reservations = {} } = service.deploy?.resources ?? {};
  const amounts = (given: ComposeResources, here: Place): JsonRecord => ({
    NanoCPUs: given.cpus === undefined ? undefined : Math.round(Number(given.cpus) * 1e9),
    MemoryBytes: here.bytes(given.memory),
    Pids: given.pids === -1 ? undefined : given.pids,
  });
  const own = {
    ...(service.cpus !== undefined && { cpus: service.cpus }),
    ...(service.mem_limit !== undefined && { memory: service.mem_limit }),
    ...(service.pids_limit !== undefined && { pids: service.pids_limit }),
  };
  const Limits = amounts({ ...own, ...limits }, place);
  const memory = service.mem_reservation;
  // Compose's limit counts memory and swap together.
  const total = place.at('memswap_limit').bytes(service.memswap_limit);
  return {
    Limits,
    Reservations: {
      ...amounts({ ...(memory !== undefined && { memory }), ...reservations }, place),
      GenericResources: reservations.generic_resources?.flatMap(({ discrete_resource_spec: one }) =>
        one ? { DiscreteResourceSpec: { Kind: one.kind, Value: one.value } } : [],
      ),
    },
    SwapBytes: total && total > 0 ? total - Number(Limits['MemoryBytes'] ?? 0) : total || undefined,
    MemorySwappiness: place.at('mem_swappiness').bytes(service.mem_swappiness),
  };
}
