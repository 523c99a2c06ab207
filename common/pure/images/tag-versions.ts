// Reads the version in an image's tag, and finds newer tags of the same form.
import {
  skippedSeries,
  stepBetween,
  tagFixesMajor,
  versionOfTag,
} from '../volumes/database-versions.ts';
import { splitImageReference } from './image-reference.ts';

interface TagVersion {
  readonly tag: string;
  /** The prefix, the count of numbers and the suffix, without the mark of a prerelease. */
  readonly form: string;
  readonly numbers: readonly string[];
  readonly isPrerelease: boolean;
}

const versionPattern = /^([A-Za-z_-]*)(\d+(?:\.\d+)*)([-_.].*)?$/;
/** A date such as `20240115`, with or without a time. */
const datePattern = /^20\d\d(?:0[1-9]|1[0-2])(?:0[1-9]|[12]\d|3[01])/;
/** `-dev` without a number is a variant of an image that has more tools. */
const prereleasePattern =
  /(?:^|[-_.]|(?<=\d))(?:alpha|beta|rc|pre|preview|snapshot|nightly|canary|next|dev(?=\.?\d))(?:[.-]?\d[\d.]*)?(?![a-z])/i;
const commitPattern = /(?:^|[-_.])g?([\da-f]{7,})$/;

/** False for a name such as `latest`, and for a commit. */
export function isVersionTag(tag: string): boolean {
  return versionOf(tag) !== undefined;
}

/** The newest tag within the major version of a canonical `name:tag`, and the newest beyond it that a database can reach in one step. Each is empty if there is none. */
export function newerTags(
  running: string,
  tags: readonly string[],
): Readonly<Record<'sameMajor' | 'laterMajor', string>> {
  const { name, tag: ownTag } = splitImageReference(running);
  const own = versionOf(ownTag);
  // Some databases have major versions such as 10.11.
  const width = tagFixesMajor(`${name}:1.0`) && !tagFixesMajor(`${name}:1`) ? 2 : 1;
  const isReachable = ({ tag }: TagVersion): boolean => {
    const step = stepBetween(versionOfTag(running), versionOfTag(`${name}:${tag}`));
    return typeof step === 'string' || !skippedSeries(step);
  };
  const newer = tags
    .flatMap((tag) => versionOf(tag) ?? [])
    .filter((one) => own && isComparable(own, one) && compare(one, own) > 0 && !one.isPrerelease)
    .filter(isReachable)
    .toSorted(compare);
  const isSameMajor = ({ numbers }: TagVersion): boolean =>
    numbers.slice(0, width).every((one, at) => Number(one) === Number(own?.numbers[at]));
  return {
    sameMajor: newer.findLast(isSameMajor)?.tag ?? '',
    laterMajor: newer.findLast((one) => !isSameMajor(one))?.tag ?? '',
  };
}

function versionOf(tag: string): TagVersion | undefined {
  const stable = tag.replace(prereleasePattern, '');
  const [, prefix, digits, suffix = ''] = versionPattern.exec(stable) ?? [];
  const [, commit] = commitPattern.exec(tag) ?? [];
  // 128 characters is the longest valid tag.
  if (!digits || tag.length > 128 || /[^\w.-]/.test(suffix)) return undefined;
  if (commit && !(datePattern.test(commit) && /^\d{8,14}$/.test(commit))) return undefined;
  const numbers = digits.split('.');
  return {
    tag,
    form: `${prefix} ${numbers.length} ${suffix}`,
    numbers,
    isPrerelease: stable !== tag,
  };
}

/** A number may gain one digit, and a minor one may grow to four. A longer one is a year, a date or a build of another series. */
function isComparable(own: TagVersion, other: TagVersion): boolean {
  const fits = ({ length }: string, at: number): boolean =>
    length <= Math.max((own.numbers[at]?.length ?? 0) + 1, at === 0 ? 0 : 4);
  return own.form === other.form && other.numbers.every(fits);
}

function compare(left: TagVersion, right: TagVersion): number {
  const steps = left.numbers.map((one, at) => Number(one) - Number(right.numbers[at]));
  return steps.find(Boolean) ?? Number(right.isPrerelease) - Number(left.isPrerelease);
}
