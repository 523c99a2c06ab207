/** A context never asks for a sudo password, so a user who needs one joins the group of the daemon's socket. */
import { shellWord } from '../ssh-port.ts';

export interface SocketGrant {
  readonly user: string;
  readonly group: string;
}

/** A part of the script of `inspectHost`. */
export const accessFactsScript: string = String.raw`
fact user; echo "$SUDO_USER"
fact groups; id -G "$SUDO_USER"; id -nG "$SUDO_USER"
fact group; sed -n 's/^ *SHOAL_GROUP=//p' /etc/default/shoal | tail -n 1 | tr -d '\r"'"'"`;

/** The membership that the user lacks, if any. */
export function readMissingGrant(fact: (name: string) => string): SocketGrant | undefined {
  const user = fact('user');
  const group = fact('group') || 'docker';
  return user === '' || fact('groups').split(/\s+/).includes(group) ? undefined : { user, group };
}

/** False where SHOAL_GROUP reserves the socket for root. */
export function isGrantable(grant: SocketGrant | undefined): grant is SocketGrant {
  return grant !== undefined && !['root', '0'].includes(grant.group);
}

export function grantWarning(grant: SocketGrant): string {
  const { user, group } = grant;
  return isGrantable(grant)
    ? `a context cannot ask for a sudo password, so ${user} joins the group ${group}, whose members can act as root without one`
    : `a context cannot ask for a sudo password, and SHOAL_GROUP admits only root, so the context will not work for ${user}`;
}

/** The daemon looks its group up when it starts. */
export function grantScript({ user, group }: SocketGrant): string {
  return `group=${shellWord(group)}
getent group "$group" >/dev/null || { groupadd -r "$group" && systemctl try-restart shoal; } || exit
usermod -aG "$group" -- ${shellWord(user)}`;
}
