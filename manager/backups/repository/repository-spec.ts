import type { LocationRequest } from '../../../proto/ports/node-control.ts';
import type { Calendar } from '../../../common/pure/time/calendar.ts';
import { refused, refuseInput } from '../../../common/pure/errors.ts';
import { limits } from '../../../common/pure/limits.ts';
import { withoutRcloneValues } from '../../../common/pure/backups/rclone-parameters.ts';
import {
  encodeBackupRepositorySpec,
  newBackupRepositorySpec,
  type BackupRepositorySpec,
} from '../../../proto/gen/objects.ts';
import type { SetRepositoryRequest } from '../../../proto/http/volume-backups.ts';
import { formatRetention, parseRetention } from '../rules/retention.ts';
import { cleanPattern } from '../../specs/services/cron-labels.ts';
import { patternProblem } from '../../controlapi/validate/cron.ts';
import type { BackupStorage } from './repositories.ts';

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
  const location = checkedLocation(request.Location ?? stored?.location);
  const kept = stored?.location === location ? stored.environment : new Map<string, string>();
  const isMoved = stored !== undefined && stored.location !== location;
  const spec = newBackupRepositorySpec({
    location,
    environment: request.Environment ? checkedEnvironment(request.Environment) : kept,
    masterPassword: checkedPassword(request, context),
    skipsReading:
      request.ReadData === undefined ? stored?.skipsReading === true : !request.ReadData,
    ...checkedSchedules(request, context),
    locationSinceMs: isMoved ? context.nowMs : (stored?.locationSinceMs ?? 0),
  });
  if (encodeBackupRepositorySpec(spec).length > limits.backupRepositoryBytes) {
    refuseInput(
      `the location, the password and the environment are longer than ${limits.backupRepositoryBytes} bytes`,
    );
  }
  return spec;
}

/** The location without the password of a URL, and without the values of rclone's parameters. */
export function shownLocation(location: string): string {
  return withoutRcloneValues(location).replace(/(\/\/[^/:]*:).*@/, '$1***@');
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

/** The cluster follows the default schedule, unless it has another one of its own. */
function checkedSchedules(
  { Schedule, ClusterSchedule, Keep }: SetRepositoryRequest,
  context: RepositoryContext,
): Pick<BackupRepositorySpec, 'defaultSchedule' | 'defaultKeep' | 'clusterSchedule'> {
  const { stored = newBackupRepositorySpec({}) } = context;
  const checked = (what: string, given: string): string => {
    const pattern = cleanPattern(given);
    const problem = pattern === '' ? undefined : patternProblem(pattern, context);
    return problem === undefined ? pattern : refuseInput(`${what} ${problem}`);
  };
  const follows = ['', stored.defaultSchedule].includes(stored.clusterSchedule);
  const ofCluster = ClusterSchedule ?? (follows ? Schedule : undefined) ?? stored.clusterSchedule;
  const keep =
    parseRetention(Keep ?? stored.defaultKeep) ??
    refuseInput(
      '--keep must be a number of snapshots such as 10, periods such as 7d,4w,6m, or all',
    );
  return {
    defaultSchedule: checked('the schedule', Schedule ?? stored.defaultSchedule),
    defaultKeep: keep === 'all' ? '' : formatRetention(keep),
    clusterSchedule: checked("the cluster's schedule", ofCluster),
  };
}

/** Validates what opens a location that the store does not know. @throws ShoalError `invalidArgument` */
export function checkedStorage(
  given: Pick<LocationRequest, 'location' | 'password' | 'environment'>,
): BackupStorage {
  if (given.password === '') refuseInput('the master password is empty');
  return {
    location: checkedLocation(given.location),
    masterPassword: given.password,
    environment: checkedEnvironment(given.environment),
  };
}

export function checkedLocation(given: string | undefined): string {
  if (given === undefined)
    refuseInput(
      'the cluster has no backup repository yet: give a location, such as s3:HOST/BUCKET',
    );
  const location = given
    .trim()
    .replace(/^local:/, '')
    .replace(/(?<=[^:/])\/+$/, '');
  if (/\p{Cc}/u.test(location)) refuseInput('the location has a control character');
  if (location.startsWith('/') || remoteLocation.test(location)) return location;
  return refuseInput(
    'the location must be an absolute path or a restic repository, such as s3:s3.amazonaws.com/BUCKET, sftp:USER@HOST:/PATH or rest:https://HOST/',
  );
}

function checkedEnvironment(given: Readonly<Record<string, string>>): Map<string, string> {
  const environment = new Map(Object.entries(given));
  for (const [name, value] of environment) {
    if (!/^[A-Za-z_]\w*$/.test(name))
      refuseInput('the name of a variable may have only letters, digits and underscores');
    if (/^RESTIC_(?:PASSWORD|REPOSITORY)/.test(name))
      refuseInput(
        `Shoal sets ${name} itself: give the location as the argument, and --password-file`,
      );
    if (value.includes('\0')) refuseInput(`the value of ${name} has a NUL character`);
  }
  return environment;
}

function checkedPassword(
  { Password, ReplacePassword }: SetRepositoryRequest,
  { stored, generated }: RepositoryContext,
): string {
  if (Password === undefined) return stored?.masterPassword ?? generated;
  if (Password === '') refuseInput('the master password is empty');
  if (/\p{Cc}/u.test(Password)) refuseInput('the master password must be one line of text');
  if (stored === undefined || stored.masterPassword === Password || ReplacePassword === true)
    return Password;
  throw refused(
    'the password is not the stored master password, and only that one opens the existing backups: leave out --password-file to keep it, or add --replace-password for a location with other backups or none',
  );
}
