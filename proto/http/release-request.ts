import type { JsonRecord } from '../../common/pure/text/json.ts';
import type { ServiceVariables } from './variables.ts';
import type { CheckpointMode } from './checkpoints.ts';

/** The label with which Docker's clients find the objects of a stack. */
export const stackNamespaceLabel = 'com.docker.stack.namespace';

/** Everything that one release of a stack runs. A plan takes the same body. */
export interface ReleaseRequest {
  readonly Services: readonly ReleaseService[];
  readonly Networks: readonly ReleaseNetwork[];
  readonly Secrets: readonly ReleaseFile[];
  readonly Configs: readonly ReleaseFile[];
  /** Volumes that the project expects to exist. */
  readonly ExternalVolumes: readonly string[];
  /** The default is `auto`. */
  readonly Checkpoint?: CheckpointMode | undefined;
  /** How long an automatic checkpoint may take, and how long it may pause containers. Each is from 1 to 3600. */
  readonly CheckpointTimeoutSeconds?: number | undefined;
  readonly CheckpointPauseSeconds?: number | undefined;
  /** If absent, the stack keeps what it has stored. */
  readonly Updates?: ProjectUpdates | undefined;
  /** The DNS names of all the project's services, whatever their profile. None leads to another stack. If absent, the stack keeps what it has stored. */
  readonly Names?: readonly string[] | undefined;
}

/** What a stack stores for its image updates. It describes the whole project, also in a release of some services. */
export interface ProjectUpdates {
  /** An update runs no job that this list lacks. */
  readonly Services: readonly string[];
  /** The value of `x-shoal.updates` for each service that has or inherits one. */
  readonly Schedules: Readonly<Record<string, string>>;
  /** The project's own setting, without the flags of this deploy. */
  readonly Checkpoint?: CheckpointMode | undefined;
}

export interface ReleaseService {
  /** The service's name in the Compose file. */
  readonly Name: string;
  /**
   * A ServiceSpec of the Docker API. It refers to networks, secrets and configs by their `Name` in
   * this request, and has no ids.
   */
  readonly Spec: JsonRecord;
  readonly DependsOn: readonly ReleaseDependency[];
  /** Looks the image's tag up again. Otherwise an unchanged tag keeps its digest. */
  readonly Pull?: boolean;
  /** The project builds the image, so its tag never means another stack's build. */
  readonly Built?: boolean;
  /** Replaces its tasks even if nothing has changed. A job ignores it. */
  readonly Recreate?: boolean;
  /** A value of `X-Registry-Auth` for the image's registry. It is stored with the service and never shown. Without it, a stored one stays. */
  readonly RegistryAuth?: string | undefined;
  /** The aliases in `Spec` that it has only for other services' links. The manager drops those that the links do not need. */
  readonly LinkAliases?: readonly string[] | undefined;
  readonly Volumes?: ReleaseVolumes | undefined;
  /** Shows that the client has applied the stored variables. A stack that has some refuses a service without it. */
  readonly Variables?: ServiceVariables | undefined;
  /** If absent, the service stays in the placement group that it is in. */
  readonly Group?: ReleaseGroup | undefined;
}

/** Why a service must share a node with others, which the request may lack. */
export interface ReleaseGroup {
  readonly Links: readonly ReleaseLink[];
  /** The constraints of the project's other members. A node that meets them is preferred. */
  readonly Constraints: readonly string[];
  /** Their volumes and host paths. The home of these is preferred. */
  readonly Volumes: readonly string[];
}

/** Services that have a link with the same `Key` run on one node. */
export interface ReleaseLink {
  readonly Key: string;
  /** If set, the key is shared by all stacks on this network. Otherwise it belongs to the stack. */
  readonly Network?: string | undefined;
  /** The others depend on a `hub`. The link of a `guest` counts only while it has a hub. A `required` link is never split. */
  readonly Role: 'member' | 'hub' | 'guest' | 'required';
  /** A sentence that says what works only on one node. */
  readonly Reason: string;
}

/** What only the client knows about a service's volumes. */
export interface ReleaseVolumes {
  /** True if the user has set the label `shoal.volumes`, and false if it is a default. */
  readonly Declared: boolean;
  /** True if the order `stop-first` is a default that only the service's volumes cause. */
  readonly DecideOrder?: boolean | undefined;
  /** The volumes with a writable copy of the project's files in which the service may keep data. */
  readonly DataCopies: readonly string[];
  /** The volumes whose files in the project are those of a database, such as `PostgreSQL`. */
  readonly Databases: readonly { readonly Volume: string; readonly Name: string }[];
}

export interface ReleaseDependency {
  /** The `Name` of another service of the request. */
  readonly Service: string;
  readonly Condition: 'started' | 'healthy' | 'completed';
  /** If false, the service is also released when the condition fails. */
  readonly Required: boolean;
  /** Restarts the service when the release changes the dependency. */
  readonly Restart: boolean;
}

export interface ReleaseNetwork {
  readonly Name: string;
  /** The body of `POST /networks/create`. Absent if the network is external. */
  readonly Spec?: JsonRecord;
}

/** A secret or config. The stored object is named after `Name` and the content. */
export interface ReleaseFile {
  readonly Name: string;
  /** The content in base64. Absent if the object is external: it then has exactly that name. */
  readonly Data?: string;
  readonly Labels?: Readonly<Record<string, string>>;
  readonly Templating?: string;
}
