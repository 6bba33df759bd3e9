import { fail } from '../../../src/core/failure.ts';
import {
  type IpFamily,
  type IpInNetwork,
  networkHolds,
  parseIpAddress,
  parseIpInNetwork,
} from '../../../src/core/network/ip-addresses.ts';
import {
  type AddressRule,
  addressRuleOf,
  type GatewayRule,
  isFixedAddressRule,
} from '../../../src/core/site/address-rule.ts';
import type { CtRules } from '../../../src/core/site/house-rules.ts';
import type { TypedAddress } from '../../options/networks.ts';

/** This file joins what somebody typed about the network of a new container with what the config says. */

export interface NetworkOptions {
  readonly bridge?: string | undefined;
  readonly vlan?: number | 'none' | undefined;
  readonly address?: TypedAddress | undefined;
  readonly gateway?: string | undefined;
  readonly address6?: TypedAddress | undefined;
  readonly gateway6?: string | undefined;
}

export interface AddressRequest {
  readonly family: IpFamily;
  readonly rule: AddressRule;
  readonly gateway: GatewayRule | undefined;
  /** The rule was typed, and is not that of the config. */
  readonly isTyped: boolean;
}

export interface NetworkRequest {
  readonly bridge: string;
  readonly vlan: number | undefined;
  /** It is another bridge or VLAN than that of the config. */
  readonly isElsewhere: boolean;
  readonly ipv4: AddressRequest;
  readonly ipv6: AddressRequest;
}

/** The options and the settings have the same names. */
export const ADDRESS_KEYS = {
  4: { address: 'address', gateway: 'gateway' },
  6: { address: 'address6', gateway: 'gateway6' },
} as const;

/** `vmbr0`, or `vmbr0, VLAN 20`. */
export const describeLink = ({
  bridge,
  vlan,
}: {
  readonly bridge: string;
  readonly vlan?: number | undefined;
}): string => (vlan === undefined ? bridge : `${bridge}, VLAN ${vlan}`);

/** Throws bad-input where the options contradict each other, or lack what the config cannot add. */
export function resolveNetworkRequest(wanted: NetworkOptions, ct: CtRules, what: string): NetworkRequest {
  const isOtherBridge = wanted.bridge !== undefined && wanted.bridge.toLowerCase() !== ct.bridge.toLowerCase();
  const bridge = isOtherBridge ? (wanted.bridge ?? ct.bridge) : ct.bridge;
  // The tag of the config belongs to its bridge.
  const tag = wanted.vlan ?? (isOtherBridge ? undefined : ct.vlan);
  const vlan = tag === 'none' ? undefined : tag;
  const isElsewhere = isOtherBridge || (vlan ?? 1) !== (ct.vlan ?? 1);
  const ipv4 = resolveAddressRequest(4, wanted, ct, isElsewhere, what);
  const ipv6 = resolveAddressRequest(6, wanted, ct, isElsewhere, what);
  if (ipv4.rule.kind === 'none' && ipv6.rule.kind === 'none')
    fail('bad-input', {
      what,
      why: 'The guest would have no address at all',
      next: 'add address:dhcp or address6:auto',
    });
  return { bridge, vlan, isElsewhere, ipv4, ipv6 };
}

export function resolveAddressRequest(
  family: IpFamily,
  wanted: NetworkOptions,
  ct: CtRules,
  isElsewhere: boolean,
  what: string,
): AddressRequest {
  const keys = ADDRESS_KEYS[family];
  const refuse = (why: string, next: string) => fail('bad-input', { what, why, next });
  const [typed, typedGateway] = [wanted[keys.address], wanted[keys.gateway]];
  const configured = addressRuleOf(ct[keys.address], family);
  if (!typed && isElsewhere && isFixedAddressRule(configured)) {
    const others = family === 4 ? 'address:dhcp' : 'address6:none, address6:auto';
    refuse(
      `The addresses of the config, ${configured.text}, are for ${describeLink(ct)}`,
      `add ${others}, or an address of that network with its gateway`,
    );
  }
  const home = networkOfRule(configured);
  const start = parseIpAddress(typed?.text.replaceAll('{vmid}', '100').replace(/[-/].*/, '') ?? '');
  const isAtHome = !typed || (home !== undefined && start !== undefined && networkHolds(home, start));
  let rule = configured;
  if (typed?.kind === 'bare') {
    const example = `${keys.address}:${typed.text}/${family === 4 ? 24 : 64}`;
    if (!isAtHome || !home) return refuse(`${typed.text} lacks its prefix length`, `write for example ${example}`);
    rule = { kind: 'pattern', text: `${typed.text}/${home.prefix}` };
  } else if (typed) {
    rule = typed;
  }
  const request = { family, rule, isTyped: typed !== undefined };
  if (!isFixedAddressRule(rule)) {
    if (typedGateway !== undefined && typedGateway !== 'none')
      refuse(
        `${keys.gateway}: needs a fixed address, and ${keys.address} is ${rule.text}`,
        `leave ${keys.gateway}: out`,
      );
    return { ...request, gateway: undefined };
  }
  if (typedGateway !== undefined) return { ...request, gateway: typedGateway };
  if (isAtHome) return { ...request, gateway: ct[keys.gateway] };
  // An IPv6 router announces itself.
  if (family === 6) return { ...request, gateway: undefined };
  return refuse(`The config knows no gateway for ${rule.text}`, 'add gateway: with its address, or gateway:none');
}

function networkOfRule(rule: AddressRule): IpInNetwork | undefined {
  if (rule.kind === 'range') return rule.first;
  return parseIpInNetwork(rule.text.replaceAll('{vmid}', '100'));
}
