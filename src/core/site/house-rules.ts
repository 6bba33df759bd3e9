import type { TagSettings } from '../systems/systems.ts';
import type { GatewayRule } from './address-rule.ts';
import type { UnitRule } from './site-scripts.ts';
import type { VmRules } from './vm-rules.ts';

/** The house rules of a cluster. Every value comes from the config, which also has the defaults. */
export interface Defaults {
  readonly ct: CtRules;
  /** Without it, no VMs are made. */
  readonly vm?: VmRules;
  /** It says which house rules the site has chosen. One that the site has neither chosen nor switched off is missing. */
  readonly rules: { readonly [Rule in GuestRule | NodeRule]?: boolean | undefined };
  readonly ssh: SshRules;
  /** The scripts that may run in a new container, by name. */
  readonly scripts: Readonly<Record<string, { readonly text: string; readonly sha256: string }>>;
  /** The units of systemd that the site means chat to restart or read. */
  readonly units?: readonly UnitRule[];
  /** Which guests get snapshots on a schedule, and how long those are kept. */
  readonly snapshots: readonly SnapshotRule[];
  /** After so many seconds, a snapshot that nothing will delete breaks the rule `snapshots`. */
  readonly maxSnapshotAge: number;
  /** Without it, web sites cannot be published. */
  readonly proxy?: ProxyRules;
  /** The name or address of the machine through which the bot itself reaches the nodes over SSH. */
  readonly botJumpHost?: string;
  /** The account with which admins log in to the nodes. By default it is root. */
  readonly adminLogin?: string;
  /** The used fraction at which a storage raises its alert. */
  readonly storageFull?: number;
  readonly alertChoices?: AlertChoices;
  /** A setting in which the site itself has written {@link OWN_TAG}. */
  readonly ownTagNamedIn?: string;
}

/** New guests get this tag, unless `house.ct.tags` names others. */
export const OWN_TAG = 'bascule';

/** How the config chooses guests for alerts by their tags and pools. */
export interface AlertChoices {
  readonly byTag: Readonly<Record<string, TagSettings>>;
  /** The services of containers with one of these tags are monitored. */
  readonly serviceTags: readonly string[];
  /** The filters of channels and pagers. */
  readonly routes: readonly { readonly tags: readonly string[]; readonly pools: readonly string[] }[];
}

export interface SiteTemplate {
  readonly text: string;
  readonly sha256: string;
  readonly https: boolean;
}

/** The container whose nginx serves the web sites of the other guests. */
export interface ProxyRules {
  readonly vmid: number;
  /** The template of each site's file, with placeholders such as `{domain}`. With `https`, sites get a certificate. */
  readonly template: SiteTemplate;
  /** Further templates, by the name that people type. */
  readonly templates?: Readonly<Record<string, SiteTemplate>>;
  /** The IPv4 networks to which a site may lead by a typed address. */
  readonly upstreams?: readonly string[];
  /** The proxy's public addresses, to which a domain must lead. If the list is empty, that is not checked. */
  readonly addresses: readonly string[];
}

/** The rules about guests, by the names that people type. {@link CtRules} says what each wants of a guest. */
export const GUEST_RULES = ['onboot', 'protection', 'swap', 'address', 'replication', 'backup', 'snapshots'] as const;
export type GuestRule = (typeof GUEST_RULES)[number];
/** The rules about logins to the nodes. */
export const NODE_RULES = ['rootLogin', 'sudo'] as const;
export type NodeRule = (typeof NODE_RULES)[number];
/** These rules hold no guest to a value that nobody wrote. Replication asks nothing unless the config names nodes. */
export const RULES_WITHOUT_VALUE = ['onboot', 'protection', 'replication', 'backup', 'rootLogin', 'sudo'] as const;

export interface SshRules {
  /** The default time limit of a grant, in seconds. */
  readonly lease: number;
  /** The site has chosen `lease`, so it also holds for new containers. */
  readonly isLeaseWritten?: true;
  /** The longest time limit that anybody may ask for, in seconds. It is infinite where access may have no end. */
  readonly longest: number;
  /** Whether sudo may be asked for at all. Policies decide who gets it. */
  readonly sudo: boolean;
  /** The node that people use as their jump host. Without one, they find their own way to the container. */
  readonly jump?: {
    readonly node: string;
    readonly account: string;
    /** The name by which people reach it from outside, for the `ssh -J` line. */
    readonly host: string;
    readonly port: number;
  };
  /**
   * What happens to a key that its owner has removed from GitHub: the bot asks first, or revokes it at once as
   * `Automation::"key-drift"`.
   */
  readonly removedKeys: 'ask' | 'apply';
}

/** Which guests get scheduled snapshots, and for how long these are kept. */
export interface SnapshotRule {
  /** Guests are chosen by vmid or by tag. */
  readonly vmids: readonly number[];
  readonly tags: readonly string[];
  /** How many seconds each class is kept. Snapshots of a class that is missing here are not made. */
  readonly keep: { readonly [C in SnapshotClass]?: number };
}

export type SnapshotClass = 'hourly' | 'daily' | 'weekly' | 'monthly';

/** It matches the names of scheduled snapshots. People may not give a snapshot such a name. */
export const SCHEDULED_SNAPSHOT_NAME = /^bascule-(hourly|daily|weekly|monthly)-(\d{8}T\d{4})$/;

export interface CtRules {
  /** The first and last vmid that may be given out. Without a range, the cluster's next free one is taken. */
  readonly range?: readonly [number, number];
  /** The name of a template, or its beginning. The newest match on the node's storages is taken. */
  readonly template: string;
  /** The storage of the root disk. */
  readonly storage: string;
  /** GiB. */
  readonly disk: number;
  readonly cores: number;
  /** MiB. */
  readonly memory: number;
  /** MiB. */
  readonly swap: number;
  /** A bridge or an SDN vnet. */
  readonly bridge: string;
  readonly vlan?: number;
  /** The rule for IPv4, which `addressRuleOf` reads: `10.1.0.{vmid}/24`, a range, `dhcp` or `none`. */
  readonly address: string;
  readonly gateway: GatewayRule;
  /** The rule for IPv6, which may also be `auto`. */
  readonly address6?: string;
  readonly gateway6?: GatewayRule;
  /** Several are separated by blanks. By default the container uses those of its node. */
  readonly nameserver?: string;
  readonly searchdomain?: string;
  readonly unprivileged: boolean;
  readonly onboot: boolean;
  readonly protection: boolean;
  readonly tags: readonly string[];
  readonly pool?: string;
  /** A guest is replicated to the first of these nodes that is not its own. An empty list means no replication. */
  readonly replicateTo: readonly string[];
  /** The schedule of the replication job, as a calendar event of Proxmox. */
  readonly replicateSchedule: string;
}
