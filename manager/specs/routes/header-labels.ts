// Parses the labels that name HTTP headers.
import {
  canonicalHeader,
  forwardingName,
  hopByHopHeaders,
  requestForwarding,
} from '../../../common/pure/routes/header-names.ts';
import { labelValueError, labelError } from '../../../common/pure/labels/labels.ts';
import { newHeaderRule, type HeaderRule } from '../../../proto/gen/specs.ts';

/** With these limits, the headers of a label leave room for those of the message. */
const maxHeaderRules = 50;
const maxHeaderRuleBytes = 8192;

const reserved: ReadonlySet<string> = new Set([
  ...hopByHopHeaders,
  'content-encoding',
  'content-range',
  'expect',
  'host',
  'proxy-authenticate',
  'trailer',
]);

/** @throws ShoalError `invalidSpec {field}` */
export function parseIdentityHeaders(label: string, value: string): string[] {
  const names = value.split(/[\s,]+/).filter((name) => name !== '');
  // An unset variable must not let a visitor's own headers through.
  if (names.length === 0) throw labelValueError(label, value.slice(0, 100));
  checkHeaderNames(label, names, requestForwarding);
  return names;
}

/** @throws ShoalError `invalidSpec {field}`. It quotes no value, which may be a credential. */
export function parseHeaderRules(
  label: string,
  entries: readonly (readonly [string, unknown])[],
): HeaderRule[] {
  const names = entries.map(([name]) => name);
  checkHeaderNames(label, names, forwardingName);
  const rules = entries.map(([name, given]) => {
    if (given === null) return newHeaderRule({ name });
    if (given === false)
      refuse(
        label,
        name,
        'is false: write null to remove it, or "false" in quotes to send that text',
      );
    const isScalar =
      typeof given === 'string' || typeof given === 'number' || typeof given === 'boolean';
    // A folded YAML value ends with a line break.
    const value = isScalar ? String(given).trimEnd() : '';
    if (/[^\t -~]/.test(value))
      refuse(label, name, 'must have a value of visible ASCII characters, without a line break');
    // An unset variable must not remove a header.
    if (value.trim() === '') refuse(label, name, 'needs one value, or null to remove it');
    return newHeaderRule({ name, value: value.trim() });
  });
  if (rules.reduce((sum, one) => sum + one.name.length + one.value.length, 0) > maxHeaderRuleBytes)
    throw labelError(`label ${label}: the headers must have at most ${maxHeaderRuleBytes} bytes`);
  return rules;
}

function checkHeaderNames(label: string, names: readonly string[], forwarding: RegExp): void {
  if (names.length > maxHeaderRules)
    throw labelError(`label ${label} can name at most ${maxHeaderRules} headers`);
  const seen = new Set<string>();
  for (const name of names) {
    const canonical = canonicalHeader(name);
    if (!/^[a-z\d][\w.-]{0,99}$/i.test(name))
      refuse(label, name, 'must have a name of up to 100 letters, digits, -, _ and .');
    if (reserved.has(canonical))
      refuse(label, name, 'frames the message or concerns one connection, so it cannot be changed');
    if (forwarding.test(canonical))
      refuse(label, name, 'is a forwarding header, which only the proxy sets');
    if (seen.has(canonical)) refuse(label, name, 'is named twice');
    seen.add(canonical);
  }
}

function refuse(label: string, name: string, rule: string): never {
  throw labelError(`label ${label}: the header ${JSON.stringify(name.slice(0, 100))} ${rule}`);
}
