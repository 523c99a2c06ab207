// Reads restic's failures. Before 0.17 it exits with 1 for all of them, so its texts decide.
import { lastingRefusal, ShoalError } from '../../../common/pure/errors.ts';
import { rcloneValues } from '../../../common/pure/backups/rclone-parameters.ts';
import { resticUpgrade } from '../../../common/pure/backups/restic-upgrade.ts';
import { s3KeysHelp } from '../../../common/pure/backups/s3-keys.ts';
import type { ResticRepository } from '../../../proto/gen/backups.ts';
import { plainErrors } from './restic-output.ts';
import type { ResticExit } from './restic-process.ts';

const detailCharsMax = 400;
/** How the storages say that the repository's `config` file is not there. */
const absent =
  /config: no such file or directory|(?:key|bucket|file|<config\/>|object) (?:does not|doesn't) exist|BlobNotFound|Object Not Found|Error 404|StatusCode=404|404: /i;
const full =
  /no space left on device|disk quota exceeded|insufficient storage|minimum free (?:disk|drive)/i;
const refused =
  /\b40[13] \w|\(40[13]\)|forbidden|unauthorized|denied|not permitted|not allowed|WORM protected|immutab|read-only file system/i;
const wrongKeys = /access key id|signature we calculated|\b401 \w|\(401\)/i;
const unreachable =
  /dial tcp|connection re|i\/o timeout|no such host|x509:|bad gateway|service unavailable/i;
const notOpened = /(?:unable to open config file|Stat\(<config\/>\) [^:]*): .*/;
const retry = /^(\w+)\(<?(\w+).*? returned error, retrying after ([\d.]+)(ms|s|m)\S*: (.*)/gm;
/** restic doubles its waits, so one of this length follows about a minute of failures. */
const retryWaitMaxS = 45;

/** True if restic is repeating a request that will not succeed soon. Since 0.17 it would do so for 15 minutes. */
export function retriesInVain(stderr: string): boolean {
  return [...stderr.matchAll(retry)].some(([, verb, file, wait, unit, cause = ''], index) => {
    if (file === 'config' && (index >= 2 || absent.test(cause) || refused.test(cause))) return true;
    if (verb === 'Save' && full.test(cause)) return true;
    // When the removal of its lock fails, the command has done its work.
    if (verb === 'Remove' && file === 'lock') return false;
    if (wrongKeys.test(cause) || (verb !== 'Load' && refused.test(cause))) return true;
    const isLong = unit === 'm' || (unit === 's' && Number(wait) >= retryWaitMaxS);
    return isLong && (verb !== 'Load' || unreachable.test(cause));
  });
}

/** True if the storage is append-only. restic 0.18 may exit with 0 all the same. */
export function refusesRemoval({ stderr }: ResticExit): boolean {
  return [...stderr.matchAll(/^Remove\(<(?!lock).*?: (.*)/gm)].some(
    ([, cause = '']) => refused.test(cause) && !wrongKeys.test(cause),
  );
}

export function isMissingRepository({ code, stderr }: ResticExit): boolean {
  if (code === 10) return true;
  return code === 1 && absent.test(notOpened.exec(plainErrors(stderr))?.[0] ?? '');
}

export function isLocked({ code, stderr }: ResticExit): boolean {
  return code === 11 || (code === 1 && stderr.includes('repository is already locked'));
}

export function resticError(exit: ResticExit, access: ResticRepository): ShoalError {
  const { code, stderr } = exit;
  const detail = detailOf(stderr, access);
  if (code === 127 && stderr.startsWith('setpriv:'))
    return lastingRefusal('restic is not installed on the node: install the package restic');
  if (stderr.includes('unsupported repository version'))
    return lastingRefusal(
      `the node's restic is too old for this repository, which a newer one created: ${resticUpgrade}`,
    );
  if (code === 12 || stderr.includes('wrong password or no key found'))
    return new ShoalError(
      'permissionDenied',
      'the password does not open the repository, which was created with another one',
    );
  if (full.test(stderr)) return new ShoalError('diskFull', `a disk is full: ${detail}`);
  if (isLocked(exit)) {
    const holder = /PID \d+ on [\w.-]+/.exec(stderr)?.[0] ?? 'unknown';
    return new ShoalError('tooBusy', `another restic (${holder}) has locked the repository`);
  }
  if (isMissingRepository(exit)) return new ShoalError('notFound', 'the repository does not exist');
  const hint = missingKeysHint(access);
  if (wrongKeys.test(detail))
    return new ShoalError(
      'unavailable',
      `cannot reach the repository with these credentials: ${detail}${hint}`,
    );
  if (stderr.includes('client.MakeBucket'))
    return new ShoalError(
      'unavailable',
      `the bucket does not exist and cannot be created: ${detail}${hint}`,
    );
  if (
    notOpened.test(stderr) ||
    /unable to open repo|create repository at/.test(stderr) ||
    unreachable.test(detail)
  )
    return new ShoalError('unavailable', `cannot reach the repository: ${detail}${hint}`);
  const reason = code === -1 ? 'it was killed' : detail || `exit code ${code}`;
  return new ShoalError('storageFailed', `restic failed: ${reason}`);
}

/** The end of an error about an S3 location that lacks a key, or no text. It is no refusal, because a machine's IAM role needs no keys. */
export function missingKeysHint({ location, environment }: ResticRepository): string {
  const missing = ['AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY'].find(
    (name) => !environment.get(name),
  );
  if (!location.startsWith('s3:') || missing === undefined) return '';
  return ` (${missing} is not set. Give the credentials with --env-file: ${s3KeysHelp})`;
}

/** The lines of restic's error output that name the cause, without the repository's secrets. */
export function detailOf(stderr: string, access: ResticRepository): string {
  const lines = withoutSecrets(plainErrors(stderr), access)
    .replaceAll(/ returned error, retrying after \S+:/g, ' failed:')
    .replaceAll(/Stat\(<config\/>\) failed: (?:Stat: )?/g, '')
    .replaceAll(/Is there a repository at the following location\?\n.*/g, '')
    .split('\n')
    // Stack traces follow some errors.
    .filter((line) => /^\S/.test(line) && !/^(?:github\.com\/|main\.|runtime\.)/.test(line))
    .map((line) => line.replaceAll('Fatal: ', '').replaceAll(/\p{Cc}/gu, ''));
  const text = [...new Set([...lines.slice(0, 1), ...lines.slice(-2)])].join('; ');
  return text.length > detailCharsMax ? `${text.slice(0, detailCharsMax)}...` : text;
}

function withoutSecrets(text: string, access: ResticRepository): string {
  const inLocation = /\/\/[^/:]*:(.+)@/.exec(access.location)?.[1] ?? '';
  // Shorter values are switches such as `1`, and hiding them would garble the text.
  const values = [...access.environment.values(), ...rcloneValues(access.location)].filter(
    ({ length }) => length >= 4,
  );
  return [access.password, inLocation, ...values]
    .filter((secret) => secret !== '')
    .toSorted((left, right) => right.length - left.length)
    .reduce((rest, secret) => rest.replaceAll(secret, '***'), text)
    .replaceAll(/(\/\/[^\s/:]*:)[^\s/]+@/g, '$1***@');
}
