import { nextStep } from '../alerts/advice.ts';
import type { Severity } from '../alerts/severity.ts';
import type { Json } from '../basics/json.ts';
import type { Advice, CardText, Table } from '../chat/card.ts';
import { cardText } from '../text/card-text.ts';
import type { ServiceRule } from './systemd-units.ts';
import type { VmSpace } from './vm-space.ts';
import type { ZfsCopyReport } from './zfs-copies.ts';

/**
 * The systems that guests depend on besides Proxmox, and their state as monitoring last saw it. Times are epoch
 * seconds.
 */

/** People type these after `system show`. The order is that of `system list`. */
export const SYSTEM_NAMES = [
  'ceph',
  'san',
  'network',
  'vpn',
  'storage',
  'kubernetes',
  'nodes',
  'backups',
  'space',
  'web',
  'services',
  'copies',
] as const;
export type SystemName = (typeof SYSTEM_NAMES)[number];

/** One thing that is wrong. */
export interface SystemTrouble {
  /** The key of its incident, which stays the same for as long as it is the same problem: `network/ovh1/bond0`. */
  readonly key: string;
  readonly severity: Severity;
  /** It says what happened, and to what. */
  readonly title: CardText;
  /** What that means for guests and data now. */
  readonly means: readonly CardText[];
  readonly next: Advice;
  readonly nodes?: readonly string[];
  /** The one guest that it is about. Only people who may see that guest learn of the trouble. */
  readonly guest?: { readonly vmid: number; readonly name?: string; readonly type?: 'lxc' | 'qemu' };
  /** The guests that are affected. `says` stands before their names: `Disks on it`. */
  readonly guests?: {
    readonly says: string;
    readonly all: readonly { readonly vmid: number; readonly name?: string }[];
  };
  /** Guests cannot write to these: a storage of Ceph, or a thin pool as `node/storage`. It is set once the alert is open. */
  readonly blockedStorages?: readonly string[];
  readonly since: number;
  /** Where one trouble has parts of different ages: by node, when its newest part there began. */
  readonly newestOn?: Readonly<Record<string, number>>;
}

export const findBlockedStorages = (reports: readonly SystemReport[] = []): readonly string[] =>
  reports.flatMap(({ troubles }) => troubles).flatMap(({ blockedStorages = [] }) => blockedStorages);

/** The keys of troubles that explain the troubles of other systems. */
export const SITE_LINK_CUT = 'network/sites';
export const NODES_UNREACHABLE = 'nodes/unreachable';

/** Something that works today but will cause trouble. It raises no alert, and is a line in `rules check`. */
export interface SystemAdvice {
  readonly key: string;
  readonly says: string;
  readonly next: CardText;
  readonly needs?: Advice['needs'];
  /** The one guest that it is about. */
  readonly vmid?: number;
}

export const improvementText = ({ key, says, next, needs = [] }: SystemAdvice): CardText =>
  cardText`${says.replace(/\.$/, '')}. ${nextStep({ id: key, says: next, needs }, 'To fix: ')}`;

export type ReportTable = Pick<Table, 'columns'> & { readonly rows: readonly (readonly CardText[])[] };

