import type { ApiRole } from '../../common/pure/access/api-roles.ts';

/** The limit of a stack token. A token for the whole cluster has neither field. */
export interface TokenLimit {
  /** Names of stacks, or patterns such as `pr-*`. */
  readonly Stacks?: readonly string[] | undefined;
  /** What those stacks may use from outside, such as `network:proxy`. */
  readonly Grants?: readonly string[] | undefined;
}

export interface CallerInfo extends TokenLimit {
  readonly Name: string;
  readonly Role: ApiRole;
}

/** A token of the remote API. Times are RFC 3339. */
export interface ApiToken extends TokenLimit {
  readonly ID: string;
  readonly Name: string;
  readonly Role: ApiRole;
  readonly Kind: 'bearer' | 'certificate';
  readonly CreatedAt: string;
  readonly ExpiresAt?: string | undefined;
}

export interface NewTokenRequest extends Pick<ApiToken, 'Name' | 'Role'> {
  /** The default is `bearer`. */
  readonly Kind?: ApiToken['Kind'];
  /** Without it, or with 0, the token never expires. */
  readonly TTLSeconds?: number;
}

export interface NewStackTokenRequest extends NewTokenRequest, TokenLimit {
  readonly Stacks: readonly string[];
}

/** Has either `Token`, or `Certificate` and `Key` in PEM. */
export interface NewToken {
  readonly ID: string;
  readonly Token?: string | undefined;
  readonly Certificate?: string | undefined;
  readonly Key?: string | undefined;
  readonly RootCA: string;
}
