import type { Calendar } from '../../../common/pure/calendar.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import {
  encodeBackupRepositorySpec,
  newBackupRepositorySpec,
  type BackupRepositorySpec,
} from '../../../proto/gen/objects.ts';
import type { SetRepositoryRequest } from '../../../proto/http/volume-backups.ts';
import { cleanPattern } from '../../specs/cron-labels.ts';
import { patternProblem } from '../validate/cron.ts';

const remoteLocation = /^(?:s3|sftp|rest|b2|azure|gs|swift|rclone):./;

export interface RepositoryContext {
  readonly stored: BackupRepositorySpec | undefined;
  /** The master password if the request has none and none is stored. */
  readonly generated: string;
  readonly calendar: Calendar;
  readonly nowMs: number;
}

/**
 * Validates a request and completes it from what is stored. The errors repeat neither the location
 * nor a value, because each may hold a password.
 *
 * @throws ShoalError `invalidArgument`, `failedPrecondition`
 */
export function repositorySpec(
  request: SetRepositoryRequest,
  context: RepositoryContext,
): BackupRepositorySpec {
  const { stored } = context;
  const location = checkedLocation(request.Location);
  const kept = stored?.location === location ? stored.environment : new Map<string, string>();
  const clusterSchedule = cleanPattern(request.ClusterSchedule ?? stored?.clusterSchedule ?? '');
  const problem = clusterSchedule === '' ? undefined : patternProblem(clusterSchedule, context);
  if (problem !== undefined) refuse(`the cluster's schedule ${problem}`);
  const spec = newBackupRepositorySpec({
    location,
    environment: request.Environment ? checkedEnvironment(request.Environment) : kept,
    masterPassword: checkedPassword(request, context),
    clusterSchedule,
  });
  if (encodeBackupRepositorySpec(spec).length > limits.backupRepositoryBytes) {
    refuse(
      `the location, the password and the environment are longer than ${limits.backupRepositoryBytes} bytes`,
    );
  }
  return spec;
}

/** The location without the password of a URL. */
export function shownLocation(location: string): string {
  return location.replace(/(\/\/[^/:]*:).*@/, '$1***@');
}

export function repositoryWarnings(
  { location }: BackupRepositorySpec,
  stored: BackupRepositorySpec | undefined,
): string[] {
  const warnings = [];
  if (location.startsWith('/')) {
    warnings.push(
      `${location} is a directory on each node: unless every node mounts the same remote file system there, a node's backups are lost with it`,
    );
  }
  if (stored !== undefined && stored.location !== location) {
    warnings.push(
      `earlier snapshots stay at ${shownLocation(stored.location)}, and Shoal no longer reads them: back up each volume again`,
    );
  }
  return warnings;
}

function checkedLocation(given: string): string {
  const location = given
    .trim()
    .replace(/^local:/, '')
    .replace(/(?<=[^:/])\/+$/, '');
  if (/\p{Cc}/u.test(location)) refuse('the location has a control character');
  if (location.startsWith('/') || remoteLocation.test(location)) return location;
  return refuse(
    'the location must be an absolute path or a restic repository, such as s3:s3.amazonaws.com/BUCKET, sftp:USER@HOST:/PATH or rest:https://HOST/',
  );
}

function checkedEnvironment(given: Readonly<Record<string, string>>): Map<string, string> {
  const environment = new Map(Object.entries(given));
  for (const [name, value] of environment) {
    if (!/^[A-Za-z_]\w*$/.test(name))
      refuse('the name of a variable may have only letters, digits and underscores');
    if (/^RESTIC_(?:PASSWORD|REPOSITORY)/.test(name))
      refuse(`Shoal sets ${name} itself: give the location as the argument, and --password-file`);
    if (value.includes('\0')) refuse(`the value of ${name} has a NUL character`);
  }
  return environment;
}

function checkedPassword(
  { Password, ReplacePassword }: SetRepositoryRequest,
  { stored, generated }: RepositoryContext,
): string {
  if (Password === undefined) return stored?.masterPassword ?? generated;
  if (Password === '') refuse('the master password is empty');
  if (/\p{Cc}/u.test(Password)) refuse('the master password must be one line of text');
  if (stored === undefined || stored.masterPassword === Password || ReplacePassword === true)
    return Password;
  throw new ShoalError(
    'failedPrecondition',
    'the password is not the stored master password, and only that one opens the existing backups: leave out --password-file to keep it, or add --replace-password for a location with other backups or none',
  );
}

function refuse(message: string): never {
  throw new ShoalError('invalidArgument', message);
}
