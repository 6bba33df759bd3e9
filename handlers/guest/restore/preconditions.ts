import type { GuestDetail, Volume } from '../../../src/core/cluster/cluster.ts';
import { throwRefusal } from '../../../src/core/failure.ts';
import type { ApiCall, Plan } from '../../../src/core/plans/plan.ts';
import { GUEST_NOUN } from '../../../src/core/pve/type-words.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';

/** An overwrite must be able to shut its guest down, to go on without it, to keep it off, and to replace it. */

export function assertUnprotected({ protection, type, vmid }: GuestDetail): void {
  const next = cardText`if you are sure, lift it first: ${commandText(`${GUEST_NOUN[type]} unprotect`, { vmid })}`;
  if (protection) throwRefusal('conflict', { why: 'The guest’s protection is on', next });
}

export function assertBotSurvives({ status }: GuestDetail, { risks }: Plan): void {
  if (status === 'stopped' || !risks.some(({ code }) => code === 'carries-bot')) return;
  throwRefusal('conflict', {
    why: 'The guest seems to run Bascule or its database, so the restore could not go on after the shutdown',
    next: 'restore a copy: leave overwrite: out. Or back the guest up, and restore it in Proxmox',
  });
}

export function assertHaKeepsOff({ vmid }: GuestDetail, haKeepsItStarted: boolean): void {
  if (!haKeepsItStarted) return;
  throwRefusal('conflict', {
    why: 'HA is set to keep the guest running, and could start it half restored',
    next: cardText`have HA stop it: ${commandText('ha set', { vmid, state: 'stopped' })}`,
  });
}

/**
 * Proxmox allocates a container's new disks, and then deletes the old ones by their names. A new disk may get the name
 * of one that is lost, and is then deleted in its place (pve-container 6.1, source). `params` are those of the restore.
 */
export function assertNewDisksSurvive(
  { type, vmid }: GuestDetail,
  lostDisks: readonly Volume[],
  params: ApiCall['params'],
): void {
  const targets = Object.values(params).map((value) => String(value).split(':')[0]);
  const lost = lostDisks.find(({ storage }) => targets.includes(storage));
  if (type !== 'lxc' || !lost) return;
  throwRefusal('conflict', {
    why: `${lost.volid} is lost. Proxmox would give its name to a new disk, and then delete that as the old one`,
    next: cardText`choose another storage:, or remove what is left of the container, and ask again: ${commandText('ct destroy', { vmid })}`,
  });
}
