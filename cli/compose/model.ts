// The normalised model of a Compose project: the output of `docker compose config --format json`,
// except that a dollar sign is not doubled. The types name only the keys that Shoal acts on.

/** The keys and list positions from the root of the model to a value. */
export type KeyPath = readonly (string | number)[];

export type Labels = Readonly<Record<string, string>>;
type Named<Value> = Readonly<Record<string, Value>>;

/** A number of bytes, which the model writes in decimal. */
type Bytes = string | number;
/** A Go duration, such as `1m30s`. */
type Duration = string;

export interface ComposeModel {
  readonly name: string;
  readonly services: Named<ComposeService>;
  readonly jobs?: Named<unknown>;
  readonly networks?: Named<ComposeNetwork>;
  readonly volumes?: Named<ComposeVolume>;
  readonly secrets?: Named<ComposeFile>;
  readonly configs?: Named<ComposeFile>;
  readonly 'x-shoal'?: Named<unknown> | null;
}

export interface ComposeService {
  readonly image?: string;
  readonly build?: ComposeBuild;
  readonly platform?: string;
  readonly pull_policy?: string;
  readonly profiles?: readonly string[];
  readonly entrypoint?: readonly string[] | null;
  readonly command?: readonly string[] | null;
  /** A null value is a variable that was not set. */
  readonly environment?: Named<string | null>;
  readonly labels?: Labels;
  readonly container_name?: string;
  readonly hostname?: string;
  readonly user?: string;
  readonly group_add?: readonly string[];
  readonly working_dir?: string;
  readonly init?: boolean;
  readonly tty?: boolean;
  readonly stdin_open?: boolean;
  readonly read_only?: boolean;
  readonly stop_signal?: string;
  readonly stop_grace_period?: Duration;
  readonly healthcheck?: ComposeHealthcheck;
  readonly logging?: { readonly driver?: string; readonly options?: Labels };
  readonly restart?: string;
  readonly scale?: number;
  readonly deploy?: ComposeDeploy;
  readonly depends_on?: Named<ComposeDependency>;

  readonly network_mode?: string;
  readonly networks?: Named<ComposeAttachment | null>;
  readonly ports?: readonly ComposePort[];
  readonly expose?: readonly string[];
  readonly links?: readonly string[];
  readonly external_links?: readonly string[];
  /** Entries of the form `NAME=ADDRESS`. */
  readonly extra_hosts?: readonly string[];
  readonly dns?: readonly string[];
  readonly dns_search?: readonly string[];
  readonly dns_opt?: readonly string[];

  readonly volumes?: readonly ComposeMount[];
  readonly tmpfs?: readonly string[];
  readonly secrets?: readonly ComposeFileUse[];
  readonly configs?: readonly ComposeFileUse[];

  readonly privileged?: boolean;
  readonly cap_add?: readonly string[];
  readonly cap_drop?: readonly string[];
  readonly security_opt?: readonly string[];
  readonly sysctls?: Labels;
  readonly ulimits?: Named<number | { readonly soft?: number; readonly hard?: number }>;
  readonly pid?: string;
  readonly ipc?: string;
  readonly volumes_from?: readonly string[];
  readonly post_start?: readonly ComposeHook[];
  readonly pre_stop?: readonly ComposeHook[];
  readonly runtime?: string;
  readonly shm_size?: Bytes;
  readonly devices?: readonly ComposeDevice[];
  readonly gpus?: readonly ComposeDeviceRequest[];
  readonly cpus?: number | string;
  readonly mem_limit?: Bytes;
  readonly mem_reservation?: Bytes;
  readonly mem_swappiness?: Bytes;
  readonly memswap_limit?: Bytes;
  readonly pids_limit?: number;
  readonly oom_score_adj?: number;

  readonly 'x-shoal'?: unknown;
}

export interface ComposeBuild {
  /** An absolute path or a URL. */
  readonly context: string;
  readonly dockerfile?: string;
  readonly dockerfile_inline?: string;
  readonly target?: string;
  readonly args?: Named<string | null>;
  readonly labels?: Labels;
  readonly tags?: readonly string[];
  readonly platforms?: readonly string[];
  readonly network?: string;
  readonly no_cache?: boolean;
  readonly no_cache_filter?: readonly string[];
  readonly pull?: boolean;
  readonly cache_from?: readonly string[];
  readonly cache_to?: readonly string[];
  readonly shm_size?: Bytes;
  readonly extra_hosts?: readonly string[];
  readonly ulimits?: ComposeService['ulimits'];
  readonly secrets?: readonly ComposeFileUse[];
  readonly ssh?: readonly string[];
  readonly additional_contexts?: Named<string>;
  readonly entitlements?: readonly string[];
}

