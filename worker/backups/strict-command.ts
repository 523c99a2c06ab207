import { shellQuote } from '../../common/pure/text/shell-quote.ts';

const pipe = /(?<!\|)\|(?!\|)/;
/** Passes the options on to a nested `sh -c` or `bash -c`. `$0` is the shell that has them. */
const nestedShells =
  'sh() { command "$0" -e -o pipefail "$@"; }; bash() { command bash -e -o pipefail "$@"; }; ';
/** The start of a script for a shell that those functions may miss, as in `gosu app /bin/sh -c '` or `su app -c '`. It captures the script. */
const nestedScript = new RegExp(
  [
    String.raw`(?<![\w.-])(?:(?:ba|da|a|z)?sh(?:\s+-\w*o\s+\w+|\s+-[\w-]+)*?|(?:su|runuser)(?:\s+(?!--\s)[^\s|;&]+)*?)`,
    String.raw`\s+(?:-[a-z]*c[a-z]*\s+|--command[=\s])`,
    String.raw`(?=((?:\\".*?\\"|'[^']*'|"(?:\\.|[^"\\])*"|[^\s'"|;&])+))\\?['"]`,
  ].join(''),
  'gs',
);
/** Has no character that quotes would change. */
const strictStart =
  '(set -o pipefail) 2>/dev/null || { echo a nested shell lacks pipefail, so run its pipe with bash -c >&2; exit 1; }; set -e -o pipefail; ';

/**
 * A script for `sh -c` that runs a user's command, and fails as soon as any program of it does, also within a pipe.
 * dash has `pipefail` only since 0.5.13, so the script may need another shell of the image.
 */
export function strictCommand(command: string): string {
  if (!pipe.test(command)) return `exec sh -e -c ${shellQuote(command)}`;
  const strict = command.replaceAll(nestedScript, (start, script: string) =>
    pipe.test(script) ? start + strictStart : start,
  );
  return `for shell in sh bash ash zsh; do
  $shell -c 'set -o pipefail' 2>/dev/null && exec $shell -e -o pipefail -c ${shellQuote(nestedShells + strict)}
done
echo 'no shell of the image has pipefail, so a failure within the pipe would go unnoticed: remove the pipe, or add bash to the image' >&2
exit 1`;
}
