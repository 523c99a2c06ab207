import { dirname, join } from 'node:path';

import { outputOrNothing } from '../../common/platform/programs.ts';
import { invalid } from '../../common/pure/errors.ts';
import type { SocketOptions } from '../httpapi/adapter/socket-file.ts';
import type { DaemonConfig } from './config.ts';

/** The API socket's path and access rights. */
export interface ApiSocket extends SocketOptions {
  readonly path: string;
}

/** The default of `--host`, in both spellings. */
const defaultPaths: readonly string[] = ['/var/run/shoal.sock', '/run/shoal.sock'];

/** Members of this group can open the engine's socket, so the API gives them no new rights. */
const defaultGroup = 'docker';

const gidMax = 2 ** 32 - 2;

/**
 * Resolves `--host` and `--group`. The default path becomes a link to a socket in its own directory: a container that
 * mounts the directory sees the new socket after a restart, whereas a mount of the socket file keeps the dead one.
 *
 * @throws ShoalError `invalidArgument` when the group is unknown or this user cannot give a file to it.
 */
export function resolveApiSocket(config: Pick<DaemonConfig, 'hostSocket' | 'group'>): ApiSocket {
  const { hostSocket, group } = config;
  const gid = group === undefined ? defaultGid() : givenGid(group);
  if (!defaultPaths.includes(hostSocket)) return { path: hostSocket, gid };
  return { path: join(dirname(hostSocket), 'shoal', 'shoal.sock'), link: hostSocket, gid };
}

function defaultGid(): number | undefined {
  const gid = lookUpGroup(defaultGroup);
  return gid !== undefined && mayAssign(gid) ? gid : undefined;
}

function givenGid(group: string): number {
  const gid = /^\d+$/.test(group) ? Number(group) : lookUpGroup(group);
  if (gid === undefined || gid > gidMax) {
    throw invalid(
      `--group "${group}" is not a group of this machine; create it with groupadd, or give another name or a numeric id`,
    );
  }
  if (!mayAssign(gid)) {
    throw invalid(
      `--group "${group}" is not a group of this user; run as root or give one of the user's groups`,
    );
  }
  return gid;
}

/** Asks `getent`, which also knows groups from LDAP and other name services. */
function lookUpGroup(name: string): number | undefined {
  const entry = outputOrNothing('getent', ['group', '--', name]);
  return entry === undefined ? undefined : Number(entry.split(':')[2]);
}

function mayAssign(gid: number): boolean {
  return process.geteuid?.() === 0 || (process.getgroups?.().includes(gid) ?? false);
}