export interface SystemReport {
  readonly system: SystemName;
  /** It tells a report from the others of its system, where a rule has to. */
  readonly part?: 'shares' | 'external';
  /** A title such as `Ceph`. One system may have several reports: `storage` has `Shares` and `ZFS`. */
  readonly title: string;
  /** It has at most 30 characters, to fit a phone: `1 of 6 disks DOWN`. */
  readonly state: string;
  /** It is no alert and no summary shows it. But the system’s own card has no tick, and this in place of an OK. */
  readonly flaw?: string;
  /** The time of the oldest answer on which the current state rests. */
  readonly seenAt: number;
  /** The most severe comes first. */
  readonly troubles: readonly SystemTrouble[];
  /** What could not be read, and why. It counts as neither OK nor broken. */
  readonly unknown?: readonly CardText[];
  /** Something is unread although nothing failed, such as a sleeping drive. Nobody has to act, but it is not OK. */
  readonly isPartlyChecked?: boolean;
  /** What a person would look for first. */
  readonly lines?: readonly CardText[];
  /** Rows with a problem come first, because a long table is cut. */
  readonly table?: ReportTable;
  /** Commands for a person to run. The bot never runs them. */
  readonly commands?: readonly string[];
  readonly advice?: readonly SystemAdvice[];
  /**
   * The lines for `recovery plan`: how the system is built, which failures it survives, and what comes first after an
   * outage. They hold nothing that changes by itself.
   */
  readonly recovery?: readonly string[];
  /** It serves the commands that say whether a guest has a copy. */
  readonly copies?: ZfsCopyReport;
  /** It serves the cards about one VM. */
  readonly vmSpace?: VmSpace | undefined;
}

/**
 * The checks that a tag can switch off for a guest. `memory` is about processes that were killed for lack of memory,
 * and `backup` only about a missing backup job.
 */
export const GUEST_CHECKS = ['space', 'web', 'services', 'memory', 'copies', 'backup'] as const;
export type GuestCheck = (typeof GUEST_CHECKS)[number];

/** Finds the tag that switches this check off: `ignore-space`, or one that `systems.byTag` gives that meaning. */
export const findIgnoringTag = (check: GuestCheck, tags: readonly string[], byTag: SystemSettings['byTag'] = {}) =>
  tags.map((tag) => tag.toLowerCase()).find((tag) => tag === `ignore-${check}` || byTag[tag]?.ignore?.includes(check));

export interface TagSettings {
  readonly ignore?: readonly GuestCheck[];
  /** Percent. */
  readonly diskFull?: number;
  /** Seconds. */
  readonly copyTooOld?: number;
}

/** What the config says about the systems, without secrets. */
export interface SystemSettings {
  /**
   * What is not reported, because it is gone or is meant to be so. Each entry is a system, or the key of a trouble or
   * advice, or the first parts of such a key.
   */
  readonly ignore: readonly string[];
  /** The key is a tag in lower case. */
  readonly byTag?: Readonly<Record<string, TagSettings>>;
  /** What people call each VPN peer, by its WireGuard public key or OpenVPN common name. */
  readonly peers: Readonly<Record<string, string>>;
  /** The IP addresses that every node must reach, by name. */
  readonly mustAnswer: Readonly<Record<string, string>>;
  /** It is undefined without a config. */
  readonly services?: readonly ServiceRule[];
  /**
   * `elsewhere` describes backups that the bot cannot see, and `storeGuest` is the guest that holds the bot's store.
   */
  readonly backups?: { readonly elsewhere: Readonly<Record<string, string>>; readonly storeGuest?: number };
  /** The vmid of the reverse proxy, and the names in `systems.web`. A recording has no config, and so has neither. */
  readonly web?: { readonly proxy: number | undefined; readonly addresses: readonly string[] };
  /** This and the next two are undefined without a config. A recording then shows by its content what there was. */
  readonly hasKubernetes?: boolean;
  readonly hasPbs?: boolean;
  /** The names of the backup servers of this cluster. */
  readonly pbsServers?: readonly string[];
  /** This cluster, and no other, reports on the backup of the bot's store. */
  readonly hasStore?: boolean;
}

/** The setting in the store that holds when `bascule backup` last saved it, in epoch milliseconds. */
export const STORE_BACKUP_SETTING = 'backed-up';

/**
 * A node's answer to one question. `absent` means that it has no such program or device, and `refused` that the node
 * does not allow the question.
 */
export type NodeAnswer =
  | { readonly state: 'ok'; readonly facts: unknown }
  | { readonly state: 'absent' | 'hangs' | 'failed' | 'refused'; readonly why: string };

/** The fields of each question, by its name. */
export type NodeQuestions = Readonly<Record<string, { readonly [field: string]: Json }>>;
