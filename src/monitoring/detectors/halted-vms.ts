import type { Detector, News } from '../../core/news.ts';
import { guestName } from './guest-names.ts';
import { pathOf } from './read.ts';
import { type GuestRow, guestRows } from './resources.ts';

/**
 * VMs whose processor QEMU has stopped. Proxmox shows them with QEMU's own state instead of `running`, does nothing about
 * it, and HA takes them for running, since the process is there (PVE 9.2).
 */

/** By vmid: first seen so, and told. */
export interface HaltedMemory {
  readonly halted: Readonly<Record<number, { readonly since: number; readonly told?: true; readonly state?: string }>>;
}

/** Seconds: it may be resumed by itself. */
const HALTED_FOR = 45;

const WHY: Readonly<Record<string, readonly [title: string, meaning: string, next: string]>> = {
  'io-error': [
    'a disk could not be written',
    'It stands still until it is resumed. Mostly its storage is full.',
    'free space on the storage of its disks, then resume it in Proxmox.',
  ],
  'internal-error': [
    'QEMU error',
    'It stands still and cannot be resumed.',
    'read the journal of its node, then stop it and start it again.',
  ],
  'guest-panicked': [
    'its system crashed',
    'It stands still until it is reset.',
    'look at its console in Proxmox, then reset it.',
  ],
};

export const haltedDetector: Detector<HaltedMemory> = {
  name: 'halted',
  blank: { halted: {} },
  wants: (endpoint) => pathOf(endpoint) === '/cluster/resources',
  see(memory, { status, data, at }, { cluster, guests }) {
    if (status !== 200) return { memory, news: [] };
    const halted = { ...memory.halted };
    const news = guestRows(data)
      .filter(({ vmid, status: state }) => state !== 'running' || halted[vmid])
      .flatMap((row): Omit<News, 'cluster'>[] => {
        const known = halted[row.vmid];
        // A node whose statistics hang says nothing of it.
        if (row.status === 'unknown') return [];
        if (known?.told && row.status === 'paused') return [];
        if (!(row.status in WHY)) {
          delete halted[row.vmid];
          return known?.told ? [over(row, at, known.since)] : [];
        }
        const since = known?.since ?? at;
        const isNew = !known?.told && at - since >= HALTED_FOR;
        halted[row.vmid] = { since, state: row.status, ...(known?.told || isNew ? { told: true as const } : {}) };
        if (isNew) return [standsStill(row, at, since)];
        const isOther = known?.told && known.state !== undefined && known.state !== row.status;
        return isOther ? [{ ...standsStill(row, at, since), phase: 'goes-on' }] : [];
      });
    for (const vmid of Object.keys(halted).map(Number)) {
      if (vmid in guests) continue;
      if (halted[vmid]!.told) news.push(removed(vmid, at));
      delete halted[vmid];
    }
    return { memory: { halted }, news: news.map((one) => ({ ...one, cluster })) };
  },
};

const about = ({ vmid, type, name, node }: GuestRow, at: number, startedAt: number) => ({
  incident: `guest/${vmid}/halted`,
  guest: { vmid, type, ...(name ? { name } : {}) },
  node,
  at,
  startedAt,
});

function standsStill(row: GuestRow, at: number, since: number): Omit<News, 'cluster'> {
  const [title, meaning, next] = WHY[row.status]!;
  return {
    kind: 'guest-down',
    severity: 'error',
    phase: 'opens',
    ...about(row, at, since),
    // A full storage halts all VMs of its node that write to it. One that crashes does so by itself.
    cause: row.status === 'io-error' ? `disks/${row.node}/full` : `guest/${row.vmid}`,
    text: `VM HALTED: ${guestName(row)} on ${row.node}, ${title}\n${meaning}\nNext: ${next}`,
    facts: { state: row.status },
  };
}

function over(row: GuestRow, at: number, since: number): Omit<News, 'cluster'> {
  const runs = row.status === 'running';
  return {
    kind: 'guest-up',
    severity: 'info',
    phase: 'ends',
    ...about(row, at, since),
    endedAt: at,
    ...(runs ? {} : { unseen: true }),
    text: runs
      ? `${guestName(row)} runs again on ${row.node}`
      : `halted VM ${guestName(row)}, which is ${row.status} now`,
  };
}

const removed = (vmid: number, at: number): Omit<News, 'cluster'> => ({
  kind: 'guest-up',
  severity: 'info',
  phase: 'ends',
  unseen: true,
  incident: `guest/${vmid}/halted`,
  guest: { vmid },
  at,
  text: `${vmid}, which was removed`,
});
