import type { Table } from './card.ts';
import type { SeenCopies } from './copies.ts';
import type { Json } from './json.ts';
import type { ServiceRule } from './services.ts';
import type { Severity } from './severity.ts';

/** What the guests stand on, besides Proxmox: how it is, as monitoring last saw it. Times: epoch seconds. */

/** As people type them after `system show`, in the order of `system list`. */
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

/** One thing that is wrong. Its texts name no guest but `guest`: who may see which is decided where it is shown. */
export interface SystemTrouble {
  /** Of its incident, the same for as long as it is the same matter: `network/ovh1/bond0`. */
  readonly key: string;
  readonly severity: Severity;
  /** What happened, to what. */
  readonly title: string;
  /** What that means for guests and data now. */
  readonly means: readonly string[];
  /** Without `Next:`, with its full stop. */
  readonly next: string;
  /** Lines to type on a node. */
  readonly commands?: readonly string[];
  readonly nodes?: readonly string[];
  /** The one guest that it is about. Only those who may see that guest hear of it. */
  readonly guest?: { readonly vmid: number; readonly name?: string; readonly type?: 'lxc' | 'qemu' };
  /** Those that suffer, and the words before their names: `Disks on it`. */
  readonly guests?: {
    readonly says: string;
    readonly all: readonly { readonly vmid: number; readonly name?: string }[];
  };
  readonly since: number;
}

/** Keys of troubles that explain those of other systems. */
export const SITE_LINK_CUT = 'network/sites';
export const NODES_UNREACHABLE = 'nodes/unreachable';

/** Something that works today and will be regretted: no alert, but a line in `rules check`. */
export interface SystemAdvice {
  readonly key: string;
  readonly says: string;
  readonly next: string;
  /** The one guest that it is about. */
  readonly vmid?: number;
}

/** For each entry of a list, the guest that it is about. It is null where the entry is everybody's. */
export type GuestMarks = readonly (number | null)[];

export interface SystemReport {
  readonly system: SystemName;
  /** `Ceph`; `Shares` and `ZFS` are two reports of `storage`. */
  readonly title: string;
  /** In at most 30 characters, for a phone: `1 of 6 disks DOWN`. */
  readonly state: string;
  /** The oldest of the answers that say how it is now. */
  readonly seenAt: number;
  /** The gravest first. */
  readonly troubles: readonly SystemTrouble[];
  /** What could not be read, and why: neither well nor broken. */
  readonly unknown?: readonly string[];
  /** What a person would look for first. */
  readonly lines?: readonly string[];
  /** Rows that are not well come first: a long one is cut. */
  readonly table?: Table;
  /** Lines that only a person runs. */
  readonly commands?: readonly string[];
  readonly advice?: readonly SystemAdvice[];
  /** For `recovery plan`: how it is built, what it bears, what comes first after an outage. Nothing that changes by itself. */
  readonly recovery?: readonly string[];
  /** For the commands that say whether a guest has a copy. */
  readonly copies?: SeenCopies;
  /** Only who may see a guest gets the entries that are marked as its own. */
  readonly marks?: { readonly [list in 'lines' | 'unknown' | 'recovery' | 'rows']?: GuestMarks };
}

/** What a tag can switch off for one guest. `memory` is about processes that were killed for lack of it. */
export const GUEST_CHECKS = ['space', 'web', 'services', 'memory', 'copies'] as const;
export type GuestCheck = (typeof GUEST_CHECKS)[number];

/** What holds for the guests with one tag. */
export interface TagSettings {
  readonly ignore?: readonly GuestCheck[];
  /** Percent. */
  readonly diskFull?: number;
  /** Seconds. */
  readonly copyTooOld?: number;
}

/** What the config says of them, without secrets. */
export interface SystemSettings {
  /** Systems, or keys of troubles and advice or their first parts, that are gone or wanted so. */
  readonly ignore: readonly string[];
  /** By tag, in lower case. */
  readonly byTag?: Readonly<Record<string, TagSettings>>;
  /** By WireGuard's public key or OpenVPN's common name: what people call that peer. */
  readonly peers: Readonly<Record<string, string>>;
  /** By name: an IP address that every node must reach. */
  readonly mustAnswer: Readonly<Record<string, string>>;
  /** It is undefined without a config. */
  readonly services?: readonly ServiceRule[];
  readonly backups?: { readonly elsewhere: Readonly<Record<string, string>>; readonly storeGuest?: number };
  /** The number of the reverse proxy, and the names in `systems.web`. A recording, which has no config, has neither. */
  readonly web?: { readonly proxy: number | undefined; readonly addresses: readonly string[] };
  /** Undefined, as the next two: there is no config, and a recording holds what there was. */
  readonly hasKubernetes?: boolean;
  readonly hasPbs?: boolean;
  /** The names of the backup servers of this cluster. */
  readonly pbsServers?: readonly string[];
  /** The backup of the bot's store is the matter of this cluster, and of no other. */
  readonly hasStore?: boolean;
}

/** A setting of the store: when `bascule backup` last saved it, epoch milliseconds. */
export const STORE_BACKED_UP = 'backed-up';

/** Of one question to a node. absent: it has no such program or device. refused: its program is too old for the question. */
export type NodeAnswer =
  | { readonly state: 'ok'; readonly facts: unknown }
  | { readonly state: 'absent' | 'hangs' | 'failed' | 'refused'; readonly why: string };

/** By question, its fields. */
export type NodeQuestions = Readonly<Record<string, { readonly [field: string]: Json }>>;
