// The fields of the Docker API's objects that the dashboard reads.

export type Labels = Readonly<Record<string, string>>;

interface Amounts {
  readonly NanoCPUs?: number;
  readonly MemoryBytes?: number;
}

interface TaskSpec {
  readonly ContainerSpec?: {
    readonly Mounts?: readonly object[];
    readonly Secrets?: readonly { readonly SecretName: string }[];
    readonly Configs?: readonly { readonly ConfigName: string }[];
    readonly Image?: string;
    readonly TTY?: boolean;
  };
  readonly Resources?: { readonly Reservations?: Amounts; readonly Limits?: Amounts };
  /** `getExact` reads an integer above 2^53 as an object. */
  readonly ForceUpdate?: number | { readonly rawJSON: string };
  readonly Placement?: { readonly Constraints?: readonly string[] };
}

interface ServiceSpec {
  readonly Labels?: Labels;
  readonly TaskTemplate: TaskSpec;
  readonly Mode: { readonly Replicated?: { readonly Replicas?: number } };
}

interface Versioned {
  readonly ID: string;
  readonly Version: { readonly Index: number };
  readonly CreatedAt: string;
  readonly UpdatedAt: string;
}

export interface Service extends Versioned {
  readonly Spec: ServiceSpec;
  readonly PreviousSpec?: ServiceSpec;
  readonly Autoscaling?: Autoscaling;
}

export interface Autoscaling {
  readonly Min: number;
  readonly Max: number;
  readonly Requests?: number;
  readonly Rate?: number;
  readonly CPUPercent?: number;
  readonly DownAfterSeconds: number;
  readonly IdleSeconds?: number;
  readonly Reason?: string;
}

export interface Task extends Versioned {
  readonly ServiceID?: string;
  readonly NodeID?: string;
  readonly Slot?: number;
  readonly JobIteration?: { readonly Index?: number };
  readonly Spec: TaskSpec;
  readonly DesiredState: string;
  readonly Status: {
    readonly State: string;
    readonly Timestamp: string;
    readonly Message?: string;
    readonly Err?: string;
    readonly Restarts?: { readonly Count: number; readonly LastExitCode?: number };
  };
}

export interface Node extends Versioned {
  readonly Spec: { readonly Labels?: Labels; readonly Availability: string };
  readonly Description: {
    readonly Platform?: { readonly OS?: string; readonly Architecture?: string };
  };
}

export interface ClusterEvent {
  readonly Type: string;
  readonly Actor: { readonly ID: string; readonly Attributes?: Labels };
}
