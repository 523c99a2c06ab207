import type { ImageOrigin } from '../gen/images.ts';
import type { StackOrigin } from '../gen/objects.ts';
import type { NetworkSpec, Platform, ServiceSpec } from '../gen/specs.ts';
import type { ProjectUpdates, ReleaseGroup, ReleaseDependency } from '../http/release-request.ts';
import type { OneOffCreated, OneOffOptions, OneOffStatus } from '../http/one-offs.ts';
import type * as http from '../http/stacks.ts';
import type { FileKind } from '../../common/pure/docker/file-references.ts';
import type { RequestContext } from '../../common/ports/api-call.ts';
import type { SecretInput } from './secret-api.ts';
import type { CommandRequest, CommandStart } from '../http/stack-commands.ts';
import type { ServiceVariables } from '../http/variables.ts';
import type { CheckpointLimits } from '../../common/pure/stacks/checkpoint-limits.ts';
import type { CheckpointMode } from '../http/checkpoints.ts';

export interface ProjectService {
  /** The service's name in the Compose file. */
  readonly name: string;
  readonly spec: ServiceSpec;
  readonly dependsOn: readonly ReleaseDependency[];
  readonly pull: boolean;
  readonly isBuilt?: boolean | undefined;
  readonly recreate?: boolean;
  readonly linkAliases?: readonly string[];
  /** Absent from a rollback. */
  readonly volumeFacts?: VolumeFacts | undefined;
  readonly groupFacts?: ReleaseGroup | undefined;
  /** Absent from a rollback. */
  readonly variableFacts?: ServiceVariables | undefined;
}

/** See `ReleaseVolumes`. */
interface VolumeFacts {
  readonly isDeclared: boolean;
  readonly decideOrder: boolean;
  readonly dataCopies: readonly string[];
  readonly databases: ReadonlyMap<string, string>;
}

/** A `DeployRequest` whose specs have been read. An external network or file has only its name. */
export interface Project {
  readonly services: readonly ProjectService[];
  readonly networks: readonly { readonly name: string; readonly spec?: NetworkSpec | undefined }[];
  readonly files: readonly {
    readonly kind: FileKind;
    readonly name: string;
    readonly input?: SecretInput | undefined;
  }[];
  readonly externalVolumes: readonly string[];
  readonly prune: boolean;
  /** For a plan: it is that of `compose pull`, so a removed database gives up the digest that it has kept. */
  readonly isPull?: boolean | undefined;
  readonly checkpoint?: CheckpointMode | undefined;
  readonly checkpointLimits?: CheckpointLimits;
  readonly updates?: ProjectUpdates | undefined;
  readonly names?: readonly string[];
  readonly timeoutSeconds?: number;
  /** Makes the stack a preview with this lifetime. */
  readonly lifetimeMs?: number | undefined;
  readonly lookups?: string;
  readonly dataFrom?: string;
  readonly dataAt?: string;
  readonly allow?: readonly string[];
  /** Present if the only service is to run as a one-off. */
  readonly oneOff?: OneOffOptions | undefined;
  readonly origin?: StackOrigin | undefined;
  readonly noteDigests?: readonly string[] | undefined;
  readonly isForOneOff?: boolean;
  readonly isNamedByFolder?: boolean;
  readonly pathClasses: ReadonlyMap<string, string>;
  readonly pathStates: ReadonlyMap<string, string>;
  /** Node ids, by volume or host path. */
  readonly preferredNodes: ReadonlyMap<string, string>;
  /** The id, or an empty text, by tag. */
  readonly pendingImages: ReadonlyMap<string, string>;
  /** The version of the database in each of those images, or an empty text, by canonical tag. */
  readonly builtVersions?: ReadonlyMap<string, string>;
  /** The id that each of these pushed tags is to mean. */
  readonly builtImages?: ReadonlyMap<string, string>;
  readonly pendingTrees: readonly string[];
  /** What was wrong with the parts of the request that are left out. */
  readonly errors: readonly http.PlanNote[];
}

