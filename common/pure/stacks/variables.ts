// The rules of stored variables. No error quotes a value, or a name that may be one.
import { refuseInput } from '../errors.ts';
import { utf8Length } from '../text/utf8.ts';

export const variableBytesMax = 65_536;
/** Hexadecimal digits of a value's SHA-256 that a release records. */
export const digestLength = 16;
const setBytesMax = 131_072;
const setSizeMax = 1000;

/** True for the name of a stack, or a pattern such as `pr-*`. */
export function isSetName(name: string): boolean {
  return /^(?:[a-z\d][\w.-]{0,127}\*?|\*)$/i.test(name);
}

/** @throws ShoalError `invalidArgument` */
export function checkVariableName(name: string): void {
  if (!/^[\p{L}\p{N}_.[\]-]{1,255}$/u.test(name))
    refuseInput(
      "a variable's name must have 1 to 255 letters, digits and the characters _ . - [ ]",
    );
}

/** @throws ShoalError `invalidArgument` */
export function checkVariables(values: ReadonlyMap<string, string>): void {
  let total = 0;
  for (const [name, value] of values) {
    checkVariableName(name);
    if (value.includes('\0') || /\p{Cs}/u.test(value))
      refuseInput(`the value of ${name} is not text: keep binary data in a secret`);
    const bytes = utf8Length(value);
    if (bytes > variableBytesMax)
      refuseInput(`the value of ${name} is larger than 64 KiB: keep it in a secret`);
    total += utf8Length(name) + bytes;
  }
  if (total > setBytesMax || values.size > setSizeMax)
    refuseInput(`a stack may store at most ${setSizeMax} variables, and 128 KiB in all`);
}

/** False for the digest of an unset variable, and for that of the empty text. */
export function hasValue(digest = ''): boolean {
  return digest !== '' && digest !== 'e3b0c44298fc1c14';
}
