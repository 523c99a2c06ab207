export interface LoginRequest {
  readonly Registry: string;
  readonly Username: string;
  readonly Password: string;
}

export interface StoredLogin extends Omit<LoginRequest, 'Password'> {
  /** Set if the stored password is unusable. */
  readonly Warning?: string | undefined;
  readonly UpdatedAt: string;
}

/** One version of a pushed tag. */
export interface ListedImage {
  readonly Tag: string;
  readonly ID: string;
  /** True for the version that the tag means now. */
  readonly Current: boolean;
  /** With the parameter `stack`: true for the version that the tag means if that stack builds it. */
  readonly Own?: boolean | undefined;
  /** The stack that it was pushed for. */
  readonly Stack?: string | undefined;
  /** True if an operator or a stack token has pushed it, so that only `Stack` can run it. */
  readonly Confined?: boolean | undefined;
  readonly Platform: Partial<Record<'OS' | 'Architecture', string | undefined>>;
  readonly Size: number;
  readonly PushedAt: string;
  readonly Nodes: readonly { readonly Hostname: string; readonly Down: boolean }[];
  /** The services that run it or can roll back to it. */
  readonly Services: readonly string[];
}

export interface ImagePush {
  /** A tag, or with `As` an image id. */
  readonly Image: string;
  /** The tag under which the cluster knows the image. No engine needs to have it. */
  readonly As?: string | undefined;
  /** The node whose engine has the image. The default is the node that is asked. */
  readonly From?: string | undefined;
  /** The number of nodes that should hold the image. Without it, or with 0, every node gets it. */
  readonly Copies?: number;
  /** The stack whose tokens may run the image without a grant. */
  readonly Stack?: string | undefined;
}

export interface LayerQuery {
  readonly Tag: string;
  readonly Stack?: string | undefined;
  /** The image's `RootFS.Layers`. */
  readonly Layers: readonly string[];
}

export interface BaseQuery extends LayerQuery {
  /** The layers that are about to be sent. */
  readonly Wanted: readonly string[];
}

export interface MissingLayers {
  readonly Missing: readonly string[];
  /** The bytes that have arrived in broken uploads, by the digest of their blob. */
  readonly Received: Readonly<Record<string, number>>;
  /** Always true. A client of 0.7.0 reads it. */
  readonly CanStage?: boolean | undefined;
}

export interface PushProgress {
  readonly Node: string;
  readonly State: 'copying' | 'done' | 'skipped' | 'failed';
  readonly Message: string;
}

export type PushLine = PushProgress | { readonly Tag: string; readonly ID: string };
