import type { GuestLoginNeed } from '../../../src/core/node-program/guest-logins.ts';
import type { AllowedMount } from '../../../src/core/node-program/node-allowances.ts';
import type { ThroughNodeIntent } from '../../backup/job-changes/steps.ts';

/** Everything that people approve of a new container. It is stored with the plan, so its names stay. */
export type CtCreateIntent = ThroughNodeIntent &
  NetworkIntent & {
    readonly node: string;
    readonly vmid: number;
    readonly hostname: string;
    /** The volume id of the template. */
    readonly template: string;
    readonly templateName: string;
    /** The host from which the template is downloaded first. */
    readonly downloadFrom?: string;
    readonly storage: string;
    readonly diskGiB: number;
    /** Further disks, if it has any. */
    readonly mounts?: readonly { readonly path: string; readonly gib: number }[];
    readonly bindMount?: AllowedMount;
    readonly cores: number;
    readonly memoryMiB: number;
    readonly swapMiB: number;
    readonly unprivileged: boolean;
    readonly onboot: boolean;
    readonly protection: boolean;
    readonly tags: readonly string[];
    readonly pool: string | null;
    readonly start: boolean;
    readonly replicateTo: string | null;
    readonly replicationJob: string | null;
    /** Why nobody would expect it to be replicated. It is missing where somebody might. */
    readonly needsNoReplica?: 'single-node' | 'shared-storage';
    readonly schedule: string | null;
    readonly mac: string | null;
    readonly access: InitialAccessIntent | null;
    /** Why a requester's container comes without access. */
    readonly noLogin?: string | undefined;
    /** What is installed for that access, if the template lacks it. */
    readonly installs?: readonly GuestLoginNeed[];
    /** The time zone in which the result shows the end of the access. */
    readonly zone: string;
    readonly docker: boolean;
    readonly setup: SetupScriptIntent | null;
    /** The jobs that will back it up; missing where that is not known. */
    readonly backupJobs?: readonly string[];
    /** The one of them that the run adds it to. */
    readonly backupJob?: string;
  };

export type NetworkIntent = {
  /** The address with its prefix length, such as `10.1.0.112/24`, or `dhcp` or `none`. */
  readonly address: string;
  /** An address, or `none`. */
  readonly gateway: string;
  /** It is false where the gateway lies outside the network of that address. */
  readonly gatewayInside: boolean;
  readonly bridge: string;
  readonly vlan?: number;
  /** The address with its prefix length, or `auto` or `dhcp`. */
  readonly address6?: string;
  readonly gateway6?: string;
};

export type InitialAccessIntent = {
  readonly people: readonly {
    readonly id: string;
    readonly login: string;
    readonly githubId: number;
    readonly user: string;
    readonly keys: readonly string[];
  }[];
  /** The person whom the request also links to a GitHub login. */
  readonly links?: { readonly id: string; readonly name: string; readonly login: string };
  readonly sudo: boolean;
  /** How long the access lasts, from the approval. It is null for no end. */
  readonly leaseSeconds: number | null;
  /** A fixed end, as a stamp. `leaseSeconds` is then null. */
  readonly until?: string;
  readonly jump: {
    readonly node: string;
    readonly account: string;
    readonly host: string;
    readonly port: number;
  } | null;
};

export type SetupScriptIntent = {
  readonly name: string;
  readonly sha256: string;
  readonly bytes: number;
  /** How long the script may run. */
  readonly minutes: number;
};

/** What is left of a new guest if its node fails. */
export type RedundancyIntent = Pick<
  CtCreateIntent,
  'backupJobs' | 'bindMount' | 'needsNoReplica' | 'replicateTo' | 'schedule'
>;