export interface ComposeHealthcheck {
  readonly test?: readonly string[];
  readonly disable?: boolean;
  readonly interval?: Duration;
  readonly timeout?: Duration;
  readonly start_period?: Duration;
  readonly start_interval?: Duration;
  readonly retries?: number;
}

export interface ComposeDependency {
  readonly condition: string;
  readonly required?: boolean;
  readonly restart?: boolean;
}

export interface ComposeDeploy {
  readonly mode?: string;
  readonly replicas?: number;
  readonly labels?: Labels;
  readonly endpoint_mode?: string;
  readonly update_config?: ComposeRollout;
  readonly rollback_config?: ComposeRollout;
  readonly resources?: {
    readonly limits?: ComposeResources;
    readonly reservations?: ComposeResources;
  };
  readonly restart_policy?: {
    readonly condition?: string;
    readonly delay?: Duration;
    readonly max_attempts?: number;
    readonly window?: Duration;
  };
  readonly placement?: {
    readonly constraints?: readonly string[];
    readonly preferences?: readonly { readonly spread?: string }[];
    readonly max_replicas_per_node?: number;
  };
}

export interface ComposeRollout {
  readonly parallelism?: number;
  readonly delay?: Duration;
  readonly failure_action?: string;
  readonly monitor?: Duration;
  readonly max_failure_ratio?: number;
  readonly order?: string;
}

export interface ComposeResources {
  readonly cpus?: number | string;
  readonly memory?: Bytes;
  readonly pids?: number;
  readonly devices?: readonly ComposeDeviceRequest[];
  readonly generic_resources?: readonly {
    readonly discrete_resource_spec?: { readonly kind: string; readonly value: number };
  }[];
}

export interface ComposeDevice {
  readonly source: string;
  readonly target?: string;
  readonly permissions?: string;
}

export interface ComposeDeviceRequest {
  readonly driver?: string;
  readonly capabilities?: readonly string[];
  /** -1 means all. */
  readonly count?: number;
  readonly device_ids?: readonly string[];
}

export interface ComposeAttachment {
  readonly aliases?: readonly string[];
  readonly ipv4_address?: string;
  readonly use_service_name_alias?: boolean;
}

export interface ComposePort {
  readonly name?: string;
  readonly mode?: string;
  readonly host_ip?: string;
  readonly target: number;
  /** A port or a range. */
  readonly published?: string;
  readonly protocol?: string;
}

export interface ComposeMount {
  readonly type: string;
  /** A key of the top-level `volumes`, or an absolute path. */
  readonly source?: string;
  readonly target: string;
  readonly read_only?: boolean;
  readonly bind?: { readonly propagation?: string; readonly create_host_path?: boolean };
  readonly volume?: {
    readonly nocopy?: boolean;
    readonly subpath?: string;
    readonly labels?: Readonly<Record<string, string>>;
  };
  readonly tmpfs?: { readonly size?: Bytes; readonly mode?: number };
}

export interface ComposeFileUse {
  readonly source: string;
  readonly target?: string;
  readonly uid?: string;
  readonly gid?: string;
  /** A number, or its octal digits. */
  readonly mode?: number | string;
}

interface ComposeResource {
  readonly name: string;
  readonly external?: boolean;
  readonly labels?: Labels;
}

export interface ComposeVolume extends ComposeResource {
  readonly driver?: string;
  readonly driver_opts?: Labels;
}

export interface ComposeNetwork extends ComposeVolume {
  readonly internal?: boolean;
  readonly attachable?: boolean;
  readonly ipam?: {
    readonly driver?: string;
    readonly config?: readonly {
      readonly subnet?: string;
      readonly gateway?: string;
      readonly ip_range?: string;
    }[];
  };
}

/** A secret or config. */
export interface ComposeFile extends ComposeResource {
  /** An absolute path. */
  readonly file?: string;
  readonly content?: string;
  /** The name of a variable. */
  readonly environment?: string;
  readonly template_driver?: string;
}

type ComposeHook = Pick<
  ComposeService,
  'command' | 'user' | 'privileged' | 'working_dir' | 'environment'
>;