/** What a registry says about a tag. `unpinned` leaves it to each node to find the image, and warns unless its message is empty. */
export type ImageAnswer =
  | { readonly kind: 'found'; readonly digest: string; readonly platforms: readonly Platform[] }
  | {
      readonly kind: 'unpinned' | 'missing';
      readonly message: string;
      readonly missingImage?: string;
      /** Why the lookup failed. Set only if a node's engine has the image. */
      readonly lookupError?: string;
      /** A node has the image, and is not known to have pulled it. */
      readonly isLocal?: boolean;
      /** The copies on the nodes that may run the service. */
      readonly copies?: readonly NodeCopy[];
    };

export interface NodeCopy extends ImageOrigin {
  readonly node: string;
}

/** What a release needs of the server that received the request. */
export interface ReleaseCaller extends ReleaseAuthor {
  /** @param isPull the user has asked for the lookup, so it waits longer for the registry */
  lookUpImage(image: string, registryAuth: string, isPull?: boolean): Promise<ImageAnswer>;
}

/** A person or a schedule, with its rights. */
export interface ReleaseAuthor {
  readonly context: RequestContext;
  /** @throws ShoalError `permissionDenied` unless the caller may run the spec */
  authorizeSpec(spec: ServiceSpec): Promise<unknown>;
  /** @throws ShoalError `permissionDenied` unless the caller may remove the service */
  authorizeRemoval(serviceId: string): Promise<unknown>;
}

/** Two versions of a service: a kept release's number, `previous` or `current`. The default is the latest change. */
export interface SpecRange {
  readonly from?: string | undefined;
  readonly to?: string | undefined;
}

export interface SpecComparison {
  readonly versions: readonly string[];
  readonly from: string;
  readonly to: string;
  readonly before: ServiceSpec;
  readonly after: ServiceSpec;
  /** The difference in the words of a plan. */
  readonly summary: readonly string[];
}

export interface RemovalOptions {
  /** What the stack had before the interrupted removal that this one finishes. */
  readonly resumed?: http.StackContents | undefined;
  /** The volumes that stay although the others are removed. */
  readonly spared?: readonly string[];
}

/** Stacks and their releases. The routes of `/shoal/stacks` describe each method. */
export interface StackApi {
  list(context: RequestContext): Promise<readonly http.StackSummary[]>;
  get(context: RequestContext, stack: string): Promise<http.Stack>;
  status(context: RequestContext, stack: string, number: number): Promise<http.ReleaseStatus>;
  activities(context: RequestContext, stack: string): Promise<readonly string[]>;
  /** Compares two specs of a service, which need not belong to a stack. */
  compare(context: RequestContext, service: string, range: SpecRange): Promise<SpecComparison>;
  plan(caller: ReleaseCaller, stack: string, project: Project): Promise<http.StackPlan>;
  deploy(
    caller: ReleaseCaller,
    stack: string,
    project: Project,
    options: http.ReleaseOptions,
  ): Promise<http.ReleaseStart>;
  /** `project.oneOff` must be set. */
  createOneOff(
    caller: ReleaseCaller,
    stack: string,
    project: Project,
    options: http.ReleaseOptions,
  ): Promise<OneOffCreated>;
  /** Starts a release that only takes a checkpoint for the project's one-off. */
  checkpoint: StackApi['deploy'];
  /** Yields each new status, and keeps the one-off until the context's signal aborts. */
  followOneOff(context: RequestContext, id: string): Promise<AsyncIterable<OneOffStatus>>;
  /** Starts the container to which the caller has attached. */
  startOneOff(context: RequestContext, taskId: string): Promise<void>;
  rollBack(
    caller: ReleaseCaller,
    stack: string,
    request: http.RollbackRequest,
  ): Promise<http.ReleaseStart>;

  command(caller: ReleaseCaller, stack: string, request: CommandRequest): Promise<CommandStart>;
  removeCheckpoint(context: RequestContext, stack: string, release: number): Promise<void>;
  keep(context: RequestContext, stack: string): Promise<void>;
  remove(
    caller: ReleaseCaller,
    stack: string,
    withVolumes: boolean,
    options?: RemovalOptions,
  ): Promise<http.StackRemoval>;
}
