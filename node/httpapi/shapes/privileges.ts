import { decodeBase64 } from '../../../common/pure/text/base64.ts';
import { ShoalError, unlessThrown } from '../../../common/pure/errors.ts';
import { decodeUtf8 } from '../../../common/pure/text/utf8.ts';
import { encodePrivileges, newPrivileges, type Privileges } from '../../../proto/gen/specs.ts';
import type { JsonFields } from '../../../common/pure/text/json-fields.ts';
import { isJsonObject, type JsonRecord, type JsonValue } from '../../../common/pure/text/json.ts';
import { omit } from '../../../proto/http/omit.ts';

/**
 * Reads `Privileges`. `docker stack deploy` always sends an empty one, which counts as absent so that it replaces no task.
 *
 * @throws ShoalError `invalidArgument {field}`
 */
export function readPrivileges(fields: JsonFields | undefined): Privileges | undefined {
  if (fields === undefined) return undefined;
  const privileges = newPrivileges({
    ...readSelinux(fields.child('SELinuxContext')),
    ...readSeccomp(fields.child('Seccomp')),
    apparmorMode: readMode(fields.child('AppArmor'), ['default', 'disabled']),
    noNewPrivileges: fields.flag('NoNewPrivileges'),
  });
  return encodePrivileges(privileges).length === 0 ? undefined : privileges;
}

/** `Privileges` as the Docker API shows them. */
export function writePrivileges(privileges: Privileges | undefined): JsonRecord | undefined {
  if (privileges === undefined) return undefined;
  const { seccompMode, seccompProfile, apparmorMode } = privileges;
  const selinux = {
    Disable: privileges.selinuxDisable,
    User: privileges.selinuxUser,
    Role: privileges.selinuxRole,
    Type: privileges.selinuxType,
    Level: privileges.selinuxLevel,
  };
  return {
    SELinuxContext: Object.values(selinux).some(Boolean) ? selinux : undefined,
    Seccomp:
      seccompMode === ''
        ? undefined
        : { Mode: seccompMode, Profile: omit.text(seccompProfile.toBase64()) },
    AppArmor: apparmorMode === '' ? undefined : { Mode: apparmorMode },
    NoNewPrivileges: privileges.noNewPrivileges,
  };
}

function readSelinux(selinux: JsonFields | undefined): Partial<Privileges> {
  if (selinux === undefined) return {};
  return {
    selinuxDisable: selinux.flag('Disable'),
    selinuxUser: selinux.text('User'),
    selinuxRole: selinux.text('Role'),
    selinuxType: selinux.text('Type'),
    selinuxLevel: selinux.text('Level'),
  };
}

function readSeccomp(seccomp: JsonFields | undefined): Partial<Privileges> {
  if (seccomp === undefined) return {};
  const seccompMode = readMode(seccomp, ['default', 'unconfined', 'custom']);
  const encoded = seccomp.text('Profile');
  if (seccompMode !== 'custom') {
    if (encoded !== '') refuse(`${seccomp.path}.Profile`, 'needs the mode custom');
    return { seccompMode };
  }
  const seccompProfile = decodeBase64(encoded);
  if (seccompProfile === undefined || !holdsJsonObject(seccompProfile))
    refuse(`${seccomp.path}.Profile`, 'must be a JSON object in base64');
  return { seccompMode, seccompProfile };
}

/** True if the bytes are a JSON object. Trimming drops a byte order mark, as on the worker. */
function holdsJsonObject(bytes: Uint8Array): boolean {
  return (
    unlessThrown(() => isJsonObject(JSON.parse(decodeUtf8(bytes).trim()) as JsonValue)) ?? false
  );
}

function readMode(fields: JsonFields | undefined, modes: readonly string[]): string {
  const mode = fields?.text('Mode') ?? '';
  if (fields === undefined || mode === '' || modes.includes(mode)) return mode;
  return refuse(`${fields.path}.Mode`, `must be one of ${modes.join(', ')}`);
}

function refuse(field: string, problem: string): never {
  throw new ShoalError('invalidArgument', `${field} ${problem}`, { fields: { field } });
}
