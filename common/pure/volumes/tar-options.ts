/** Makes GNU tar keep extended attributes, and with them ACLs. An SELinux label is valid only on its own host. */
export const tarAttributes: readonly string[] = [
  '--xattrs',
  '--xattrs-include=*',
  '--xattrs-exclude=security.selinux',
];

/** The unit in which tar reads and writes. An archive ends with at most this much padding after its end marker. */
export const tarRecordBytes = 65_536;

/** Makes tar use a pipe and numeric owners. BSD tar has these options too. */
export const tarPipe: readonly string[] = [
  '-f',
  '-',
  '-b',
  `${tarRecordBytes / 512}`,
  '--numeric-owner',
];
