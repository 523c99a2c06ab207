// The Docker API's ServiceSpec. A spec may have more fields, so change one by copying it with a spread.
// Durations are nanoseconds.

export type Labels = Readonly<Record<string, string>>;

export interface ServiceSpec {
  readonly Name: string;
  readonly Labels?: Labels;
  readonly TaskTemplate: TaskSpec;
  readonly Mode: Mode;
  readonly UpdateConfig?: UpdateConfig;
  readonly RollbackConfig?: UpdateConfig;
  /** Where old clients put `TaskTemplate.Networks`. */
  readonly Networks?: readonly NetworkAttachment[];
  readonly EndpointSpec?: EndpointSpec;
}

export interface Mode {
  readonly Replicated?: { readonly Replicas: number };
  readonly Global?: object;
  readonly ReplicatedJob?: { readonly MaxConcurrent?: number; readonly TotalCompletions?: number };
  readonly GlobalJob?: object;
}

export interface UpdateConfig {
  readonly Parallelism: number;
  readonly Delay?: number;
  readonly FailureAction?: string;
  readonly Monitor?: number;
  readonly MaxFailureRatio: number;
  readonly Order: string;
}

export interface EndpointSpec {
  readonly Mode?: string;
  readonly Ports?: readonly Port[];
}

export interface Port {
  readonly Name?: string;
  readonly Protocol: string;
  readonly TargetPort: number;
  readonly PublishedPort?: number;
  readonly PublishMode: string;
  /** Shoal's addition, for the label `shoal.ports.address`. In a release, `0.0.0.0` says that the project names that address. */
  readonly Addresses?: readonly string[];
}

export interface TaskSpec {
  readonly ContainerSpec?: ContainerSpec;
  readonly Resources?: Resources;
  readonly RestartPolicy?: object;
  readonly Placement?: Placement;
  readonly Networks?: readonly NetworkAttachment[];
  readonly LogDriver?: object;
  /** A client that keeps integers exact reads one above 2^53 as an object. */
  readonly ForceUpdate?: number | { readonly rawJSON: string };
  readonly Runtime?: string;
}

export interface NetworkAttachment {
  readonly Target: string;
}

export interface Resources {
  readonly Limits?: Amounts;
  readonly Reservations?: Amounts;
  readonly SwapBytes?: number;
  readonly MemorySwappiness?: number;
}

export interface Amounts {
  readonly NanoCPUs?: number;
  readonly MemoryBytes?: number;
  readonly Pids?: number;
  readonly GenericResources?: readonly object[];
}

export interface Placement {
  readonly Constraints?: readonly string[];
  readonly Preferences?: readonly object[];
  readonly MaxReplicas?: number;
  readonly Platforms?: readonly object[];
}

export interface ContainerSpec {
  readonly Image: string;
  readonly Labels?: Labels;
  readonly Args?: readonly string[];
  readonly Env?: readonly string[];
  readonly Dir?: string;
  readonly User?: string;
  readonly Init?: boolean;
  readonly TTY?: boolean;
  readonly Mounts?: readonly Mount[];
  readonly Healthcheck?: Healthcheck;
  readonly Secrets?: readonly DataReference<'Secret'>[];
  readonly Configs?: readonly DataReference<'Config'>[];
}

/** A container's use of a secret or a config. */
export type DataReference<Noun extends string = 'Secret' | 'Config'> = Readonly<
  Record<`${Noun}ID` | `${Noun}Name`, string>
> & { readonly File?: { readonly Name: string } };

export interface Mount {
  readonly Type: string;
  readonly Source?: string;
  readonly Target: string;
  readonly ReadOnly?: boolean;
  readonly VolumeOptions?: {
    readonly Subpath?: string;
    readonly DriverConfig?: { readonly Name?: string; readonly Options?: Labels };
  };
}

export interface Healthcheck {
  readonly Test?: readonly string[];
  readonly Interval?: number;
  readonly Timeout?: number;
  readonly StartPeriod?: number;
  readonly StartInterval?: number;
  readonly Retries?: number;
}
