/** Says in help texts and errors what the `--env-file` of a backup location holds. */
export const s3KeysHelp = 'for S3, the lines AWS_ACCESS_KEY_ID=ID and AWS_SECRET_ACCESS_KEY=KEY';
