/** The highest cost of a bcrypt hash. Each step doubles the time of a check, and checks wait for each other. */
export const maxBcryptCost = 14;

/** Tells how an `htpasswd` file stores a password. `unknown` looks like a hash, but is damaged or of another kind. */
export function passwordFormat(stored: string): 'bcrypt' | 'md5' | 'sha1' | 'plain' | 'unknown' {
  if (/^\$2[aby]\$(?:0[4-9]|[1-3]\d)\$[./A-Za-z\d]{53}$/.test(stored)) return 'bcrypt';
  if (/^\$(?:apr)?1\$[!-#%-~]{1,8}\$[./A-Za-z\d]{22}$/.test(stored)) return 'md5';
  if (/^\{SHA\}[A-Za-z\d+/]{27}=$/.test(stored)) return 'sha1';
  return /^(?:\$+[\w-]+\$|\{[\w-]+\})/.test(stored) ? 'unknown' : 'plain';
}
