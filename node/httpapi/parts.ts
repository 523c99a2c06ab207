import type { Random } from '../../common/pure/random.ts';
import type { Clock } from '../../common/ports/clock.ts';
import type { RequestContext } from '../../proto/ports/cluster-api.ts';
import type { Log } from '../../common/ports/log.ts';
import type { NodeControl } from '../../proto/ports/node-control.ts';
import type { NodeNetwork } from '../../proto/gen/dispatcher.ts';
import type { DoctorReport } from '../../proto/http/doctor-report.ts';
import type { ContainerAttachments } from '../../worker/attachments/port.ts';
import type { BuildRoom } from '../../proto/ports/build-api.ts';
import type { EngineHttp } from './engine-port.ts';
import type { VolumeRemovals } from '../../proto/ports/volume-host.ts';

/** Shoal's version and the host's details, for `/version` and `/info`. */
export interface ProductInfo {
  /** Shoal's version, such as `0.1.0`. */
  readonly version: string;
  readonly gitCommit: string;
  /** The build time in RFC 3339, or empty. */
  readonly buildTime: string;
  /** The Node.js version, such as `26.15.1`. */
  readonly nodeVersion: string;
  readonly hostname: string;
  /** The CPU architecture in Go's notation: `amd64`, `arm64`. */
  readonly arch: string;
  /** The CPU architecture in the kernel's notation: `x86_64`, `aarch64`. */
  readonly machine: string;
  readonly kernelVersion: string;
  readonly operatingSystem: string;
  readonly cpus: number;
  readonly memoryBytes: number;
}

/** The dependencies of the API's route handlers. */
export interface ApiParts {
  readonly control: NodeControl;
  /** Resolves once the node has resumed the swarm that it was in before the daemon started, or has failed to. */
  readonly resumed?: Promise<void>;
  readonly engine: EngineHttp;
  /** Attaches containers to the cluster's networks. Returns undefined while the node is in no swarm. */
  readonly attachments?: () => ContainerAttachments | undefined;
  /** Returns undefined while the node is in no swarm. */
  readonly worker?: () =>
    | { readonly volumes: VolumeRemovals | undefined; readonly buildRoom: BuildRoom | undefined }
    | undefined;
  /** Checks at once whether the data root has the free space for changes. */
  readonly pollDisk?: () => Promise<void>;
  readonly clock: Clock;
  readonly log: Log;
  /** Generates names for services that are created without one. */
  readonly random: Random;
  /** The cluster's networks as this node last received them. A worker has no other source. */
  readonly nodeNetworks?: () => readonly NodeNetwork[];
  /** Runs `shoal doctor`. If absent, the route `/shoal/doctor` is not served. */
  readonly doctor?: { run(context: RequestContext): Promise<DoctorReport> };
  readonly product: ProductInfo;
}
