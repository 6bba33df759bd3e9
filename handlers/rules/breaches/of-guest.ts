import { cachePerObject } from '../../../src/core/basics/cache-per-object.ts';
import { DAY } from '../../../src/core/basics/time-units.ts';
import type { GuestDetail } from '../../../src/core/cluster/cluster.ts';
import { backupJobIncludes } from '../../../src/core/pve/backup-jobs.ts';
import { originalOfRestoredCopy } from '../../../src/core/pve/copy-notes.ts';
import type { Defaults, GuestRule } from '../../../src/core/site/house-rules.ts';
import { type RuleException, readRuleException } from '../../../src/core/site/rule-exceptions.ts';
import { findIgnoringTag } from '../../../src/core/systems/systems.ts';
import { countOf, formatAge, formatMiB } from '../../../src/core/text/format.ts';
import { describeAddressMismatch } from '../../guest/address.ts';
import { findHaService } from '../../guest/ha-and-tags.ts';
import type { RuleFacts } from './facts.ts';

export interface Breach {
  readonly rule: GuestRule;
  /** It is short: a table on a phone has room for 36 characters. */
  readonly says: string;
  /** Why an exception does not count. */
  readonly note?: string;
  /** It is of a kind that `rules fix` ends. */
  readonly fixable: boolean;
  /** Why `rules fix` would be refused for it all the same. */
  readonly obstacle?: string;
  /** The setting that ends it. */
  readonly set?: { readonly key: string; readonly value: number };
}

export const canFixBreach = ({ fixable, obstacle }: Breach): boolean => fixable && obstacle === undefined;

export interface CheckedGuest {
  readonly guest: GuestDetail;
  readonly breaches: readonly Breach[];
  readonly excepted: readonly { readonly breach: Breach; readonly exception: RuleException }[];
}

type Rules = Pick<Defaults, 'ct' | 'rules' | 'alertChoices'>;

/** Finds the violations of house rules, and sets apart those with an exception. `today` is written as `2027-03-31`. */
export function checkGuestAgainstRules(
  guest: GuestDetail,
  rules: Rules,
  facts: RuleFacts,
  today: string,
): CheckedGuest {
  const breaches: Breach[] = [];
  const excepted: { breach: Breach; exception: RuleException }[] = [];
  for (const breach of findBreaches(guest, rules, facts)) {
    const tag = breach.rule === 'backup' && findIgnoringTag('backup', guest.tags, rules.alertChoices?.byTag);
    const exception = tag ? { reason: `tag ${tag}` } : readRuleException(guest, breach.rule, today);
    if (!exception) breaches.push(breach);
    else if ('reason' in exception) excepted.push({ breach, exception });
    else breaches.push({ ...breach, note: exception.invalid });
  }
  return { guest, breaches, excepted };
}

function findBreaches(guest: GuestDetail, { ct, rules }: Rules, facts: RuleFacts): readonly Breach[] {
  // No rule holds for a copy that was restored beside its original, while it is stopped.
  if (guest.status === 'stopped' && originalOfRestoredCopy(guest.description)) return [];
  const { onboot, protection } = guest;
  // HA starts its guests itself, and one that is off now may be off on purpose.
  const starts = onboot || guest.status === 'stopped' || findHaService(guest, facts.services) !== undefined;
  const found: (Breach | undefined)[] = [];
  if (ct.onboot && !starts) found.push(settingBreach('onboot', 'does not start at boot', 1));
  if (ct.protection && !protection) found.push(settingBreach('protection', 'protection is off', 1));
  if (guest.type === 'lxc') found.push(swapBreach(guest, ct.swap), addressBreach(guest, ct));
  if (ct.replicateTo.length > 0) found.push(replicationBreach(guest, facts));
  if (facts.backups && !facts.backups.some((job) => job.enabled && backupJobIncludes(job, guest)))
    found.push({ rule: 'backup', says: 'no backup job', fixable: true });
  found.push(snapshotBreach(guest, facts));
  return found.filter((breach) => breach !== undefined).filter(({ rule }) => rules[rule]);
}

/** Such a breach ends when the setting of the rule's name gets this value. */
const settingBreach = (rule: GuestRule, says: string, value: number): Breach => ({
  rule,
  says,
  fixable: true,
  set: { key: rule, value },
});

/** Proxmox leaves out what is not set: a container without a swap has this much, in MiB. */
export const DEFAULT_SWAP_MIB = 512;

function swapBreach({ swap = DEFAULT_SWAP_MIB }: GuestDetail, wanted: number): Breach | undefined {
  if (swap === wanted) return undefined;
  return settingBreach('swap', `swap ${formatMiB(swap)}, not ${formatMiB(wanted)}`, wanted);
}

function addressBreach(guest: GuestDetail, ct: Rules['ct']): Breach | undefined {
  const says = describeAddressMismatch(guest, ct);
  return says === undefined ? undefined : { rule: 'address', says, fixable: false };
}

function snapshotBreach({ vmid }: GuestDetail, { oldSnapshots }: RuleFacts): Breach | undefined {
  const old = oldSnapshots?.get(vmid) ?? [];
  const [oldest] = old;
  if (!oldest) return undefined;
  const age = formatAge(oldest.age > DAY ? oldest.age - (oldest.age % DAY) : oldest.age);
  const says = `${countOf(old.length, 'old snapshot')}, ${old.length > 1 ? 'up to ' : ''}${age}`;
  return { rule: 'snapshots', says, fixable: false };
}

const byGuest = cachePerObject((jobs: RuleFacts['jobs']) => Map.groupBy(jobs, ({ guest }) => guest));

/** The bot cannot fix these: the job that sends such a copy is not one of Proxmox. */
const ZFS_COPY_PROBLEMS = {
  old: 'its ZFS copy is old',
  partly: 'its ZFS copy lacks a disk',
  unknown: 'its ZFS copy cannot be seen',
};

/** Only ZFS disks of a node itself can be replicated. */
function replicationBreach(
  guest: GuestDetail,
  { jobs, keeping, storages, services, sent }: RuleFacts,
): Breach | undefined {
  const { vmid, node, volumes } = guest;
  const local = (storages.get(node) ?? []).filter(({ shared, type }) => !shared && type === 'zfspool');
  if (!volumes.some(({ replicate, storage }) => replicate && local.some(({ id }) => id === storage))) return undefined;
  const ownJobs = (byGuest(jobs).get(vmid) ?? []).filter(({ removing }) => !removing);
  const [firstJob] = ownJobs;
  if (firstJob) {
    // A job that was disabled to keep lost changes breaks no house rule. facts.ts recognises it.
    if (ownJobs.some((job) => !job.disabled || keeping?.includes(job))) return undefined;
    // Somebody may have disabled it to save what only the other node still has: that is for people to decide.
    return { rule: 'replication', says: `replication ${firstJob.id} is disabled`, fixable: false };
  }
  // A copy by zfs send does not count for an HA guest, since HA starts a guest only from a replica of Proxmox.
  const copy = findHaService(guest, services) ? undefined : sent?.(guest);
  if (!copy) return { rule: 'replication', says: 'not replicated', fixable: true };
  if (copy.state === 'current') return undefined;
  return { rule: 'replication', says: ZFS_COPY_PROBLEMS[copy.state], fixable: false };
}
