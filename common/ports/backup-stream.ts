/** The name of the stream handler that runs the jobs of `proto/backups.proto`. */
export const backupStream = 'backup';
