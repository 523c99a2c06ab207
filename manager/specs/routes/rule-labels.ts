// Parses the labels of `RuleLabel`. A route with one of `LoginLabel` has rules too.
import {
  LoginLabel,
  serviceLabels,
  labelWord,
  labelValueError,
  isAllowedWord,
  labelError,
  labelRule,
  RuleLabel,
} from '../../../common/pure/labels/labels.ts';
import { tryParseJson } from '../../../common/pure/text/json.ts';
import { newRouteRules, type HeaderRule, type RouteRules } from '../../../proto/gen/specs.ts';
import { parseHeaderRules } from './header-labels.ts';
import { parseRedirects } from './redirect-labels.ts';
import { limits } from '../../../common/pure/limits.ts';
import { utf8Length } from '../../../common/pure/text/utf8.ts';

type Labels = ReadonlyMap<string, string>;

/** The names of the rule labels that are set to something other than their default. */
export function ruleLabelsOf(labels: Labels): string[] {
  return Object.values({ ...RuleLabel, ...LoginLabel }).filter(
    (name) => labels.has(name) && labelWord(labels, name) !== serviceLabels.get(name)?.default,
  );
}

/**
 * Returns undefined if there is no rule label.
 *
 * @throws ShoalError `invalidSpec {field}`, with the label named in the message
 */
export function parseRuleLabels(labels: Labels, routePath: string): RouteRules | undefined {
  if (ruleLabelsOf(labels).length === 0) return undefined;
  const headers = (label: string): HeaderRule[] =>
    parseHeaderRules(label, entriesOf(labels, label));
  return newRouteRules({
    requestHeaders: headers(RuleLabel.requestHeaders),
    responseHeaders: headers(RuleLabel.responseHeaders),
    redirects: parseRedirects(entriesOf(labels, RuleLabel.redirects), routePath),
    compress: flagOf(labels, RuleLabel.compress),
    errorPage: parsePage(labels.get(RuleLabel.errorPage)),
  });
}

export function flagOf(labels: Labels, label: string): boolean {
  const word = labelWord(labels, label) ?? '';
  if (!isAllowedWord(label, word)) throw labelValueError(label, word.slice(0, 100));
  return word === 'true';
}

function parsePage(html: string | undefined): string {
  if (html === undefined) return '';
  const label = RuleLabel.errorPage;
  const bytes = utf8Length(html);
  if (bytes > limits.errorPageBytes)
    throw labelError(
      `label ${label}: the page has ${bytes} bytes, but may have at most ${limits.errorPageBytes}`,
    );
  if (!html.includes('<'))
    throw labelError(
      `label ${label} must hold the page's HTML: only error_page in x-shoal.route reads a file`,
    );
  return html;
}

/** Reads a label that holds a JSON object. */
function entriesOf(labels: Labels, label: string): [string, unknown][] {
  const value = tryParseJson(labels.get(label) ?? '{}');
  if (typeof value === 'object' && value !== null && !Array.isArray(value))
    return Object.entries(value);
  throw labelError(`invalid value for label ${label}: ${labelRule(label)}`);
}
