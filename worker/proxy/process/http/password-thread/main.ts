// Checks passwords one after the other. It answers each message `[password, stored]` with true or false.
import { hash, timingSafeEqual } from 'node:crypto';
import { parentPort } from 'node:worker_threads';
import md5Package from 'apache-md5';
import { hashSync } from 'bcryptjs';
import { passwordFormat } from '../../../../../common/pure/routes/password-format.ts';

const bcryptSaltChars = 29;
/** The package's types declare a default export, but the CommonJS module is the function itself. */
const apacheMd5 = md5Package as unknown as typeof md5Package.default;

parentPort?.on('message', ([password, stored]: [string, string]) => {
  const given = storedForm(password, stored);
  const digest = (text: string): Buffer => hash('sha256', text, 'buffer');
  parentPort?.postMessage(given !== undefined && timingSafeEqual(digest(given), digest(stored)));
});

/** Returns what the file would hold for `password`, with the format and the salt of `stored`. */
function storedForm(password: string, stored: string): string | undefined {
  switch (passwordFormat(stored)) {
    case 'bcrypt':
      return hashSync(password, stored.slice(0, bcryptSaltChars));
    case 'md5':
      // The package takes one character for each byte.
      return apacheMd5(Buffer.from(password).toString('latin1'), stored);
    case 'sha1':
      return `{SHA}${hash('sha1', password, 'base64')}`;
    case 'plain':
      return password;
    case 'unknown':
      return undefined;
  }
}
