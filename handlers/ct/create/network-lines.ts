import { z } from 'zod';
import type { CardText } from '../../../src/core/chat/card.ts';
import { canonicalIp } from '../../../src/core/network/ip-addresses.ts';
import type { RunRecord } from '../../../src/core/plans/request.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import type { CtCreateIntent, NetworkIntent } from './intent.ts';
import { describeLink } from './network.ts';

const LEASE_WORDS: Readonly<Record<string, string>> = { dhcp: 'DHCP', auto: 'SLAAC' };

function settingsOf({ address, gateway, address6 = 'none', gateway6 = 'none' }: NetworkIntent) {
  const families = [
    { name: 'IPv4', setting: address, gateway, source: LEASE_WORDS[address] },
    { name: 'IPv6', setting: address6, gateway: gateway6, source: LEASE_WORDS[address6] },
  ];
  return families.filter(({ setting }) => setting !== 'none');
}

/** `10.1.0.112`, or `IPv4 by DHCP in VLAN 20`. */
export function describePlannedAddresses(intent: NetworkIntent): string {
  const addresses = settingsOf(intent).map(({ name, setting, source }) =>
    source ? `${name} by ${source}` : setting.replace(/\/.*/, ''),
  );
  return `${addresses.join(' and ')}${intent.vlan === undefined ? '' : ` in VLAN ${intent.vlan}`}`;
}

/** Gives one line for each family: `10.1.0.112/24 on vmbr0, gateway 10.1.0.1`. */
export function networkDetailLines(intent: NetworkIntent, run?: RunRecord): readonly string[] {
  const leased = run && readStartResult(run).addresses;
  return settingsOf(intent).map(({ name, setting, gateway, source }) => {
    if (!source)
      return `${setting} on ${describeLink(intent)}, ${gateway === 'none' ? 'no gateway' : `gateway ${gateway}`}`;
    return `${leased?.find((cidr) => familyName(cidr) === name) ?? name} by ${source} on ${describeLink(intent)}`;
  });
}

const familyName = (cidr: string): string => (cidr.includes(':') ? 'IPv6' : 'IPv4');

const startResultSchema = z
  .object({ addresses: z.array(z.string()).nullable(), failed: z.string().nullable() })
  .catch({ addresses: null, failed: null });

const readStartResult = ({ steps }: RunRecord) =>
  startResultSchema.parse(steps.find(({ name }) => name === 'start')?.result);

export interface AddressOutcome {
  /** The address at which people reach it, if it has one. */
  readonly ip: string | undefined;
  /** It runs, and was not seen to have an address that it asked for. */
  readonly isLacking: boolean;
  readonly lines: readonly CardText[];
}

/** Says which addresses the container really has after its run. */
export function describeAddressOutcome(intent: CtCreateIntent, run: RunRecord): AddressOutcome {
  const { addresses, failed } = readStartResult(run);
  const families = settingsOf(intent).map((family) => {
    const fixed = family.source ? undefined : canonicalIp(family.setting);
    const isWanted = (cidr: string) => (fixed ? canonicalIp(cidr) === fixed : familyName(cidr) === family.name);
    return { ...family, ip: addresses ? canonicalIp(addresses.find(isWanted)) : fixed };
  });
  const ip = families.find((family) => family.ip !== undefined)?.ip;
  const lacking = families.filter((family) => family.ip === undefined || failed !== null);
  const show = asCode(`{root}ct show ${intent.vmid}`);
  const wanted = lacking.map(({ name, source, setting }) => `${name} address ${source ? `by ${source}` : setting}`);
  let lines: CardText[] = [];
  if (lacking.length === 0) {
    const sources = families.flatMap(({ source }) => source ?? []);
    if (sources.includes('DHCP'))
      lines = ['The address comes from DHCP, and can change unless that server reserves it.'];
  } else if (!intent.start) {
    lines = [cardText`The container gets its address when it starts. You can then see it with ${show}.`];
  } else if (addresses === null) {
    lines = [
      cardText`The container’s address could not be read${failed ? ` (${failed})` : ''}. To look again: ${show}`,
    ];
  } else {
    const check = lacking[0]?.source ? `that ${describeLink(intent)} gives one out` : 'its network from its console';
    lines = [cardText`The container has no ${wanted.join(' and no ')} yet. Check ${check}, then look again: ${show}`];
  }
  return { ip, isLacking: intent.start && lacking.length > 0, lines };
}

/** What stands for the address in the title of the result. */
export function addressInTitle(intent: CtCreateIntent, run: RunRecord): string {
  const { ip } = describeAddressOutcome(intent, run);
  if (ip !== undefined) return ip;
  if (!intent.start) return describePlannedAddresses(intent);
  return readStartResult(run).addresses === null ? 'address UNKNOWN' : 'NO address yet';
}
