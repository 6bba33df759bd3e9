import type { PveVersion } from '../cluster/cluster.ts';

const TRIED_RELEASES = ['8.4', '9.2', '9.3'];

export const PVE_TOO_OLD = 'Bascule needs Proxmox VE 8 or newer';
export const UPGRADE_PVE = 'upgrade Proxmox VE on every node';

/** A version that could not be read has the major 0. It is untried, but not known to be old. */
export function whyPveIsTooOld({ major, text }: PveVersion): string | undefined {
  return major > 0 && major < 8 ? `${PVE_TOO_OLD}, and this is ${text}` : undefined;
}

export function describeUntriedPve({ major, minor, text }: PveVersion): string | undefined {
  if (TRIED_RELEASES.includes(`${major}.${minor}`)) return undefined;
  return `Proxmox VE ${text} is untried: Bascule was tried with ${TRIED_RELEASES.join(', ')}`;
}
