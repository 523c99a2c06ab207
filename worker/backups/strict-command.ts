import { shellQuote } from '../../common/pure/text/shell-quote.ts';

const pipe = /(?<!\|)\|(?!\|)/;
/** Passes the options on to a nested `sh -c` or `bash -c`. `$0` is the shell that has them. */
const nestedShells =
  'sh() { command "$0" -e -o pipefail "$@"; }; bash() { command bash -e -o pipefail "$@"; }; ';

/**
 * A script for `sh -c` that runs a user's command, and fails as soon as any program of it does, also within a pipe.
 * dash has `pipefail` only since 0.5.13, so the script may need another shell of the image.
 */
export function strictCommand(command: string): string {
  if (!pipe.test(command)) return `exec sh -e -c ${shellQuote(command)}`;
  return `for shell in sh bash ash zsh; do
  $shell -c 'set -o pipefail' 2>/dev/null && exec $shell -e -o pipefail -c ${shellQuote(nestedShells + command)}
done
echo 'no shell of the image has pipefail, so a failure within the pipe would go unnoticed: remove the pipe, or add bash to the image' >&2
exit 1`;
}
