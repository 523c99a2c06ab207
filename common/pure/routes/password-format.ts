/** The highest cost of a bcrypt hash. Each step doubles the time of a check, and checks wait for each other. */
export const maxBcryptCost = 14;

/** What must not be taken for a password, because anyone who has seen the file, or guesses the mark, could log in with it. */
const otherHashes = [
  // A scheme's name, as in `$6$`, `$md5,rounds=5000$` or `{SHA256.HEX}`.
  /^(?:\$+[\w,=-]+\$|\{[\w.-]+\})/,
  // A hash behind a quote, a lock mark or another field.
  /\$(?:2[aby]\$+\d\d\$|apr1\$|[156y]\$.+\$.{22})|\{S?SHA\d*\}/,
  // DES and extended DES. The last character holds only four bits.
  /^(?:_[./A-Za-z\d]{6})?[./A-Za-z\d]{12}[.26AEIMQUYcgkosw](?::|$)/,
  // The realm and the hash of `htdigest`.
  /:[\da-f]{32}$/,
  // Django, Werkzeug, and bcrypt in base64 as Caddy writes it.
  /^(?:(?:pbkdf2|argon2|bcrypt|scrypt)[\w:]*\$|JDJ[hi5]JD[A-Za-z\d+/]{74}$)/,
  // The marks of a locked account.
  /^(?:[!*]+|\*LK\*)(?::|$)/,
];

/** Tells how an `htpasswd` file stores a password. `unknown` looks like a hash, but is damaged or of another kind. */
export function passwordFormat(stored: string): 'bcrypt' | 'md5' | 'sha1' | 'plain' | 'unknown' {
  if (/^\$2[aby]\$(?:0[4-9]|[1-3]\d)\$[./A-Za-z\d]{53}$/.test(stored)) return 'bcrypt';
  if (/^\$(?:apr)?1\$[!-#%-~]{1,8}\$[./A-Za-z\d]{22}$/.test(stored)) return 'md5';
  if (/^\{SHA\}[A-Za-z\d+/]{27}=$/.test(stored)) return 'sha1';
  return otherHashes.some((form) => form.test(stored)) ? 'unknown' : 'plain';
}
