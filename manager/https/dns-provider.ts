// Validates the DNS provider of a zone. No error repeats a value, because a credential may be in the wrong field.
import { isIpAddress } from '../../common/pure/net/address-ranges.ts';
import { refuseInput } from '../../common/pure/errors.ts';
import { newDnsProvider, type DnsProvider } from '../../proto/gen/objects.ts';

const variablesCharsMax = 32_768;
const resolversMax = 8;
const waitSecondsMax = 1800;

const zonePattern = /^(?:[a-z\d][a-z\d-]{0,62}\.)*[a-z][a-z\d-]{0,62}$/i;
/** Every provider's variables have a prefix. That rules out PATH, HOME, GODEBUG and their like. */
const providerVariable = /^(?:[A-Z][A-Z\d]*_[A-Z\d_]+|TF_VAR_\w+)$/;
/** Variables of the loader, of libraries, of interpreters and of lego's own flags. */
const processVariable =
  /^(?:LD|DYLD|GLIBC|GCONV|MALLOC|RES|LC|XDG|SSL|OPENSSL|BASH|NODE|JAVA|PYTHON|PERL|GIT|EXEC|LEGO)_|_PROXY$|_EXECUTABLES$/;
const lookupVariables = new Set(['LEGO_DISABLE_CNAME_SUPPORT', 'LEGO_EXPERIMENTAL_DNS_TCP_ONLY']);

/** Also takes `*.example.com` and `Example.com.`. @throws ShoalError `invalidArgument` */
export function canonicalZone(given: string): string {
  const zone = given.trim().replaceAll(/^\*?\.|\.$/g, '');
  if (zone.length > 253 || !zonePattern.test(zone))
    refuseInput(
      'the zone must be a domain name such as example.com, or xn--... for an international one',
    );
  return zone.toLowerCase();
}

/** @throws ShoalError `invalidArgument` */
export function canonicalProvider(given: DnsProvider): DnsProvider {
  const { variables, resolvers, waitSeconds } = given;
  const name = given.name.trim().toLowerCase();
  if (!/^[a-z][a-z\d-]{0,19}$/.test(name))
    refuseInput('the provider must be one of the codes that "lego dnshelp" lists, such as rfc2136');
  if (name === 'manual') refuseInput('the provider manual needs a person for each renewal');
  if (name === 'exec')
    refuseInput(
      'the provider exec would run a program as root on the managers: use httpreq instead',
    );
  if ([...variables].flat().join('=').length > variablesCharsMax)
    refuseInput(`the variables are longer than ${variablesCharsMax} characters`);
  for (const [variable, value] of variables) checkVariable(variable, value);
  if (resolvers.length > resolversMax)
    refuseInput(`a zone can have at most ${resolversMax} resolvers`);
  if (waitSeconds > waitSecondsMax) refuseInput(`the wait must be at most ${waitSecondsMax / 60}m`);
  return newDnsProvider({ name, variables, resolvers: resolvers.map(withPort), waitSeconds });
}

function checkVariable(name: string, value: string): void {
  const isPrefixed = providerVariable.test(name);
  if (!isPrefixed || (processVariable.test(name) && !lookupVariables.has(name))) {
    // A bare token that ends in = reads as a name.
    const shown = isPrefixed || /^[A-Z]{1,12}$/.test(name) ? name : 'one of the names';
    refuseInput(
      `${shown} is not a variable of a DNS provider: keep only those that "lego dnshelp -c PROVIDER" lists, in upper case`,
    );
  }
  if (name.endsWith('_FILE'))
    refuseInput(
      `${name} names a file, which the managers do not share: give the credential itself`,
    );
  if (value.includes('\0') || value.includes('\uFFFD') || !value.isWellFormed())
    refuseInput(`the value of ${name} is not UTF-8 text`);
}

function withPort(given: string): string {
  const match = /^\[(.+)\](?::(\d+))?$/.exec(given) ?? /^([^:]+):(\d+)$/.exec(given);
  const address = match?.[1] ?? given;
  const port = Number(match?.[2] ?? 53);
  if (!isIpAddress(address) || port < 1 || port > 65_535)
    refuseInput('a resolver must be an IP address with an optional port, such as 192.0.2.1:53');
  return `${address.includes(':') ? `[${address}]` : address}:${port}`;
}
