import { attempt, isShoalError, ShoalError } from '../../../common/pure/errors.ts';
import { fileReferences } from '../../../common/pure/docker/file-references.ts';
import { parseIpv4 } from '../../../common/pure/net/ipv4.ts';
import { parseIpv6 } from '../../../common/pure/net/ipv6.ts';
import type { SourceFile } from '../../../common/pure/template/file-templates.ts';
import { SpecTemplates } from '../../../common/pure/template/spec-templates.ts';
import { utf8Length } from '../../../common/pure/text/utf8.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { ContainerSpec, ServiceSpec, TaskSpec } from '../../../proto/gen/specs.ts';
import type { StoreView } from '../../store/view.ts';
import { mountProblems } from './mounts.ts';
import { fileTemplateProblems, sampleOf, specTemplateProblems } from './templates.ts';

/** The names that a Linux engine knows for signals, capabilities and resource limits. */

const signals = setOf(`
  ABRT ALRM BUS CHLD CLD CONT EMT FPE HUP ILL INT IO IOT KILL PIPE POLL PROF PWR QUIT SEGV STKFLT
  STOP SYS TERM TRAP TSTP TTIN TTOU URG USR1 USR2 VTALRM WINCH XCPU XFSZ RTMIN RTMAX`);

const capabilities = setOf(`
  AUDIT_CONTROL AUDIT_READ AUDIT_WRITE BLOCK_SUSPEND BPF CHECKPOINT_RESTORE CHOWN DAC_OVERRIDE
  DAC_READ_SEARCH FOWNER FSETID IPC_LOCK IPC_OWNER KILL LEASE LINUX_IMMUTABLE MAC_ADMIN
  MAC_OVERRIDE MKNOD NET_ADMIN NET_BIND_SERVICE NET_BROADCAST NET_RAW PERFMON SETFCAP SETGID
  SETPCAP SETUID SYSLOG SYS_ADMIN SYS_BOOT SYS_CHROOT SYS_MODULE SYS_NICE SYS_PACCT SYS_PTRACE
  SYS_RAWIO SYS_RESOURCE SYS_TIME SYS_TTY_CONFIG WAKE_ALARM`);

const ulimits = setOf(`
  as core cpu data fsize locks memlock msgqueue nice nofile nproc rss rtprio rttime sigpending
  stack`);

type FieldProblem = readonly [field: string, message: string];
type View = Pick<StoreView, 'row'>;

const hostnameBytesMax = 64;
const memoryBytesMin = 6 * 1024 * 1024;
/**
 * The smallest CPU limit. The engine converts it to a CFS quota per 100 ms, and the kernel rejects
 * quotas below 1 ms.
 */
const nanoCpusMin = 1e7;
const oomScoreMax = 1000;

/**
 * Refuses a spec that no node can run, whatever its engine and its configuration.
 *
 * @param current the spec that this one replaces. A problem that it has too is let through, so that such a service can still be scaled,
 * and fixed one problem at a time.
 * @throws ShoalError `invalidSpec {field}`
 */
export function checkRunnable(view: View, spec: ServiceSpec, current?: ServiceSpec): void {
  const problems = problemsOf(view, spec);
  const stored = problems.length > 0 && current !== undefined ? problemsOf(view, current) : [];
  const known = new Set(stored.map(([, message]) => message));
  const [field, message] = problems.find(([, each]) => !known.has(each)) ?? [];
  if (field !== undefined && message !== undefined)
    throw new ShoalError('invalidSpec', message, { fields: { field: `TaskTemplate.${field}` } });
}

function problemsOf(view: View, spec: ServiceSpec): readonly FieldProblem[] {
  const container = spec.task?.container;
  if (spec.task === undefined || container === undefined) return [];
  const templates = [
    ...specTemplateProblems(spec),
    ...fileTemplateProblems(spec, filesOf(view, container)),
  ];
  const settings = [
    ...expandedProblems(spec, container),
    ...processProblems(container),
    ...kernelProblems(container),
    ...hostsProblems(container.hosts),
  ];
  return [
    ...templates.map((message): FieldProblem => ['ContainerSpec', message]),
    ...settings.map(([field, text]): FieldProblem => [
      `ContainerSpec.${field}`,
      `ContainerSpec: ${text}`,
    ]),
    ...resourceProblems(spec.task),
    ...logProblems(spec.task),
  ];
}

/**
 * Returns the container's secrets and configs, or an empty list if one is missing; `secretReads`
 * reports that error.
 */
function filesOf(view: View, container: ContainerSpec): readonly SourceFile[] {
  const files: SourceFile[] = [];
  for (const { kind, id, name, target } of fileReferences(container)) {
    const row = view.row(kind === 'secret' ? Table.secrets : Table.configs, id);
    if (row === undefined) return [];
    files.push({ kind, name, target, data: row.content.data, templating: row.spec.templating });
  }
  return files;
}

/**
 * Validates the fields that may contain templates, where their values do not depend on the task or
 * node.
 */
