import { tryParseJson } from '../../common/pure/text/json.ts';
import type { DnsProvider } from '../../proto/gen/objects.ts';
import { objectOf } from './acme-messages.ts';

const releases = 'https://github.com/go-acme/lego/releases';
const errorCharsMax = 700;
/** A shorter value is hidden only as a whole word, and a shorter part of a value is not hidden. */
const distinctChars = 8;
/** lego's check of the record failed. It looks up a name server with a final dot, unlike a provider's API. */
const failedCheck = /propagation|time limit exceeded|lookup \S+\.[ :]/;
const waitHint = `; if the manager cannot look up or reach the zone's name servers, repeat "shoal route dns set" with --propagation-wait 2m`;

export const legoMissing: string = `lego is not installed: run "apt-get install lego", or get it from ${releases}`;

/** Returns the error with which lego ended, as one line without credentials. */
export function legoError(output: string, { name, variables, waitSeconds }: DnsProvider): string {
  if (/unrecognized DNS provider/i.test(output))
    return `the installed lego has no provider ${name}: check the name, or install lego from ${releases}, because Debian's build lacks many providers`;
  const line = withoutCredentials(lastEntry(output.trim()), variables)
    .replaceAll(/[\s\p{Cc}]+/gu, ' ')
    .replace(/^.*one or more domains had a problem: /i, '')
    .trim();
  const hint = waitSeconds === 0 && failedCheck.test(line) ? waitHint : '';
  return `lego: ${line.slice(0, errorCharsMax).toWellFormed()}${hint}`;
}

/** lego 5 logs a line of JSON. An entry of lego 4 starts with the time, and may have several lines. */
function lastEntry(output: string): string {
  const entry = output.split(/^\d{4}\/\d\d\/\d\d [\d:]{8} |^(?=\{"time":)/m).at(-1) ?? '';
  const { error } = objectOf(tryParseJson(entry));
  return typeof error === 'string' ? error : entry;
}

/** Providers quote their requests in errors. This puts each variable's name in the place of its value. */
function withoutCredentials(text: string, variables: ReadonlyMap<string, string>): string {
  const names = new Map(
    [...variables]
      .filter(([name]) => !/_(?:TTL|TIMEOUT|INTERVAL)$/.test(name))
      .flatMap(([name, value]) => formsOf(value).map((form) => [form, name] as const)),
  );
  const patterns = [...names.keys()]
    .toSorted((left, right) => right.length - left.length)
    .map((form) => {
      const literal = RegExp.escape(form);
      return form.length < distinctChars ? `(?<!\\w)${literal}(?!\\w)` : literal;
    });
  return text
    .replaceAll(new RegExp(patterns.join('|') || '(?!)', 'g'), (form) => `$${names.get(form)}`)
    .replaceAll(/(?<=:\/\/)[^\s/]+(?=@)|(?<=\?)[\w-]+=[^\s"]+|(?<=Basic |Bearer )\S{12,}/g, '***');
}

/** A value may be a list, a URL or JSON, of which an error quotes one part. */
function formsOf(value: string): string[] {
  const parts = value.split(/\\n|[\s,:@"]/).filter((part) => part.length >= distinctChars);
  return [value, ...parts]
    .filter((part) => part !== '')
    .flatMap((part) => [
      part,
      encodeURIComponent(part),
      JSON.stringify(part).slice(1, -1),
      new TextEncoder().encode(part).toBase64(),
    ]);
}
