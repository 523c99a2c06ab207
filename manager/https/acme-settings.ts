import type { AcmeChange } from '../../proto/ports/route-api.ts';
import { refuseInput } from '../../common/pure/errors.ts';
import { limits } from '../../common/pure/limits.ts';
import { newAcmeSettings, type AcmeSettings } from '../../proto/gen/specs.ts';
import type { StoreView } from '../store/view.ts';
import { certificatePems } from './pem-blocks.ts';
import type { CertificateReader } from './port.ts';

const letsEncrypt = 'https://acme-v02.api.letsencrypt.org/directory';
const directoryUrl =
  /^https:\/\/(?:[\w.-]{1,253}|\[[\da-f:.]+\])(?::\d{1,5})?(?:\/[!-~]{0,1000})?$/i;
const mailAddress = /^[\w.+'=-]{1,64}@[a-z\d.-]{1,253}$/i;

export const noDirectory =
  'no ACME CA is chosen, so nothing is ordered: run "shoal route config" with --acme-directory URL, or with --acme-accept-terms on for Let\'s Encrypt';

export function acmeSettingsOf(view: StoreView): AcmeSettings {
  return view.cluster()?.spec.routes?.acme ?? newAcmeSettings();
}

/** Returns the URL of the ACME directory in use. It is empty until an admin has chosen a CA, and nothing is ordered then. */
export function directoryOf({ directory, acceptsTerms }: AcmeSettings): string {
  return directory === '' && acceptsTerms ? letsEncrypt : directory;
}

/**
 * Applies a change to the ACME settings.
 *
 * @throws ShoalError `invalidArgument`
 */
export function changeAcmeSettings(
  before: AcmeSettings,
  change: AcmeChange,
  reader: CertificateReader,
): AcmeSettings {
  const directory = change.directory?.trim() ?? before.directory;
  const contact = change.contact?.trim().replace(/^mailto:/i, '') ?? before.contact;
  if (directory !== '' && !directoryUrl.test(directory))
    refuseInput(`invalid ACME directory ${quote(directory)}: must be an https:// URL`);
  if (contact !== '' && !mailAddress.test(contact))
    refuseInput(`invalid ACME contact ${quote(contact)}: must be one e-mail address`);
  const after = {
    ...before,
    directory,
    contact,
    acceptsTerms: change.acceptsTerms ?? before.acceptsTerms,
    trustedCaPem: trustedRoots(change.trustedCaPem ?? before.trustedCaPem, reader),
  };
  const names = ['directory', 'contact', 'acceptsTerms', 'trustedCaPem'] as const;
  const isSame = change.retry !== true && names.every((name) => after[name] === before[name]);
  return isSame ? before : { ...after, generation: before.generation + 1 };
}

/** Keeps only the certificates, so that a private key in the same file is never stored or shown. */
function trustedRoots(text: string, reader: CertificateReader): string {
  if (text === '') return '';
  if (text.length > limits.certificatePemBytes)
    refuseInput(`the trusted ACME CA must have at most ${limits.certificatePemBytes} bytes`);
  const pems = certificatePems(text) ?? [];
  if (pems.length === 0 || !pems.every((pem) => reader.isCertificate(pem)))
    refuseInput('the trusted ACME CA must be one or more certificates in PEM');
  return pems.join('');
}

function quote(text: string): string {
  return JSON.stringify(text.slice(0, 100));
}
