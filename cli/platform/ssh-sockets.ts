// The control sockets of ssh. A command leases a connection for itself, so concurrent commands do not share sshd's MaxSessions.
import { tryLock } from './process-lock.ts';
import { runtimeDirectory, shortTemporaryDirectory } from './runtime-directory.ts';

const fs = process.getBuiltinModule('node:fs');
/** The connections to one destination that may outlive their commands. */
const keptMax = 8;

export interface ControlSocket {
  readonly path: string;
  /** Whether the next command can find it. */
  readonly isKept: boolean;
  readonly release: () => void;
}

/** Leases the sockets under a name that no command uses, one at each step. Those with a connection come first. */
export function* idleSockets(name: string): Generator<ControlSocket> {
  const directory = runtimeDirectory();
  if (directory === undefined) return;
  const paths = Array.from({ length: keptMax }, (_, slot) => `${directory}/${name}-${slot}`);
  for (const path of new Set([...paths.filter((one) => fs.existsSync(one)), ...paths])) {
    const release = tryLock(`${path}.lock`);
    if (release !== undefined) yield { path, isKept: true, release };
  }
}

export function leaseSocket(name: string): ControlSocket {
  const [idle] = idleSockets(name);
  if (idle !== undefined) return idle;
  const directory = fs.mkdtempSync(`${shortTemporaryDirectory()}/shoal-ssh-`);
  const release = (): void => fs.rmSync(directory, { recursive: true, force: true });
  return { path: `${directory}/1`, isKept: false, release };
}
