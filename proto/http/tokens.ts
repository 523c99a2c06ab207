import type { ApiRole } from '../../common/pure/api-roles.ts';

/** A token of the remote API. Times are RFC 3339. */
export interface ApiToken {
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

/** Has either `Token`, or `Certificate` and `Key` in PEM. */
export interface NewToken {
  readonly ID: string;
  readonly Token?: string | undefined;
  readonly Certificate?: string | undefined;
  readonly Key?: string | undefined;
  readonly RootCA: string;
}
