import type { GuestDetail } from '../../../src/core/cluster.ts';
import type { Defaults, GuestRule } from '../../../src/core/defaults.ts';
import { perObject } from '../../../src/core/per-object.ts';
import { covers } from '../../../src/core/pve/backup-jobs.ts';
import { mebibytes } from '../../../src/core/text/format.ts';
import { bareIp, deriveAddress } from '../../parts/address.ts';
import { serviceOf } from '../../parts/risks.ts';
import { type Exception, exceptionOf } from './exceptions.ts';
import type { Known } from './known.ts';

/** Where a guest differs from a house rule. */
export interface Breach {
  readonly rule: GuestRule;
  /** Short: a table on a phone has room for 36 characters. */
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

export const canFix = ({ fixable, obstacle }: Breach): boolean => fixable && obstacle === undefined;

export interface Checked {
  readonly guest: GuestDetail;
  readonly breaches: readonly Breach[];
  readonly excepted: readonly { readonly breach: Breach; readonly exception: Exception }[];
}

type Rules = Pick<Defaults, 'ct' | 'rules'>;

/** `today` as `2027-03-31`. */
export function checkGuest(guest: GuestDetail, rules: Rules, known: Known, today: string): Checked {
  const breaches: Breach[] = [];
  const excepted: { breach: Breach; exception: Exception }[] = [];
  for (const breach of differences(guest, rules, known)) {
    const exception = exceptionOf(guest, breach.rule, today);
    if (exception && 'reason' in exception) excepted.push({ breach, exception });
    else breaches.push(exception ? { ...breach, note: exception.invalid } : breach);
  }
  return { guest, breaches, excepted };
}

/** As the notes of a copy begin that was restored beside its original. Until somebody starts it, it is to do nothing. */
const COPY = /\brestored for \S+ by Bascule\b/;

function differences(guest: GuestDetail, { ct, rules }: Rules, known: Known): readonly Breach[] {
  if (guest.status === 'stopped' && COPY.test(guest.description)) return [];
  const { onboot, protection } = guest;
  // HA starts its guests itself, and one that is off now may be off on purpose.
  const starts = onboot || guest.status === 'stopped' || serviceOf(guest, known.services) !== undefined;
  const found: (Breach | undefined)[] = [
    ct.onboot && !starts ? set('onboot', 'does not start at boot', 1) : undefined,
    ct.protection && !protection ? set('protection', 'protection is off', 1) : undefined,
    ...(guest.type === 'lxc' ? [swapOf(guest, ct.swap), addressOf(guest, ct.address)] : []),
    ct.replicateTo.length > 0 ? replicationOf(guest, known) : undefined,
    known.backups?.some((job) => job.enabled && covers(job, guest)) === false
      ? { rule: 'backup', says: 'NO backup job', fixable: true }
      : undefined,
  ];
  return found.filter((breach) => breach !== undefined && rules[breach.rule]) as readonly Breach[];
}

const set = (rule: GuestRule, says: string, value: number): Breach => ({
  rule,
  says,
  fixable: true,
  set: { key: rule, value },
});

/** Proxmox leaves out what is not set: a container without a swap has this much, in MiB. */
export const USUAL_SWAP = 512;

const swapOf = ({ swap = USUAL_SWAP }: GuestDetail, wanted: number): Breach | undefined =>
  swap === wanted ? undefined : set('swap', `swap ${mebibytes(swap)}, not ${mebibytes(wanted)}`, wanted);

function addressOf({ networks, vmid }: GuestDetail, pattern: string): Breach | undefined {
  const ip = bareIp(networks[0]?.ip);
  const wanted = deriveAddress(pattern, vmid);
  return ip !== undefined && 'ip' in wanted && wanted.ip !== ip
    ? { rule: 'address', says: `address ${ip}, not ${wanted.ip}`, fixable: false }
    : undefined;
}

const byGuest = perObject((jobs: Known['jobs']) => Map.groupBy(jobs, ({ guest }) => guest));

/** The job that sends such a copy is not the bot's to change. */
const SENT = {
  old: 'its ZFS copy is old',
  partly: 'its ZFS copy lacks a disk',
  unknown: 'its ZFS copy cannot be seen',
};

/** Only ZFS disks of a node itself can be replicated. */
function replicationOf(guest: GuestDetail, { jobs, storages, services, sent }: Known): Breach | undefined {
  const { vmid, node, volumes } = guest;
  const local = (storages.get(node) ?? []).filter(({ shared, type }) => !shared && type === 'zfspool');
  if (!volumes.some(({ replicate, storage }) => replicate && local.some(({ id }) => id === storage))) return undefined;
  const own =
    byGuest(jobs)
      .get(vmid)
      ?.filter(({ removing }) => !removing) ?? [];
  // HA starts a guest only from a replica of Proxmox.
  const copy = own.length === 0 && !serviceOf(guest, services) ? sent?.(guest) : undefined;
  if (copy?.state === 'current') return undefined;
  if (copy) return { rule: 'replication', says: SENT[copy.state], fixable: false };
  if (own.length === 0) return { rule: 'replication', says: 'not replicated', fixable: true };
  // Somebody may have disabled it to save what only the other node still has: that is for people to decide.
  return own.every(({ disabled }) => disabled)
    ? { rule: 'replication', says: `replication ${own[0]!.id} is disabled`, fixable: false }
    : undefined;
}
