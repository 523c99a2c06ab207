/** The name of the stream handler that runs the jobs of `proto/backups.proto`. */
export const backupStream = 'backup';

/** The name of the file in which a snapshot holds a pushed image's archive. */
export function imageFileName(imageId: string): string {
  return `${imageId.replace('sha256:', '')}.tar`;
}