function* expandedProblems(spec: ServiceSpec, container: ContainerSpec): Generator<FieldProblem> {
  const { task, node } = sampleOf(spec, 'short');
  const templates = new SpecTemplates(task, node);
  const known = (text: string): string | undefined => {
    if (text.includes('{{') && (templates.isSpent || /\.(?:Node|Task|ID)\b/.test(text)))
      return undefined;
    const expanded = attempt(() => templates.expand(text, 'mounts'));
    return isShoalError(expanded) ? undefined : expanded;
  };
  for (const message of mountProblems(container.mounts, known)) yield ['Mounts', message];
  // The short sample gives a lower bound on the length of a basic template's result.
  const { hostname } = container;
  const bytes = utf8Length(templates.expandBasic(hostname) ?? known(hostname) ?? '');
  if (bytes > hostnameBytesMax) {
    const size = `at least ${bytes} bytes, and Linux allows ${hostnameBytesMax}`;
    yield ['Hostname', `the hostname ${shown(hostname)} has ${size}`];
  }
}

function* processProblems(container: ContainerSpec): Generator<FieldProblem> {
  const { dir, stopSignal, command, args, user } = container;
  if (dir !== '' && !dir.startsWith('/'))
    yield ['Dir', `the working directory ${shown(dir)} must be an absolute path`];
  if (stopSignal !== '' && !isSignal(stopSignal))
    yield ['StopSignal', `invalid stop signal ${shown(stopSignal)}`];
  for (const [field, texts] of Object.entries({ Command: command, Args: args, Dir: [dir] })) {
    if (texts.some((text) => text.includes('\0')))
      yield [field, `${field} must not contain a NUL character`];
  }
  if (
    user.split(':', 2).some((id) => /^-?\d+$/.test(id) && (Number(id) < 0 || Number(id) >= 2 ** 32))
  )
    yield ['User', `the user ${shown(user)} has an id that is out of range`];
}

function* kernelProblems(container: ContainerSpec): Generator<FieldProblem> {
  const { capabilityAdd, capabilityDrop, oomScoreAdj, isolation } = container;
  const lists = { CapabilityAdd: capabilityAdd, CapabilityDrop: capabilityDrop };
  for (const [field, names] of Object.entries(lists)) {
    for (const name of names)
      if (!isCapability(name)) yield [field, `unknown capability ${shown(name)}`];
  }
  for (const { name, soft, hard } of container.ulimits) {
    if (!isUlimit(name)) yield ['Ulimits', `unknown ulimit ${shown(name)}`];
    // The kernel reads the values as unsigned, so -1 is the greatest.
    else if (BigInt.asUintN(64, BigInt(soft)) > BigInt.asUintN(64, BigInt(hard)))
      yield ['Ulimits', `the soft limit ${soft} of ulimit ${name} exceeds its hard limit ${hard}`];
  }
  if (Math.abs(oomScoreAdj) > oomScoreMax)
    yield ['OomScoreAdj', `OomScoreAdj ${oomScoreAdj} must be from -1000 to 1000`];
  if (isolation !== '' && isolation.toLowerCase() !== 'default')
    yield ['Isolation', `isolation ${shown(isolation)} is not available on Linux`];
}

/** Validates `--host` entries. Lines without a hostname pass, because the executor skips them. */
function* hostsProblems(lines: readonly string[]): Generator<FieldProblem> {
  for (const line of lines) {
    const [address = '', name] = line.trim().split(/\s+/);
    const isAddress = (parseIpv4(address) ?? parseIpv6(address)) !== undefined;
    if (name === undefined || isAddress || address === 'host-gateway') continue;
    yield ['Hosts', `the hosts entry ${shown(line)} must begin with an IP address or host-gateway`];
  }
}

function* resourceProblems({ limits }: TaskSpec): Generator<FieldProblem> {
  const bytes = limits?.memoryBytes ?? 0;
  if (bytes > 0 && bytes < memoryBytesMin)
    yield ['Resources', `invalid memory limit ${bytes}: the Docker Engine needs at least 6MiB`];
  const nanoCpus = limits?.nanoCpus ?? 0;
  if (nanoCpus > 0 && nanoCpus < nanoCpusMin)
    yield ['Resources', `invalid cpu limit ${nanoCpus / 1e9}: Linux needs at least 0.01`];
}

/**
 * Validates the log mode. Skipped for the `none` driver, which ignores its options, and for the
 * default driver, which may be `none`.
 */
function* logProblems({ logDriver }: TaskSpec): Generator<FieldProblem> {
  if (logDriver === undefined || ['', 'none'].includes(logDriver.name)) return;
  const mode = logDriver.options.get('mode') ?? '';
  if (!['', 'blocking', 'non-blocking'].includes(mode))
    yield ['LogDriver', `invalid log mode ${shown(mode)}: it must be blocking or non-blocking`];
}

function shown(text: string): string {
  return JSON.stringify(text.slice(0, 80));
}

function setOf(names: string): ReadonlySet<string> {
  return new Set(names.trim().split(/\s+/));
}

/** True when the engine accepts `text` as a signal: a known name or any number except 0. */
function isSignal(text: string): boolean {
  if (/^[+-]?\d+$/.test(text)) return Number(text) !== 0;
  const name = text.toUpperCase().replace(/^SIG/, '');
  return signals.has(name) || /^(?:RTMIN\+(?:[1-9]|1[0-5])|RTMAX-(?:[1-9]|1[0-4]))$/.test(name);
}

function isCapability(text: string): boolean {
  const name = text.toUpperCase();
  return name === 'ALL' || capabilities.has(name.replace(/^CAP_/, ''));
}

function isUlimit(text: string): boolean {
  return ulimits.has(text.toLowerCase());
}
