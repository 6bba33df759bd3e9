import type { CommandOffer } from '../../../src/core/card.ts';
import type { NodeUpdates, PackageUpdate } from '../../../src/core/node-updates.ts';
import { countOf } from '../../../src/core/text/format.ts';

export const countSecurityUpdates = ({ install }: NodeUpdates): number =>
  install.filter(({ security }) => security).length;

/** Writes `23 updates (4 security)`. */
export function describeUpdateCount(updates: number, security: number): string {
  if (security === 0) return countOf(updates, 'update');
  return `${countOf(updates, 'update')} (${security} security)`;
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
