// The swarm objects of the Docker API, as Shoal and swarm mode serve them. They may have more fields.
import type { Amounts, EndpointSpec, Labels, Port, ServiceSpec, TaskSpec } from './docker-specs.ts';

export interface Versioned {
  readonly ID: string;
  readonly Version: { readonly Index: number };
  readonly CreatedAt: string;
  readonly UpdatedAt: string;
}

export interface Service extends Versioned {
  readonly Spec: ServiceSpec;
  readonly PreviousSpec?: ServiceSpec;
  readonly Endpoint?: {
    readonly Spec?: EndpointSpec;
    readonly Ports?: readonly Port[];
    readonly VirtualIPs?: readonly object[];
  };
  readonly UpdateStatus?: UpdateStatus;
  readonly ServiceStatus?: {
    readonly RunningTasks: number;
    readonly DesiredTasks: number;
    readonly CompletedTasks?: number;
  };
  readonly JobStatus?: object;
  readonly Autoscaling?: Autoscaling;
}

export interface UpdateStatus {
  readonly State?: string;
  readonly StartedAt?: string;
  readonly CompletedAt?: string;
  readonly Message?: string;
}

/** Shoal's addition, for the `shoal.scale.*` labels. */
export interface Autoscaling {
  readonly Min: number;
  readonly Max: number;
  readonly Requests?: number;
  readonly Rate?: number;
  readonly CPUPercent?: number;
  readonly DownAfterSeconds: number;
  readonly IdleSeconds?: number;
  readonly Asleep?: boolean;
  readonly ChangedAt?: string;
  readonly Reason?: string;
}

export interface Task extends Versioned {
  readonly ServiceID?: string;
  readonly NodeID?: string;
  readonly Slot?: number;
  readonly JobIteration?: { readonly Index?: number };
  readonly Spec: TaskSpec;
  readonly DesiredState: string;
  readonly Status: TaskStatus;
  readonly NetworksAttachments?: readonly {
    readonly Network: {
      readonly ID: string;
      readonly Spec: { readonly IPAMOptions?: { readonly Configs?: readonly object[] } };
    };
  }[];
}

export interface TaskStatus {
  readonly State: string;
  readonly Timestamp: string;
  readonly Message?: string;
  readonly Err?: string;
  /** Shoal's addition: the last failed health check, with its output. */
  readonly Output?: string | undefined;
  readonly ContainerStatus?: {
    readonly ContainerID?: string;
    readonly PID?: number;
    readonly ExitCode?: number;
  };
  readonly PortStatus?: { readonly Ports?: readonly Port[] };
  /** Shoal's addition, for a container that restarts in place. */
  readonly Restarts?: {
    readonly Count: number;
    readonly LastExitCode?: number;
    readonly LastErr?: string;
  };
}

export interface Node extends Versioned {
  readonly Spec: NodeSpec;
  readonly Description: {
    readonly Hostname?: string;
    readonly Platform?: { readonly OS: string; readonly Architecture: string };
    readonly Resources?: Amounts;
    readonly Engine?: {
      readonly EngineVersion?: string;
      readonly Labels?: Labels;
      readonly Plugins?: readonly Plugin[];
    };
    readonly TLSInfo?: TlsInfo;
  };
  readonly Status: { readonly State: string; readonly Message?: string; readonly Addr?: string };
  readonly ManagerStatus?: {
    readonly Leader?: boolean;
    readonly Reachability?: string;
    readonly Addr?: string;
  };
}

export interface NodeSpec {
  readonly Name?: string;
  readonly Labels?: Labels;
  readonly Role: string;
  readonly Availability: string;
}

export interface Plugin {
  readonly Type: string;
  readonly Name: string;
}

export interface TlsInfo {
  readonly TrustRoot?: string;
  readonly CertIssuerSubject?: string;
  readonly CertIssuerPublicKey?: string;
}

export interface Swarm extends Versioned {
  readonly Spec: {
    readonly Labels?: Labels;
    readonly Dispatcher: { readonly HeartbeatPeriod?: number };
    readonly CAConfig: { readonly ForceRotate?: TaskSpec['ForceUpdate'] };
    readonly EncryptionConfig: { readonly AutoLockManagers: boolean };
  };
  readonly TLSInfo: TlsInfo;
  readonly RootRotationInProgress: boolean;
  readonly DefaultAddrPool?: readonly string[];
  readonly SubnetSize?: number;
  readonly DataPathPort?: number;
  readonly JoinTokens?: { readonly Worker: string; readonly Manager: string };
}

export interface Network {
  readonly Id: string;
  readonly Name: string;
  readonly Created: string;
  readonly Scope: string;
  readonly Driver: string;
  readonly Labels?: Labels | null;
  readonly Options?: Labels | null;
  readonly Internal?: boolean;
  readonly Attachable?: boolean;
  readonly Ingress?: boolean;
  readonly EnableIPv6?: boolean;
  readonly IPAM?: { readonly Config?: readonly { readonly Subnet?: string }[] | null };
}

/** A secret or a config. */
export interface DataObject extends Versioned {
  readonly Spec: {
    readonly Name: string;
    readonly Labels?: Labels;
    readonly Data?: string;
    readonly Templating?: object;
    readonly Driver?: { readonly Name?: string };
  };
}

export interface ClusterEvent {
  readonly Type: string;
  readonly Actor: { readonly ID: string; readonly Attributes?: Labels };
}
