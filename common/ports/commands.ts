/** The programs through which a node reads and changes the kernel's network state. */
export type Program =
  | 'arping'
  | 'bridge'
  | 'conntrack'
  | 'firewall-cmd'
  | 'ip'
  | 'ip6tables'
  | 'iptables'
  | 'modprobe'
  | 'nft'
  | 'nsenter'
  | 'setsid'
  | 'sh'
  | 'ss'
  | 'sysctl'
  | 'unshare'
  | 'wg'
  | 'wireguard-go';

export interface Command {
  readonly program: Program;
  /** The program's arguments, passed verbatim: no shell parses them. */
  readonly args: readonly string[];
  /** Lines for standard input, which is never a socket. */
  readonly input?: string;
}

export interface CommandResult {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** Runs programs in the node's network namespace. */
export interface Commands {
  /**
   * Resolves when the program has exited, whatever its exit code.
   * @throws ShoalError `notFound` when the program is not installed; `unavailable` when it could not start or was killed, as after
   * `commandMs`, with the field `isFaulty` if it crashed; the signal's reason
   */
  run(command: Command, signal: AbortSignal): Promise<CommandResult>;
  /**
   * Runs a program that prints events, and calls `printed` whenever it writes. The program ends when `signal` aborts, and with this process.
   * Resolves when it has ended or could not start.
   */
  follow?(command: Command, printed: () => void, signal: AbortSignal): Promise<void>;
}
