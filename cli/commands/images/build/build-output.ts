import { isShoalError } from '../../../../common/pure/errors.ts';
import { decodeText } from '../../../../common/pure/text/text.ts';
import type { Recipe } from '../../../compose/build/recipes.ts';
import type { ProjectDisk } from '../../../compose/paths/disk.ts';
import { printable } from '../../../render/text.ts';

const keptCharacters = 65_536;
/** A shorter value, such as `1`, is hidden only where it is a whole word. */
const shortValue = 4;
/** Of a larger secret, such as a package, the lines would make too large a pattern. */
const maxSecretBytes = 65_536;

/** A shorter argument, such as `production` or `/app`, is a setting, unless its name says otherwise. */
const longArgument = 16;
const secretName = /pass|pwd|secret|token|key|auth|credential/i;

function mayBeSecret([name, value]: readonly [string, string]): boolean {
  if (value.length >= longArgument) return true;
  return secretName.test(name) && value.length >= shortValue && !/^(?:true|false)$/i.test(value);
}

/** The values of a build's secrets and of the arguments that may be secret, and the login in the URL of its context. */
export function hiddenValues({ args, secrets, build }: Recipe, disk: ProjectDisk): string[] {
  return [
    ...[...args].filter(mayBeSecret).map(([, value]) => value),
    ...secrets.map(({ file, value }) => (file === undefined ? value : secretText(disk, file))),
    /^https?:\/\/([^/]*)@/.exec(build.context)?.[1] ?? '',
  ];
}

/** Empty for a file that is not readable text. The build reports one that is missing. */
function secretText(disk: ProjectDisk, path: string): string {
  try {
    const status = disk.status(disk.realPath(path) ?? path);
    const isSmall = status?.kind === 'file' && status.size <= maxSecretBytes;
    return isSmall ? decodeText(disk.read(path)) : '';
  } catch (error) {
    if (isShoalError(error)) return '';
    throw error;
  }
}

/** The end of a build's output, without the values of its arguments and secrets. */
export class BuildOutput {
  readonly #hidden: RegExp | undefined;
  #text = '';

  constructor(values: readonly string[]) {
    const patterns = values
      .flatMap((value) => value.split('\n').map((line) => line.trim()))
      .filter((value) => value !== '')
      .toSorted((left, right) => right.length - left.length)
      .map((value) => {
        const plain = RegExp.escape(value);
        return value.length < shortValue ? String.raw`(?<![\w/.#:])${plain}(?![\w/.])` : plain;
      });
    this.#hidden = patterns.length === 0 ? undefined : new RegExp(patterns.join('|'), 'g');
  }

  add(text: string): void {
    this.#text += text;
    if (this.#text.length > 2 * keptCharacters)
      this.#text = this.#text.slice(-keptCharacters).replace(/^.*/, '');
  }

  /** The last complete lines. An incomplete one could end with the start of a value. */
  lastLines(count: number): string[] {
    // oxlint-disable-next-line no-control-regex -- the classic builder colours standard error
    const text = this.#text.replaceAll(/\u001B\[[\d;]*[A-Za-z]/g, '');
    return (this.#hidden ? text.replaceAll(this.#hidden, '***') : text)
      .split(/[\r\n]/)
      .slice(0, -1)
      .filter((line) => line.trim() !== '')
      .slice(-count)
      .map((line) => printable(line.replaceAll('\t', ' ')));
  }
}
