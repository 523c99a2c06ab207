import { PauseMethod, type BackupPause } from '../../../proto/gen/objects.ts';
import type { BackupPauseInfo } from '../../../proto/http/volume-backups.ts';

const purposes = {
  clone: 'to clone the files',
  copy: 'to update a local copy',
  upload: 'to upload the changed files',
  standby: 'to take a snapshot on the standby',
} as const;

export function describePause({ durationMs, method, reason }: BackupPause): BackupPauseInfo {
  const name = methodName(method);
  const seconds = Math.max(0.1, durationMs / 1000).toFixed(1);
  const text = `${seconds} s ${purposes[name]}${reason && `, because ${reason}`}`;
  return { Seconds: durationMs / 1000, Method: name, Text: text };
}

function methodName(method: PauseMethod): BackupPauseInfo['Method'] {
  if (method === PauseMethod.pauseStandby) return 'standby';
  if (method === PauseMethod.pauseClone) return 'clone';
  return method === PauseMethod.pauseCopy ? 'copy' : 'upload';
}
