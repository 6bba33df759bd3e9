/** IPv4 and IPv6 addresses as numbers, so that both are compared and counted in the same way. */

export type IpFamily = 4 | 6;

export interface IpAddress {
  readonly family: IpFamily;
  readonly value: bigint;
}

/** An address with its prefix length, such as `10.1.0.112/24`. */
export interface IpInNetwork extends IpAddress {
  readonly prefix: number;
}

export const IP_BITS = { 4: 32, 6: 128 } as const;

export const parseIpAddress = (text: string): IpAddress | undefined =>
  text.includes(':') ? parseIpv6(text) : parseIpv4(text);

function parseIpv4(text: string): IpAddress | undefined {
  const octets = text.split('.');
  const isOctet = (octet: string) => /^(0|[1-9]\d{0,2})$/.test(octet) && Number(octet) <= 255;
  if (octets.length !== 4 || !octets.every(isOctet)) return undefined;
  return { family: 4, value: octets.reduce((value, octet) => value * 256n + BigInt(octet), 0n) };
}

/** The parser of URLs knows every spelling of IPv6, and gives the shortest one. */
function shortenIpv6(text: string): string | undefined {
  if (!/^[0-9a-f:.]+$/i.test(text)) return undefined;
  return URL.parse(`http://[${text}]`)?.hostname.slice(1, -1);
}

function parseIpv6(text: string): IpAddress | undefined {
  const short = shortenIpv6(text);
  if (short === undefined) return undefined;
  const [head = [], tail = []] = short.split('::').map((half) => half.split(':').filter(Boolean));
  const groups = [...head, ...Array<string>(8 - head.length - tail.length).fill('0'), ...tail];
  return { family: 6, value: BigInt(`0x${groups.map((group) => group.padStart(4, '0')).join('')}`) };
}

export function formatIpAddress({ family, value }: IpAddress): string {
  if (family === 4) return [24n, 16n, 8n, 0n].map((shift) => (value >> shift) & 255n).join('.');
  const long = value
    .toString(16)
    .padStart(32, '0')
    .replaceAll(/(.{4})(?!$)/g, '$1:');
  return shortenIpv6(long) ?? long;
}

/** Returns the one spelling of an address, without its prefix length. Words such as `dhcp` give undefined. */
export function canonicalIp(text: string | undefined): string | undefined {
  const address = parseIpAddress(text?.split('/')[0] ?? '');
  return address && formatIpAddress(address);
}

export function parseIpInNetwork(cidr: string): IpInNetwork | undefined {
  const [, ip = '', prefix] = /^([^/]+)\/(\d{1,3})$/.exec(cidr) ?? [];
  const address = parseIpAddress(ip);
  if (!address || Number(prefix) > IP_BITS[address.family]) return undefined;
  return { ...address, prefix: Number(prefix) };
}

const networkSize = ({ family, prefix }: IpInNetwork): bigint => 1n << BigInt(IP_BITS[family] - prefix);

export const firstOfNetwork = (network: IpInNetwork): bigint => network.value - (network.value % networkSize(network));

export const lastOfNetwork = (network: IpInNetwork): bigint => firstOfNetwork(network) + networkSize(network) - 1n;

export const networkHolds = (network: IpInNetwork, { family, value }: IpAddress): boolean =>
  family === network.family && value >= firstOfNetwork(network) && value <= lastOfNetwork(network);

/** Writes the network to which an address belongs: `10.1.0.0/24`. */
export const formatIpNetwork = (network: IpInNetwork): string =>
  `${formatIpAddress({ family: network.family, value: firstOfNetwork(network) })}/${network.prefix}`;

/** Such an address is valid only on its own link: 169.254.0.0/16 and fe80::/10. */
export const isLinkLocalIp = ({ family, value }: IpAddress): boolean =>
  family === 4 ? value >> 16n === 0xa9fen : value >> 118n === 0x3fan;

/** An IPv6 address needs brackets before a port. */
export const hostWithPort = (host: string, port: number | string): string =>
  host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
