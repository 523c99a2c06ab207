import { parseByteSize } from '../text/byte-size.ts';
import { HostOptionLabel, labelValueError } from './labels.ts';

/** Labels for the options of `docker run` that swarm mode lacks. */
export const hostOptionLabels: readonly string[] = Object.values(HostOptionLabel);

interface DeviceMapping {
  readonly PathOnHost: string;
  readonly PathInContainer: string;
  readonly CgroupPermissions: string;
}

interface DeviceRequest {
  readonly Driver?: string;
  /** Number of devices; -1 means all. */
  readonly Count?: number;
  readonly DeviceIDs?: readonly string[];
  readonly Capabilities?: readonly (readonly string[])[];
}

/** The part of the engine's `HostConfig` that the labels set. */
export interface HostOptions {
  readonly Privileged?: boolean;
  readonly Devices?: readonly DeviceMapping[];
  readonly DeviceRequests?: readonly DeviceRequest[];
  readonly ShmSize?: number;
  readonly PidMode?: string;
}

/** True when the value asks for nothing: it is empty, or `false` for `privileged`. */
export function isOptionOff(name: string, value: string): boolean {
  return value === '' || (name === HostOptionLabel.privileged && value.toLowerCase() === 'false');
}

/**
 * Parses the host option labels that are in effect. Their values must be trimmed, and none may be
 * off.
 *
 * @throws ShoalError `invalidSpec {field}` that names the label with a bad value
 */
export function parseHostOptions(labels: ReadonlyMap<string, string>): HostOptions {
  const read = <Value>(
    name: string,
    parse: (text: string) => Value | undefined,
  ): Value | undefined => {
    const text = labels.get(name);
    const value = text === undefined ? undefined : parse(text);
    if (text === undefined || value !== undefined) return value;
    throw labelValueError(name, text);
  };
  const privileged = read(HostOptionLabel.privileged, only('true'));
  const pid = read(HostOptionLabel.pid, only('host'));
  const shmSize = read(HostOptionLabel.shmSize, parseShmSize);
  const gpus = read(HostOptionLabel.gpus, parseGpus);
  const devices = read(HostOptionLabel.devices, parseDevices);
  const requests = [...(gpus === undefined ? [] : [gpus]), ...(devices?.requests ?? [])];
  return {
    ...(privileged === undefined ? {} : { Privileged: true }),
    ...(pid === undefined ? {} : { PidMode: pid }),
    ...(shmSize === undefined ? {} : { ShmSize: shmSize }),
    ...(devices === undefined ? {} : { Devices: devices.mappings }),
    ...(requests.length === 0 ? {} : { DeviceRequests: requests }),
  };
}

/** The items of a list that commas or line breaks separate. */
export function listItems(text: string): string[] {
  return text
    .split(/[,\n]/)
    .map((item) => item.trim())
    .filter((item) => item !== '');
}

function only(word: string): (text: string) => string | undefined {
  return (text) => (text.toLowerCase() === word ? word : undefined);
}

function parseShmSize(text: string): number | undefined {
  const bytes = parseByteSize(text);
  return bytes === 0 ? undefined : bytes;
}

/**
 * Parses a `--gpus` value. Quotes are accepted, because `docker run` needs them around a device
 * list and users copy them.
 */
function parseGpus(text: string): DeviceRequest | undefined {
  const Capabilities = [['gpu']];
  if (text.toLowerCase() === 'all') return { Count: -1, Capabilities };
  if (/^[1-9]\d{0,3}$/.test(text)) return { Count: Number(text), Capabilities };
  const DeviceIDs = listItems(/^("?)device=([^="]*)\1$/.exec(text)?.[2] ?? '');
  return DeviceIDs.length === 0 ? undefined : { DeviceIDs, Capabilities };
}

const cdiName = /^[a-z][\w.-]*\/[\w.-]+=[\w.:-]+$/i;

interface Devices {
  readonly mappings: readonly DeviceMapping[];
  readonly requests: readonly DeviceRequest[];
}

function parseDevices(text: string): Devices | undefined {
  const items = listItems(text);
  const DeviceIDs = items.filter((item) => cdiName.test(item));
  const mappings = items.flatMap((item) => parseMapping(item) ?? []);
  if (items.length === 0 || mappings.length + DeviceIDs.length < items.length) return undefined;
  return { mappings, requests: DeviceIDs.length === 0 ? [] : [{ Driver: 'cdi', DeviceIDs }] };
}

function parseMapping(item: string): DeviceMapping | undefined {
  const [, host, container, permissions = 'rwm'] =
    /^(\/[^:\0]+)(?::(\/[^:\0]+))?(?::([rwm]{1,3}))?$/.exec(item) ?? [];
  if (host === undefined) return undefined;
  return { PathOnHost: host, PathInContainer: container ?? host, CgroupPermissions: permissions };
}
