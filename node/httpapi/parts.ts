import type { Random } from '../../common/pure/random.ts';
import type { Clock } from '../../common/ports/clock.ts';
import type { RequestContext } from '../../common/ports/cluster-api.ts';
import type { Log } from '../../common/ports/log.ts';
import type { NodeControl } from '../../common/ports/node-control.ts';
import type { NodeNetwork } from '../../proto/gen/dispatcher.ts';
import type { DoctorReport } from '../../proto/http/doctor-report.ts';
import type { ContainerAttachments } from '../../worker/attachments/port.ts';
import type { EngineHttp } from './engine-port.ts';

/** The product and the machine, as `version` and `info` show them. */
export interface ProductInfo {
  /** Of Shoal, `0.1.0`. */
  readonly version: string;
  readonly gitCommit: string;
  /** RFC 3339, or empty. */
  readonly buildTime: string;
  /** `24.21.0` */
  readonly nodeVersion: string;
  readonly hostname: string;
  /** As Go writes it: `amd64`, `arm64`. */
  readonly arch: string;
  /** As the kernel writes it: `x86_64`, `aarch64`. */
  readonly machine: string;
  readonly kernelVersion: string;
  readonly operatingSystem: string;
  readonly cpus: number;
  readonly memoryBytes: number;
}

/** What the API is made of. */
export interface ApiParts {
  readonly control: NodeControl;
  /** Resolves once the node has resumed the swarm that it was in before the daemon started, or has failed to. */
  readonly resumed?: Promise<void>;
  readonly engine: EngineHttp;
  /** Attaches containers to the cluster's networks. Returns undefined while the node is in no swarm. */
  readonly attachments?: () => ContainerAttachments | undefined;
  readonly clock: Clock;
  readonly log: Log;
  /** For the names of services that were given none. */
  readonly random: Random;
  /** The cluster's networks as this node last received them. A worker has no other source. */
  readonly nodeNetworks?: () => readonly NodeNetwork[];
  /** Without it there is no `/shoal/doctor`. */
  readonly doctor?: { run(context: RequestContext): Promise<DoctorReport> };
  readonly product: ProductInfo;
}
