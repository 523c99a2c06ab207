/** The remedy for an old restic. The builds of Debian and Ubuntu lack `restic self-update`. */
export const resticUpgrade =
  'install a release from https://github.com/restic/restic/releases as /usr/local/bin/restic';
