export interface NatsServer {
  /** An IP address (without brackets) or a host name. */
  readonly host: string;
  readonly port: number;
}

/** A file that an option names. Errors mention the option. */
export interface OptionFile {
  readonly option: string;
  readonly path: string;
}

/** A secret from a variable or a URL, or the file that holds it. */
export type NatsSecret = string | OptionFile;

export type NatsLogin =
  | { readonly kind: 'password'; readonly user: string; readonly secret: NatsSecret }
  | { readonly kind: 'token' | 'creds' | 'nkey'; readonly secret: NatsSecret };

/** The `--nats-*` options of the daemon. They may hold secrets: never log them. */
export interface NatsSettings {
  readonly servers: readonly NatsServer[];
  readonly login: NatsLogin | undefined;
  /** Without it, TLS is used only if the server offers it. */
  readonly requiresTls: boolean;
  readonly ca: OptionFile | undefined;
  readonly client: { readonly cert: OptionFile; readonly key: OptionFile } | undefined;
  /** The first token of every subject. */
  readonly prefix: string;
  /** `auto` uses JetStream if the server has it. */
  readonly jetStream: 'auto' | 'on' | 'off';
}
