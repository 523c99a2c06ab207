import type { ImageVersion } from '../../proto/gen/objects.ts';
import type { RequestContext } from './api-call.ts';

export interface Login {
  readonly registry: string;
  readonly username: string;
  readonly password: string;
}

/** A registry login without its password. */
export interface LoginView extends Omit<Login, 'password'> {
  readonly updatedAtMs: number;
}

/** The cluster's registry logins. */
export interface LoginApi {
  /** Stores a login, or replaces the one of that registry. Returns the registry's canonical name. */
  put(context: RequestContext, login: Login): Promise<string>;
  list(context: RequestContext): Promise<readonly LoginView[]>;
  remove(context: RequestContext, registry: string): Promise<void>;
  /** The `X-Registry-Auth` value for the registry of `image`, or empty. It must never reach a client. */
  authFor(image: string): string;
}

/** One version of a pushed tag. */
export interface PushedImageView extends Omit<ImageVersion, 'holders'> {
  readonly tag: string;
  /** True for the version that the tag means now. */
  readonly isCurrent: boolean;
  readonly holders: readonly { readonly hostname: string; readonly down: boolean }[];
  /** Names of the services that run it or can roll back to it. */
  readonly services: readonly string[];
}

export interface PushRequest {
  readonly image: string;
  /** The node whose engine has the image. */
  readonly from: string;
  /** How many nodes get a copy now, the source included; 0 for all. */
  readonly copies: number;
}

/** What has happened on one node during a push. */
export interface PushProgress {
  readonly hostname: string;
  readonly state: 'copying' | 'done' | 'skipped' | 'failed';
  readonly message: string;
}

/** A push whose tag is recorded. Iterating `progress` makes the copies. */
export interface Push {
  readonly tag: string;
  readonly imageId: string;
  readonly progress: AsyncIterable<PushProgress>;
}

/** The images that nodes fetch from each other. */
export interface ImageApi {
  push(context: RequestContext, request: PushRequest): Promise<Push>;
  list(context: RequestContext): Promise<readonly PushedImageView[]>;
  /** Removes a tag with all its versions. @throws ShoalError `conflict` while a service runs it or can roll back to it */
  remove(context: RequestContext, tag: string): Promise<void>;
  /** The pushed version that a reference means; undefined for any other image. */
  resolve(context: RequestContext, image: string): Promise<ImageVersion | undefined>;
}
