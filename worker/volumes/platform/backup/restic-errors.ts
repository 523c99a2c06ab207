// Reads restic's failures. Before 0.17 it exits with 1 for all of them, so its texts decide.
import { ShoalError } from '../../../../common/pure/errors.ts';
import type { ResticRepository } from '../../../../proto/gen/backups.ts';
import type { ResticExit } from './restic-process.ts';

const detailCharsMax = 400;
/** How the storages say that the repository's `config` file is not there. */
const absent =
  /config: no such file or directory|(?:key|bucket|file|<config\/>|object) (?:does not|doesn't) exist|BlobNotFound|Object Not Found|Error 404|StatusCode=404|404: /i;

export function isMissingRepository({ code, stderr }: ResticExit): boolean {
  if (code === 10) return true;
  return code === 1 && absent.test(/unable to open config file: .*/.exec(stderr)?.[0] ?? '');
}

export function isLocked({ code, stderr }: ResticExit): boolean {
  return code === 11 || (code === 1 && stderr.includes('repository is already locked'));
}

export function resticError(exit: ResticExit, access: ResticRepository): ShoalError {
  const { code, stderr } = exit;
  const detail = detailOf(stderr, access);
  if (code === 127 && stderr.startsWith('setpriv:'))
    return new ShoalError(
      'failedPrecondition',
      'restic is not installed on the node: install the package restic',
    );
  if (code === 12 || stderr.includes('wrong password or no key found'))
    return new ShoalError(
      'permissionDenied',
      'the password does not open the repository, which was created with another one',
    );
  if (/no space left on device|disk quota exceeded|insufficient storage/i.test(stderr))
    return new ShoalError('diskFull', `a disk is full: ${detail}`);
  if (isLocked(exit))
    return new ShoalError(
      'tooBusy',
      `another restic has locked the repository, and if that one is gone, its lock expires after 30 minutes: ${detail}`,
    );
  if (isMissingRepository(exit)) return new ShoalError('notFound', 'the repository does not exist');
  if (/unable to open (?:config file|repo)|create repository at/.test(stderr))
    return new ShoalError('unavailable', `cannot reach the repository: ${detail}`);
  const reason = code === -1 ? 'it was killed' : detail || `exit code ${code}`;
  return new ShoalError('storageFailed', `restic failed: ${reason}`);
}

/** The lines of restic's error output that name the cause, without the repository's secrets. */
export function detailOf(stderr: string, access: ResticRepository): string {
  const lines = withoutSecrets(stderr, access)
    .replaceAll(/Is there a repository at the following location\?\n.*/g, '')
    .split('\n')
    // Stack traces follow some errors.
    .filter((line) => /^\S/.test(line) && !/^(?:github\.com\/|main\.|runtime\.)/.test(line))
    .map((line) => line.replace(/^Fatal: /, '').replaceAll(/\p{Cc}/gu, ''));
  const text = [...new Set([...lines.slice(0, 1), ...lines.slice(-2)])].join('; ');
  return text.length > detailCharsMax ? `${text.slice(0, detailCharsMax)}...` : text;
}

function withoutSecrets(text: string, access: ResticRepository): string {
  const inLocation = /\/\/[^/:]*:(.+)@/.exec(access.location)?.[1] ?? '';
  // Shorter values are switches such as `1`, and hiding them would garble the text.
  const values = [...access.environment.values()].filter(({ length }) => length >= 4);
  return [access.password, inLocation, ...values]
    .filter((secret) => secret !== '')
    .toSorted((left, right) => right.length - left.length)
    .reduce((rest, secret) => rest.replaceAll(secret, '***'), text)
    .replaceAll(/(\/\/[^\s/:]*:)[^\s/]+@/g, '$1***@');
}
