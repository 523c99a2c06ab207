import { ShoalError } from '../../../common/pure/errors.ts';
import {
  BalancingLabel,
  isAllowedWord,
  labelDefault,
  labelError,
  labelValueError,
  labelWord,
  serviceLabels,
  VerbLabel,
} from '../../../common/pure/labels/labels.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { hasFeature, type Feature } from '../../store/levels.ts';
import { isJobSpec } from '../../store/job.ts';
import { isStopped } from '../../store/replicas.ts';
import { plainLabel } from '../../../common/pure/routes/route-names.ts';
import { keepsLabels } from './dormant-labels.ts';
import { stopTimeoutOf } from '../../stacks/rules/stopped.ts';
import { retentionParsers } from '../../../common/pure/logs/log-retention.ts';

/**
 * Validates the labels that have no parser of their own. An unchanged label passes, because an
 * earlier release may have stored it unchecked.
 *
 * @param current the spec that this one replaces, if any
 * @throws ShoalError `invalidSpec {field}`
 */
export function checkLabels(spec: ServiceSpec, current: ServiceSpec | undefined): void {
  const { labels } = spec;
  const isChanged = (name: string): boolean => !keepsLabels([name], spec, current);
  for (const [name, value] of labels) {
    if (serviceLabels.get(name)?.hasParser === true || !isChanged(name)) continue;
    const word = value.trim().toLowerCase();
    const parse = retentionParsers.get(name);
    if (!isAllowedWord(name, word) || (parse && parse(word) === undefined))
      throw labelValueError(name, value);
  }
  const { mode, proxyProtocol } = BalancingLabel;
  const isKernel = labels.has(mode) && labelWord(labels, mode) === 'kernel';
  const hasHeader = isAllowedWord(proxyProtocol, labelWord(labels, proxyProtocol) ?? '');
  if (isKernel && hasHeader && [mode, proxyProtocol].some(isChanged))
    throw labelError(
      `label ${proxyProtocol} cannot be used with ${mode}=kernel: only the proxy sends the header`,
    );
  const { stopTimeout } = VerbLabel;
  if (labels.has(stopTimeout) && isChanged(stopTimeout) && stopTimeoutOf(spec) === undefined)
    throw labelError(`label ${stopTimeout} must be a number of seconds, from 0 to 999999`);
  if (isStopped(spec) && isJobSpec(spec) && isChanged(VerbLabel.stopped))
    throw labelError(`a job cannot have the label ${VerbLabel.stopped}`);
}

/**
 * Refuses each new or changed label that asks for something that a manager of the last release would ignore.
 * @throws ShoalError `levelTooLow`
 */
export function checkLabelLevels(
  cluster: { readonly level: number },
  spec: ServiceSpec,
  current: ServiceSpec | undefined,
): void {
  for (const name of spec.labels.keys()) {
    const isDefault = ['', labelDefault(name)].includes(labelWord(spec.labels, name) ?? '');
    const feature = serviceLabels.get(plainLabel(name))?.feature;
    if (feature !== undefined && !isDefault && !keepsLabels([name], spec, current))
      checkFeatureLevel(cluster, feature, `label ${name} needs`);
  }
}

/** @param subject begins the message and ends with its verb. @throws ShoalError `levelTooLow` */
export function checkFeatureLevel(
  cluster: { readonly level: number },
  feature: Feature,
  subject: string,
): void {
  if (hasFeature(cluster, feature)) return;
  throw new ShoalError(
    'levelTooLow',
    `${subject} a newer version of Shoal on every manager: upgrade all managers, then try again`,
  );
}
