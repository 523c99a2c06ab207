import type { HostConfigBody } from '../../../common/ports/engine-api.ts';
import { parseHostOptions } from '../../../common/pure/labels/host-options.ts';
import { decodeUtf8 } from '../../../common/pure/text/utf8.ts';
import type {
  ContainerSpec,
  GenericResource,
  Privileges,
  TaskSpec,
} from '../../../proto/gen/specs.ts';

/** The privileges, swap settings and host options of a container. No label is read here, so an image's labels grant nothing. */
export function containerOptions(task: TaskSpec, container: ContainerSpec): HostConfigBody {
  const { swapBytes, memorySwappiness, limits } = task;
  const { privileges, hostOptions } = container;
  return {
    ...(privileges === undefined ? {} : { SecurityOpt: securityOptions(privileges) }),
    ...(swapBytes === undefined
      ? {}
      : { MemorySwap: swapBytes === -1 ? -1 : (limits?.memoryBytes ?? 0) + swapBytes }),
    ...(memorySwappiness === undefined ? {} : { MemorySwappiness: memorySwappiness }),
    ...parseHostOptions(hostOptions),
  };
}

/** One `DOCKER_RESOURCE_<KIND>` variable for each kind, with the count or the names that the task holds. */
export function resourceEnv(resources: readonly GenericResource[]): string[] {
  return [...Map.groupBy(resources, ({ kind }) => kind.toUpperCase())].map(([kind, held]) => {
    const values = held.map(({ name, count }) => (name === '' ? String(count) : name));
    return `DOCKER_RESOURCE_${kind}=${values.join(',')}`;
  });
}

function securityOptions(privileges: Privileges): string[] {
  const { seccompMode, seccompProfile } = privileges;
  const selinux = Object.entries({
    user: privileges.selinuxUser,
    role: privileges.selinuxRole,
    level: privileges.selinuxLevel,
    type: privileges.selinuxType,
  });
  return [
    ...(privileges.selinuxDisable ? ['label=disable'] : []),
    ...selinux.filter(([, value]) => value !== '').map(([part, value]) => `label=${part}:${value}`),
    ...(seccompMode === 'unconfined' ? ['seccomp=unconfined'] : []),
    ...(seccompMode === 'custom' ? [`seccomp=${decodeUtf8(seccompProfile).trim()}`] : []),
    ...(privileges.apparmorMode === 'disabled' ? ['apparmor=unconfined'] : []),
    ...(privileges.noNewPrivileges ? ['no-new-privileges=true'] : []),
  ];
}
