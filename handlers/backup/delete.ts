import type { Backup } from '../../src/core/cluster.ts';
import { defineCommand, type PlanBody, type PlanContext, type Values } from '../../src/core/command.ts';
import { fail } from '../../src/core/failure.ts';
import type { Risk } from '../../src/core/plan.ts';
import { guestLabel } from '../../src/core/pve/operations.ts';
import { deleteBackupStep } from '../../src/core/pve/restore-operations.ts';
import { dateTimeWithZone, size } from '../../src/core/text/format.ts';
import { isGood } from '../parts/backups.ts';
import { guestTarget, previewCard, resultCard } from '../parts/cards.ts';
import { knownNode, online } from '../parts/checks.ts';
import { backupVolume, guest, node, optional } from '../parts/options.ts';
import { seeBackups } from '../parts/privileges.ts';
import { readArchive } from '../parts/restore/archive.ts';

const takes = {
  vmid: guest,
  volume: backupVolume,
  node: optional(node, 'Node whose storage has it; default: where the guest is'),
};

type DeleteIntent = { readonly guest: string; readonly volume: string; readonly made: string };

export const backupDelete = defineCommand({
  name: 'backup delete',
  summary: 'Delete one backup of a guest; this cannot be undone',
  examples: ['backup delete vmid:103 volume:backups:backup/vzdump-lxc-103-2026_11_15-02_30_00.tar.zst'],
  options: takes,
  positional: ['vmid'],
  action: 'backup.delete',
  privileges: seeBackups,
  risk: 'destructive',
  version: 1,
  plan,
  preview: (plan) =>
    previewCard(plan, ['The guest and its other backups do not change. This backup cannot be brought back.']),
  result: ({ intent }, run) => resultCard(`Backup deleted: ${intent.guest}, of ${intent.made}`, run),
});

async function plan(wanted: Values<typeof takes>, context: PlanContext<DeleteIntent>): Promise<PlanBody<DeleteIntent>> {
  const { reader, zone } = context;
  const found = await reader.findGuest(wanted.vmid);
  const label = guestLabel(found);
  const what = `The backup of ${label} was not deleted`;
  const nodes = await reader.nodes();
  const place = knownNode(nodes, wanted.node ?? found.node, what);
  const up = online(place, nodes, what);
  const all = await reader.backups({ vmid: found.vmid, node: place.name });
  const backup =
    all.find(({ volid }) => volid === wanted.volume) ??
    fail('not-found', {
      what,
      why: `${place.name} has no backup ${wanted.volume} of it`,
      next: choices(all) || `see where it has any: {root}backup list vmid:${found.vmid}`,
    });
  if (backup.protected)
    fail('conflict', { what, why: 'It is protected', next: 'if you are sure, remove its protection in Proxmox' });
  const [detail, archived] = await Promise.all([
    reader.guestDetail(found),
    readArchive(found, backup, place.name, what, context),
  ]);
  // Policies are asked about the guest that has the number now, and say nothing of an earlier one's data.
  if (archived.mac === undefined ? archived.name !== found.name : archived.mac !== detail.mac)
    fail('conflict', {
      what,
      why: `It may be of another guest that had the number ${found.vmid} before`,
      next: 'if you are sure, delete it in Proxmox',
    });
  const made = dateTimeWithZone(backup.at * 1000, zone);
  return {
    refusal: what,
    target: guestTarget(found, { identity: detail.mac, protected: detail.protection }),
    title: `Delete the backup of ${label} of ${made}`,
    intent: { guest: label, volume: backup.volid, made },
    guards: [up, { code: `backup:${backup.volid}`, says: 'the backup is there and not protected' }],
    observations: [{ label: 'Backup', value: `${backup.volid}, ${size(backup.size)}` }],
    risks: lossOf(backup, all),
    steps: [deleteBackupStep(place.name, backup)],
    reserves: [],
    locks: [`guest/${reader.name}/${found.vmid}`],
  };
}

const SHOWN = 3;

function choices(all: readonly Backup[]): string {
  const newest = all.toSorted((a, b) => b.at - a.at).slice(0, SHOWN);
  return newest.length > 0 ? `name one, such as ${newest.map(({ volid }) => `volume:${volid}`).join(', ')}` : '';
}

function lossOf(backup: Backup, all: readonly Backup[]): readonly Risk[] {
  const others = all.filter((other) => other.volid !== backup.volid && isGood(other));
  if (others.length === 0) return [{ code: 'last-backup', says: 'NO other usable backup of it was found.' }];
  if (others.every(({ at }) => at < backup.at)) return [{ code: 'newest-backup', says: 'It is its newest backup.' }];
  return [];
}
