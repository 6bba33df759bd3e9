import { MINUTE } from '../../src/core/basics/time-units.ts';
import { isGuestSelection, readGuestGroup, termsOfSelection } from '../../src/core/commands/guest-selection.ts';
import { unlessFailed } from '../../src/core/failure.ts';
import { type BackupRetention, readTypedRetention } from '../../src/core/pve/retention.ts';
import { setTimeOption } from './at-option.ts';
import {
  defineOption,
  durationReader,
  labelReader,
  NO_WORDS,
  type OptionReading,
  optional,
  patternReader,
  quoteTyped,
} from './define.ts';
import { reasonOption } from './people.ts';
import { readTypedSchedule } from './read-schedule.ts';

/** These options name what exists: clusters, nodes, guests, their storages and their jobs. */

/**
 * Reads a guest as people, cards and pages write it: `102`, `CT 102`, `#102`, `off-query`, `102 off-query`. The last
 * stays whole, and so does `vm101`, which may be a name: only the lookup knows which guests exist.
 */
export function readGuest(text: string): OptionReading<string> {
  const typed = text.replace(/[.,;:!?]+$/, '');
  const [, number, name] = GUEST_BY_VMID.exec(typed) ?? [];
  if (number !== undefined) {
    const vmid = Number(number);
    if (vmid < 100 || vmid > 999_999_999)
      return { problem: `${quoteTyped(text)} is not a vmid: those go from 100 to 999999999` };
    if (name === undefined) return { value: String(vmid) };
    return { value: `${vmid} ${name}` };
  }
  if (GUEST_NAME.test(typed)) return { value: typed };
  const words = typed.split(/[\s,;]+/);
  if (words.length > 1 && words.every((word) => GUEST_NAME.test(word))) {
    return { problem: `${quoteTyped(text)} names several guests: name one at a time` };
  }
  return { problem: `${quoteTyped(text)} is neither a vmid nor a guest's name` };
}

