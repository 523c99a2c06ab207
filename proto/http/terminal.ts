// The WebSocket of a shell in a task. Binary messages are the terminal's bytes, and text messages are the JSON objects below.

/** The subprotocol that the server selects. */
export const terminalProtocol = 'shoal.terminal.v1';
/** A browser cannot set a WebSocket's headers, so it offers its token in base64url as a second subprotocol with this prefix. */
export const bearerProtocolPrefix = 'shoal.bearer.';
/** Bytes of input that a client may have sent without their `Ack`. It is also the size limit of a message. */
export const terminalInputWindowBytes = 65_536;

export interface TerminalSize {
  readonly Rows: number;
  readonly Columns: number;
}

/** The client's first message. Without a `Command` it starts bash, or sh. */
export interface TerminalStart extends TerminalSize {
  readonly Command?: readonly string[];
}

/** Confirms that many more bytes from the other side. */
export interface TerminalAck {
  readonly Ack: number;
}

/** The server's last message. */
export interface TerminalEnd {
  /** Why the terminal ended or was refused. */
  readonly Ended: string;
  readonly ExitCode?: number;
}

export type TerminalClientMessage = TerminalStart | TerminalSize | TerminalAck;
export type TerminalServerMessage = { readonly Started: true } | TerminalAck | TerminalEnd;
