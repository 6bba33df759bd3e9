import { type Detector, type DetectorWorld, NO_LONGER_SEEN, PROVEN_WELL } from '../../core/news.ts';
import { vmidAndName } from './guest-names.ts';
import { pathWithoutQuery } from './read-answers.ts';
import { type GuestRow, guestRows } from './resources.ts';
import { type DetectedNews, stepInPlace } from './step.ts';

/**
 * Detects VMs whose processor QEMU has stopped. Proxmox shows them with QEMU's own state instead of `running` and does
 * nothing about it, and HA takes them for running, since the process is there (PVE 9.2).
 */

interface HaltedVm {
  /** This is when it was first seen halted. */
  readonly since: number;
  /** Its alert is open. */
  readonly told?: true;
  readonly state?: string;
}

type HaltedByVmid = Record<number, HaltedVm>;

export interface HaltedVmsMemory {
  readonly halted: Readonly<HaltedByVmid>;
}

/** A VM may be resumed by itself within these seconds. */
const REPORT_AFTER = 45;

interface Explanation {
  readonly title: string;
  readonly meaning: string;
  readonly next: string;
}

const HALTED_STATES: Readonly<Record<string, Explanation>> = {
  'io-error': {
    title: 'a disk could not be written',
    meaning: 'It stands still until it is resumed. Mostly its storage is full.',
    next: 'free space on the storage of its disks, then resume it in Proxmox.',
  },
  'internal-error': {
    title: 'QEMU error',
    meaning: 'It stands still and cannot be resumed.',
    next: 'read the journal of its node, then stop it and start it again.',
  },
  'guest-panicked': {
    title: 'its system crashed',
    meaning: 'It stands still until it is reset.',
    next: 'look at its console in Proxmox, then reset it.',
  },
};

export const haltedVmsDetector: Detector<HaltedVmsMemory> = {
  name: 'halted',
  initialMemory: { halted: {} },
  readsEndpoint: (endpoint) => pathWithoutQuery(endpoint) === '/cluster/resources',
  readAnswer(before, { status, data, at }, world) {
    if (status !== 200) return { memory: before, news: [] };
    return stepInPlace({ halted: { ...before.halted } }, world, ({ halted }) => {
      const suspects = guestRows(data).filter((row) => row.status !== 'running' || halted[row.vmid]);
      const news = suspects.flatMap((row) => checkGuest(halted, row, at));
      return [...news, ...forgetRemoved(halted, at, world)];
    });
  },
};

function checkGuest(halted: HaltedByVmid, row: GuestRow, at: number): DetectedNews[] {
  const previous = halted[row.vmid];
  // A node whose statistics hang says nothing of its guests.
  if (row.status === 'unknown') return [];
  if (previous?.told && row.status === 'paused') return [];

  const explanation = HALTED_STATES[row.status];
  if (!explanation) {
    delete halted[row.vmid];
    return previous?.told ? [noLongerHaltedNews(row, at, previous.since)] : [];
  }

  const since = previous?.since ?? at;
  if (!previous?.told && at - since < REPORT_AFTER) {
    halted[row.vmid] = { since, state: row.status };
    return [];
  }
  halted[row.vmid] = { since, state: row.status, told: true };
  if (!previous?.told) return [haltedNews(row, explanation, at, since)];
  if (previous.state === undefined || previous.state === row.status) return [];
  return [{ ...haltedNews(row, explanation, at, since), phase: 'goes-on' }];
}

function forgetRemoved(halted: HaltedByVmid, at: number, { guests }: DetectorWorld): DetectedNews[] {
  const news: DetectedNews[] = [];
  for (const [key, vm] of Object.entries(halted)) {
    const vmid = Number(key);
    if (vmid in guests) continue;
    if (vm.told) news.push(removedNews(vmid, at));
    delete halted[vmid];
  }
  return news;
}

const commonFields = ({ vmid, type, name, node }: GuestRow, at: number, startedAt: number) => ({
  incident: `guest/${vmid}/halted`,
  guest: { vmid, type, name },
  node,
  at,
  startedAt,
});

function haltedNews(row: GuestRow, { title, meaning, next }: Explanation, at: number, since: number): DetectedNews {
  return {
    kind: 'guest-down',
    severity: 'error',
    phase: 'opens',
    ...commonFields(row, at, since),
    // A full storage halts all VMs of its node that write to it, whereas a VM crashes by itself.
    cause: row.status === 'io-error' ? `disks/${row.node}/full` : `guest/${row.vmid}`,
    text: `VM HALTED: ${vmidAndName(row)} on ${row.node}, ${title}\n${meaning}\nNext: ${next}`,
    facts: { state: row.status },
  };
}

const ALERT_ENDS = { kind: 'guest-up', severity: 'info' } as const;

function noLongerHaltedNews(row: GuestRow, at: number, since: number): DetectedNews {
  const end = { ...ALERT_ENDS, ...commonFields(row, at, since), endedAt: at };
  if (row.status === 'running')
    return { ...end, ...PROVEN_WELL, text: `${vmidAndName(row)} runs again on ${row.node}` };
  return { ...end, ...NO_LONGER_SEEN, text: `halted VM ${vmidAndName(row)}, which is ${row.status} now` };
}

const removedNews = (vmid: number, at: number): DetectedNews => ({
  ...ALERT_ENDS,
  ...NO_LONGER_SEEN,
  incident: `guest/${vmid}/halted`,
  guest: { vmid },
  at,
  text: `${vmid}, which was removed`,
});
