import { isNameServer } from '../../../common/pure/net/name-server.ts';
import {
  type ContainerSpec,
  type HealthConfig,
  type Mount,
  MountType,
} from '../../../proto/gen/specs.ts';
import type * as Docker from '../../../proto/http/docker-specs.ts';
import type { JsonRecord } from '../../../common/pure/text/json.ts';
import { isEmptyRecord, omit } from '../../../proto/http/omit.ts';
import type { SparseFields } from '../../../proto/http/sparse.ts';
import { writeFileReferences } from './file-references.ts';
import { writePrivileges } from './privileges.ts';
import { mountTypeNames, enumName } from './enum-names.ts';
import { jsonInteger } from '../../../common/pure/text/wide-integer.ts';

/** Formats a ContainerSpec for the Docker API. Registry credentials are never included. */
export function writeContainerSpec(container: ContainerSpec): JsonRecord {
  return {
    Image: omit.text(container.image),
    Labels: omit.emptyMap(container.labels),
    Command: omit.empty(container.command),
    Args: omit.empty(container.args),
    Hostname: omit.text(container.hostname),
    Env: omit.empty(container.env),
    Dir: omit.text(container.dir),
    User: omit.text(container.user),
    Groups: omit.empty(container.groups),
    Privileges: writePrivileges(container.privileges),
    Init: container.init,
    StopSignal: omit.text(container.stopSignal),
    TTY: omit.no(container.tty),
    OpenStdin: omit.no(container.openStdin),
    ReadOnly: omit.no(container.readOnly),
    Mounts: omit.empty(container.mounts.map(writeMount)),
    StopGracePeriod: container.stopGracePeriodNs,
    Healthcheck: writeHealthcheck(container.healthcheck),
    Hosts: omit.empty(container.hosts),
    DNSConfig:
      container.dns === undefined
        ? undefined
        : {
            // An earlier release stored name servers without validation, so drop the invalid ones.
            Nameservers: omit.empty(container.dns.nameservers.filter(isNameServer)),
            Search: omit.empty(container.dns.search),
            Options: omit.empty(container.dns.options),
          },
    Secrets: writeFileReferences(container.secrets, 'Secret'),
    Configs: writeFileReferences(container.configs, 'Config'),
    // Like swarm mode, show `default` when the isolation is left to the engine.
    Isolation: container.isolation === '' ? 'default' : container.isolation,
    Sysctls: omit.emptyMap(container.sysctls),
    CapabilityAdd: omit.empty(container.capabilityAdd),
    CapabilityDrop: omit.empty(container.capabilityDrop),
    Ulimits: omit.empty(
      container.ulimits.map(({ name, soft, softDigits, hard, hardDigits }) => ({
        Name: name,
        Hard: jsonInteger(hard, hardDigits),
        Soft: jsonInteger(soft, softDigits),
      })),
    ),
    OomScoreAdj: omit.zero(container.oomScoreAdj),
  };
}

function writeMount(mount: Mount): JsonRecord {
  return {
    Type: enumName(mountTypeNames, mount.type),
    Source: omit.text(mount.source),
    Target: omit.text(mount.target),
    ReadOnly: omit.no(mount.readOnly),
    Consistency: omit.text(mount.consistency),
    BindOptions: omitEmpty({
      Propagation: omit.text(mount.bindPropagation),
      NonRecursive: omit.no(mount.bindNonRecursive),
      CreateMountpoint: omit.no(mount.bindCreateMountpoint),
    }),
    VolumeOptions: writeVolumeOptions(mount),
    TmpfsOptions:
      mount.type === MountType.tmpfs
        ? omitEmpty({
            SizeBytes: omit.zero(mount.tmpfsSizeBytes),
            Mode: omit.zero(mount.tmpfsMode),
            Options: omit.empty(mount.tmpfsOptions.map((option) => option.split('='))),
          })
        : undefined,
  };
}

/**
 * Formats a mount's volume options. Clients always send a driver name with driver options, even an
 * empty one.
 */
function writeVolumeOptions(mount: Mount): JsonRecord | undefined {
  const driver = {
    Name: omit.text(mount.volumeDriver),
    Options: omit.emptyMap(mount.volumeDriverOptions),
  };
  const options = {
    NoCopy: omit.no(mount.volumeNoCopy),
    Labels: omit.emptyMap(mount.volumeLabels),
    Subpath: omit.text(mount.volumeSubpath),
    DriverConfig: omitEmpty(driver),
  };
  return isEmptyRecord(options) ? undefined : { ...options, DriverConfig: driver };
}

function omitEmpty(record: JsonRecord): JsonRecord | undefined {
  return isEmptyRecord(record) ? undefined : record;
}

function writeHealthcheck(
  health: HealthConfig | undefined,
): SparseFields<Docker.Healthcheck> | undefined {
  if (health === undefined) return undefined;
  return {
    Test: omit.empty(health.test),
    Interval: omit.zero(health.intervalNs),
    Timeout: omit.zero(health.timeoutNs),
    StartPeriod: omit.zero(health.startPeriodNs),
    StartInterval: omit.zero(health.startIntervalNs),
    Retries: omit.zero(health.retries),
  };
}
