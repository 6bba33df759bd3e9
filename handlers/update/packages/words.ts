import type { CommandOffer } from '../../../src/core/chat/card.ts';
import type { NeedrestartAnswer, NodeUpdates, PackageUpdate } from '../../../src/core/node-program/node-updates.ts';
import { countOf, listAtMost } from '../../../src/core/text/format.ts';

export const countSecurityUpdates = ({ install }: NodeUpdates): number =>
  install.filter(({ security }) => security).length;

/** Writes `23 updates (4 security)`. */
export function describeUpdateCount(updates: number, security: number): string {
  if (security === 0) return countOf(updates, 'update');
  return `${countOf(updates, 'update')} (${security} security)`;
}

/** It is undefined where no repository of Debian is known to be missing. */
export function describeMissingSuites({ missingSuites }: NodeUpdates): string | undefined {
  if (!missingSuites?.length) return undefined;
  return `No repository was found for Debian's ${missingSuites.join(' and ')}, so updates may be missing. Add it in Proxmox, under Updates → Repositories, unless a mirror has it under another name.`;
}

const SHOWN_SERVICES = 8;

/** It is undefined where needrestart is not installed, or has found no service. */
export function describeOldServices(answer: NeedrestartAnswer | null): string | undefined {
  if (!answer) return undefined;
  if (answer.failed !== null) return `it is unknown which services run old libraries. needrestart: ${answer.failed}`;
  const { services } = answer;
  if (services.length === 0) return undefined;
  const names = services.map((name) => name.replace(/@?\.service$/, ''));
  return `old libraries are still in use by ${listAtMost(names, SHOWN_SERVICES)}, until a restart or a reboot.`;
}

export function linesByNodes(said: readonly { readonly node: string; readonly says: string }[]): string[] {
  const bySaying = Map.groupBy(said, ({ says }) => says);
  return [...bySaying].map(([says, same]) => `${same.map(({ node }) => node).join(', ')}: ${says}`);
}

const CORE_PACKAGE = /^(proxmox-|pve-|qemu-server|corosync|ceph|zfs)/;

/** A card may have no room for all, so security updates and the packages of Proxmox come first. */
export function mostImportantPackagesFirst(packages: readonly PackageUpdate[]): readonly PackageUpdate[] {
  const rank = ({ name, security }: PackageUpdate) => 2 * Number(security) + Number(CORE_PACKAGE.test(name));
  return packages.toSorted((a, b) => rank(b) - rank(a));
}

export function nodeUpdateOffer(
  label: string,
  nodes: readonly string[],
  more: CommandOffer['options'] = {},
): CommandOffer {
  return { label, command: 'node update', options: { node: nodes.join(','), ...more } };
}

export const upgradeCheckOffer = (node: string): CommandOffer => ({
  label: `Run the checker on ${node}`,
  command: 'update check',
  options: { node },
});
