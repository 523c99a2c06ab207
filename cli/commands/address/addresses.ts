import type { AddressRequest, FloatingAddressInfo } from '../../../proto/http/addresses.ts';
import { printable } from '../../render/text.ts';
import { CliError, type CommandContext, type OutputFlags } from '../context.ts';
import { printJson } from '../resources.ts';
import { callRoute } from '../shoal-api.ts';
import { checkWith, type Observation, waitFor } from '../waiter.ts';
import { addressLine, renderAddresses } from './render/addresses.ts';
import { deadlines } from '../../deadlines.ts';

const steadyMs = { good: 1000, bad: 10_000 };

/** `address add`. @throws CliError unless one node holds the address, or if all that should stand by have failed */
export async function runAddressAdd(
  context: CommandContext,
  body: AddressRequest,
  signal: AbortSignal,
): Promise<void> {
  await callRoute(context, 'POST /shoal/addresses', { body }, signal);
  const info = await untilSettled(context, body.Address, signal);
  const causes = causesOf(info);
  if (causes.length > 0) {
    const advice = `The nodes keep trying. To give up, run: shoal address rm ${body.Address}`;
    throw new CliError([...causes, advice].map(printable).join('\n'));
  }
  const absent = info.Nodes.filter(({ State }) => State !== 'holder' && State !== 'standby').map(
    ({ Name, State, Reason }) => `${Name} cannot hold the address: ${Reason || `it is ${State}`}`,
  );
  for (const warning of info.Warnings.length > 0 ? info.Warnings : absent)
    context.err(`Warning: ${printable(warning)}\n`);
  context.out(`${printable(addressLine(info))}\n`);
}

function causesOf({
  Errors,
  Warnings,
  Moving,
  Nodes,
  Address,
}: FloatingAddressInfo): readonly string[] {
  if (Errors.length > 0) return Errors;
  if (Moving) return [`the floating address ${Address} has not settled on a node`];
  const states = new Set(Nodes.map(({ State }) => State));
  return states.has('failed') && !states.has('standby') ? Warnings : [];
}

function untilSettled(
  context: CommandContext,
  address: string,
  signal: AbortSignal,
): Promise<FloatingAddressInfo> {
  const startMs = context.clock.nowMs();
  let last = { text: '', sinceMs: startMs };
  const observe = async (): Promise<Observation<FloatingAddressInfo>> => {
    const all = await callRoute(context, 'GET /shoal/addresses', {}, signal);
    const info = all.find(({ Address }) => Address === address);
    if (info === undefined) throw new CliError(`${address} was removed meanwhile`);
    const text = JSON.stringify(info);
    const nowMs = context.clock.nowMs();
    if (text !== last.text) last = { text, sinceMs: nowMs };
    const isBusy =
      info.Nodes.some(({ State }) => State === 'starting') ||
      (info.Moving && info.Errors.length === 0);
    const isSteady = nowMs - last.sinceMs >= steadyMs[causesOf(info).length === 0 ? 'good' : 'bad'];
    return {
      result: (isSteady && !isBusy) || nowMs - startMs >= deadlines.addressAddMs ? info : undefined,
    };
  };
  return waitFor(context, { observe, advice: () => checkWith('address ls') }, signal);
}

/** `address ls` */
export async function runAddressLs(
  context: CommandContext,
  flags: OutputFlags,
  signal: AbortSignal,
): Promise<void> {
  const addresses = await callRoute(context, 'GET /shoal/addresses', {}, signal);
  if (flags.json === true) return printJson(context, addresses);
  context.out(renderAddresses(addresses, flags.format));
  for (const text of addresses.flatMap(({ Errors, Warnings }) => [...Errors, ...Warnings]))
    context.err(`Warning: ${printable(text)}\n`);
}

/** `address rm` */
export async function runAddressRm(
  context: CommandContext,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  await callRoute(context, 'DELETE /shoal/addresses/:name', { name }, signal);
  context.out(`${printable(name)}\n`);
}
