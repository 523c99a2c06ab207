// The fields that clients read in the other responses of the Docker API.
import type { DataObject, Network, Node, Service, Swarm, Task } from './docker-objects.ts';

/** The objects that each path lists. */
export interface DockerLists {
  readonly '/nodes': Node;
  readonly '/services': Service;
  readonly '/tasks': Task;
  readonly '/networks': Network;
  readonly '/secrets': DataObject;
  readonly '/configs': DataObject;
}

/** The response to a GET of each path. */
export interface DockerResponses {
  readonly '/info': Info;
  readonly '/version': Version;
  readonly '/swarm': Swarm;
  readonly '/swarm/unlockkey': { readonly UnlockKey: string };
  readonly '/nodes': readonly Node[];
}

export interface Info {
  readonly Name: string;
  readonly ServerVersion: string;
  /** The engine's storage driver; empty if the daemon answers without its engine. */
  readonly Driver: string;
  readonly Architecture: string;
  readonly Warnings: readonly string[] | null;
  /** Shoal's addition: the stacks to which the caller's token is limited. */
  readonly TokenStacks?: readonly string[];
  readonly Swarm: {
    readonly NodeID: string;
    readonly NodeAddr: string;
    readonly LocalNodeState: string;
    readonly ControlAvailable: boolean;
    readonly Error: string;
    readonly Nodes?: number;
    readonly Managers?: number;
    readonly Cluster?: Swarm;
    readonly RemoteManagers: readonly { readonly NodeID: string; readonly Addr: string }[] | null;
    readonly Warnings?: readonly string[];
  };
}

export interface Version {
  readonly Os: string;
  readonly Arch: string;
  readonly Components?: readonly { readonly Name: string; readonly Version: string }[];
}

/** The response to the creation or update of a service, a secret or a config. */
export interface Accepted {
  readonly ID?: string;
  readonly Warnings?: readonly string[] | null;
}

/** The response to the creation of a network or an exec. */
export interface Created {
  readonly Id: string;
  readonly Warning?: string;
}

export interface PrunedNetworks {
  readonly NetworksDeleted: readonly string[] | null;
}

export interface Exec {
  readonly Running: boolean;
  readonly ExitCode: number | null;
}

export interface Image {
  readonly Id: string;
  readonly Architecture: string;
  readonly RepoTags: readonly string[] | null;
  readonly RootFS: { readonly Layers?: readonly string[] };
  readonly Config?: { readonly Volumes?: object | null };
  readonly Descriptor?: { readonly mediaType: string };
}

/** A line of the output of an image's build or import. */
export interface ProgressLine {
  readonly stream?: string;
  readonly error?: string;
}
