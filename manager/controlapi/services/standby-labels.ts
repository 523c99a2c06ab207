// Reads the label `shoal.standby` from a spec's volume mounts.
import { editDistance } from '../../../common/pure/text/edit-distance.ts';
import { labelError, standbyLabel } from '../../../common/pure/labels/labels.ts';
import { parseStandbySize, standbySizeRule } from '../../../common/pure/standby/standby-size.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import type { StoreView } from '../../store/view.ts';
import { isBound } from '../../volumes/rules/mounts.ts';
import { gapText, mainUses, perNodeGap } from '../../standby/rules/wanted.ts';
import { standbyLabels } from '../../specs/services/label-sets.ts';
import { labelsInEffect } from '../validate/dormant-labels.ts';
import type { ShoalError } from '../../../common/pure/errors.ts';
import { mountsOf } from '../../stacks/data/rules/data-record.ts';

/**
 * Adds the sizes of the labels that are in effect to the spec's volume settings.
 * @throws ShoalError `invalidSpec {field}`
 */
export function withStandbys(
  view: StoreView,
  spec: ServiceSpec,
  current: ServiceSpec | undefined,
): ServiceSpec {
  const known = current === undefined ? [] : mistakesIn(current).map(({ message }) => message);
  const mistake = mistakesIn(spec).find(({ message }) => !known.includes(message));
  if (mistake !== undefined) throw mistake;
  const standbys = new Map<string, string>();
  for (const [name, value] of labelsInEffect(standbyLabels, spec, current)) {
    const why = whyUnfit(view, spec, name);
    if (why !== undefined) throw labelError(`label ${standbyLabel}: ${why}`);
    const bytes = parseStandbySize(value);
    if (bytes === undefined)
      throw labelError(
        `invalid value ${JSON.stringify(value.slice(0, 100))} for label ${standbyLabel} of volume ${name}: must be ${standbySizeRule}`,
        { volume: name, volumeLabel: standbyLabel },
      );
    standbys.set(name, String(bytes));
  }
  if (standbys.size === 0 || spec.volumes === undefined) return spec;
  return { ...spec, volumes: { ...spec.volumes, standbys } };
}

/** A misplaced or misspelt label would leave the user trusting a standby that does not exist. */
function mistakesIn(spec: ServiceSpec): readonly ShoalError[] {
  const misplaced = [...spec.labels.keys(), ...(spec.task?.container?.labels.keys() ?? [])]
    .filter(resemblesLabel)
    .map((name) =>
      labelError(
        `label ${name} has no effect on a service: set ${standbyLabel} on the volume (volumes.NAME.labels in a Compose file, or volume-label in --mount)`,
      ),
    );
  const misspelt = mountsOf(spec).flatMap(({ source, volumeLabels }) =>
    [...volumeLabels.keys()]
      .filter((name) => name !== standbyLabel && resemblesLabel(name))
      .map((name) =>
        labelError(
          `unknown label ${JSON.stringify(name)} of volume ${source}: did you mean ${standbyLabel}?`,
          { volume: source, volumeLabel: name },
        ),
      ),
  );
  return [...misplaced, ...misspelt];
}

function resemblesLabel(name: string): boolean {
  if (name.length > 40) return false;
  const isNear = Math.abs(name.length - standbyLabel.length) <= 2;
  return (
    /^\s*shoal\W(?:volumes?\.)?stand-?by/i.test(name) ||
    (isNear && editDistance(name.toLowerCase(), standbyLabel) <= 2)
  );
}

function whyUnfit(view: StoreView, spec: ServiceSpec, name: string): string | undefined {
  if (name === '') return 'an anonymous volume can have no standby: give the volume a name';
  if (name.includes('{{'))
    return `the name ${name} is a template: run "shoal volume standby add" for each of its volumes instead`;
  const use = mainUses(view, spec).find((one) => one.name === name);
  if (use === undefined)
    return `volume ${name} has a driver or a device, such as an NFS share or a host path, and only a plain local volume can have a standby`;
  return isBound(use) ? undefined : gapText(perNodeGap(spec, name));
}