const GUEST_BY_VMID =
  /^(?:(?:ct|vm|lxc|qemu|guest|container)[\s:/#]+|#)?(\d+)(?:\s+\(?([a-z](?:[a-z0-9.-]{0,252}[a-z0-9])?)\)?)?$/i;
const GUEST_NAME = /^[a-z0-9]([a-z0-9.-]{0,252}[a-z0-9])?$/i;

export const guestOption = defineOption({
  summary: 'Number or name of the guest',
  example: 'vmid:…',
  completes: 'guest',
  read: readGuest,
});

const readGroup = (term: string): OptionReading<string> =>
  readGuestGroup(term)
    ? { value: term }
    : { problem: `${quoteTyped(term)} names no tag or pool: write tag:db or pool:staging` };

/** `findSelectedGuests` finds the guests for its value. */
export const guestsOption = defineOption<readonly string[]>({
  summary: 'Numbers or names of guests, with commas between them',
  example: 'vmid:…',
  completes: 'guest',
  isList: true,
  longest: 4000,
  read: (text) => {
    const names: string[] = [];
    const isWhole = (term: string) => isGuestSelection(term) || 'value' in readGuest(term);
    for (const term of termsOfSelection(text).flatMap((one) => (isWhole(one) ? one : one.split(/\s+(?:and\s+)?/)))) {
      const reading = isGuestSelection(term) ? readGroup(term) : readGuest(term);
      if ('problem' in reading) return reading;
      names.push(reading.value);
    }
    return { value: names };
  },
});

export const ctOption = defineOption({
  summary: 'Number or name of the container',
  example: 'vmid:…',
  completes: 'ct',
  read: readGuest,
});

export const vmOption = defineOption({
  summary: 'Number or name of the VM',
  example: 'vmid:…',
  completes: 'vm',
  read: readGuest,
});

export const nodeOption = defineOption({
  summary: 'Name of the node',
  example: 'node:ovh1',
  completes: 'node',
  read: labelReader('the name of a node'),
});

/** The node of a new guest or of a copy. */
export const destinationOption = { ...nodeOption, alsoNamed: 'target' };

export const targetOption = defineOption({
  summary: 'Node to replicate to',
  example: 'target:ovh3',
  alsoNamed: 'node',
  completes: 'node',
  async isSuggested(node, { reader, typed: { vmid } }) {
    return vmid === undefined || (await unlessFailed(() => reader.findGuest(vmid)))?.node !== node;
  },
  read: labelReader('the name of a node'),
});

export const lostClusterOption = defineOption<string>({
  summary: 'Another cluster, of which no node answers: restore its guests here',
  example: 'lost:prod',
  completes: 'cluster',
  read: (text) => ({ value: text.toLowerCase() }),
});

export const clusterOption = optional(
  defineOption({
    summary: 'Which cluster, if there are several',
    example: 'cluster:off',
    completes: 'cluster',
    read: (text) => ({ value: text }),
  }),
);

/** The default is the cluster of the channel, or the only one, or all. */
export const clusterOrAllOption = defineOption<string>({
  summary: 'Which cluster, or all; default: that of this channel',
  example: 'cluster:all',
  completes: 'cluster',
  read: (text) => ({ value: text }),
});

export const tagOption = defineOption({
  summary: 'Only guests with this tag',
  example: 'tag:prod',
  read: (text) => ({ value: text.toLowerCase() }),
});

export const storageOption = defineOption<string>({
  summary: 'Storage of the root disk',
  example: 'storage:local-zfs',
  completes: 'storage',
  read: patternReader(/^[a-z]([a-z0-9._-]{0,98}[a-z0-9])?$/i, 'a storage id'),
});

function readReplicationJob(text: string): OptionReading<string> {
  const reading = /^[1-9][0-9]{2,8}-\d{1,9}$/.test(text) ? { value: text } : readGuest(text);
  if ('value' in reading) return reading;
  return { problem: `${quoteTyped(text)} is not a replication job: guest number, hyphen, job number` };
}

/** The value names a replication job, or a guest that has only one. The command finds out which. */
export const replicationJobOption = defineOption<string>({
  summary: 'Replication job, or the guest if it has only one',
  example: 'job:…',
  completes: 'replication',
  read: readReplicationJob,
});

export const replicationJobsOption = defineOption<string>({
  ...replicationJobOption,
  example: 'job:…',
  summary: 'Replication jobs, or guests that have only one, with commas',
  isList: true,
  read(text) {
    const readings = text.split(/\s*,\s*/).map(readReplicationJob);
    const value = readings.flatMap((one) => ('value' in one ? one.value : [])).join();
    return readings.find((one) => 'problem' in one) ?? { value };
  },
});

const readBackupJob = patternReader(/^[\p{L}\d][\p{L}\d_.: -]{0,49}$/u, 'a backup job');

export const backupJobOption = defineOption<string>({
  summary: 'Name of the backup job',
  example: 'job:…',
  read: readBackupJob,
});

/** The value is the backup job of a new guest, or false for none. */
export const backupJobOrNoneOption = defineOption<string | false>({
  summary: 'Backup job, or no; default: the only one there is',
  example: 'backup:nightly',
  read: (text) => {
    if (NO_WORDS.has(text.toLowerCase())) return { value: false };
    return readBackupJob(text);
  },
});

/** People type `7 daily, 4 weekly`, or as Proxmox writes it: `keep-daily=7,keep-weekly=4`. */
export const retentionOption = defineOption<BackupRetention>({
  summary: 'How many of each guest: "7 daily, 4 weekly", "last 3", all',
  example: 'keep:"7 daily, 4 weekly"',
  takes: 'line',
  read: (text) => {
    const keep = readTypedRetention(text);
    if (keep !== undefined) return { value: keep };
    return { problem: `${quoteTyped(text)} does not say how many backups are kept` };
  },
});

/** The value is a calendar event, as it is sent to Proxmox. */
export const scheduleOption = defineOption({
  summary: 'When it runs: */5, 22:00, mon..fri 8..18:00, daily',
  example: 'schedule:*/5',
  takes: 'words',
  read: readTypedSchedule,
});

/** The value is the seconds that the guest may take to power off. */
export const timeoutOption = defineOption({
  summary: 'How long to wait for it, 5 s to 15 min',
  example: 'timeout:90s',
  takes: 'words',
  read: durationReader(5, 15 * MINUTE, 's'),
});

/** Commands have these beside their own options. */
export const sharedOptions = {
  cluster: clusterOption,
  at: setTimeOption,
  guests: guestsOption,
  reason: optional(reasonOption, 'Why, for those who approve it'),
};
