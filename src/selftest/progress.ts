import { z } from 'zod';
import type { Actor, Place } from '../core/chat.ts';
import type { FailureKind } from '../core/failure.ts';
import type { Probe } from '../core/probe.ts';
import type { Store } from '../core/store.ts';

/** What a terminal wishes, and how far the bot has come with it. */

const name = z.string().regex(/^\w[\w.:/+-]{0,127}$/);

/** All that a terminal can say. It names no person and no command: whoever writes it gains nothing but a card in chat. */
export const wishSchema = z.object({
  id: z.string().regex(/^[0-9a-z]{8}$/),
  cluster: name,
  node: name.optional(),
  storage: name.optional(),
  backupStorage: name.optional(),
  template: name.optional(),
  /** Epoch milliseconds, written anew for as long as the terminal is there. */
  at: z.number(),
  stop: z.boolean().optional(),
});
export type Wish = z.infer<typeof wishSchema>;

export function readWish(text: string | undefined): Wish | undefined {
  try {
    return text ? wishSchema.safeParse(JSON.parse(text)).data : undefined;
  } catch {
    return undefined;
  }
}

/** The steps in their order, with what people call them. */
export const STEPS = {
  create: 'create a container',
  grant: 'give SSH access',
  revoke: 'end SSH access',
  snapshot: 'take a snapshot',
  file: 'restore a file',
  replicate: 'replicate',
  migrate: 'move to another node',
  backup: 'back up',
  restore: 'restore the backup',
} as const;
export type StepName = keyof typeof STEPS;
export const STEP_NAMES = Object.keys(STEPS) as readonly StepName[];

export type Outcome = 'held' | 'skipped' | 'failed' | 'not tried';

/** Every reason why a step did not hold. A report has these words and no others, so they name nothing of a site. */
export const CAUSES = {
  'read-only-mode': ['skipped', 'the bot is in read-only mode'],
  'read-only-token': ['skipped', 'the token may not create guests'],
  'no-right': ['skipped', 'the token lacks a right'],
  policy: ['skipped', 'a policy forbids it, or forbids removing what it makes'],
  'no-approvers': ['skipped', 'too few people could approve it, or its removal'],
  'no-template': ['skipped', 'the template is not on the node'],
  'no-place': ['skipped', 'no node can take the container'],
  'used-number': ['skipped', 'every free vmid has backups, disks or jobs of an earlier guest'],
  'no-ssh': ['skipped', 'the bot has no SSH access to the node'],
  'old-program': ['skipped', 'the program on the node is too old'],
  'node-forbids': ['skipped', 'the config of the node does not allow it'],
  'no-github': ['skipped', 'who started it has no linked GitHub account with a key'],
  'no-snapshots': ['skipped', 'the storage has no snapshots'],
  'no-zfs': ['skipped', 'the storage is not ZFS'],
  'single-node': ['skipped', 'there is only one node'],
  'no-other-node': ['skipped', 'no other node is online with the same storage and bridge'],
  'no-backup-storage': ['skipped', 'the node has no storage for backups'],
  'takes-no-backups': ['skipped', 'the storage that was named takes no backups'],
  'backup-storage-away': ['skipped', 'the storage that was named is missing or inactive on a node'],
  'needs-earlier': ['skipped', 'it needs an earlier step'],
  'not-planned': ['failed', 'its plan was refused'],
  'run-failed': ['failed', 'its run failed'],
  'not-seen': ['failed', 'its run ended well, but its result was not found'],
  defect: ['failed', 'an error in Bascule'],
  denied: ['not tried', 'its request was denied'],
  cancelled: ['not tried', 'its request was cancelled'],
  expired: ['not tried', 'nobody decided in time'],
  'not-started': ['not tried', 'nobody pressed Start'],
  interrupted: ['not tried', 'the selftest was interrupted'],
  'ended-early': ['not tried', 'the selftest ended early'],
} as const satisfies Record<string, readonly [Outcome, string]>;
export type Cause = keyof typeof CAUSES;

export interface Obstacle {
  readonly cause: Cause;
  /** How a plan was refused, or which kind of step of a run failed. */
  readonly code?: FailureKind | Probe['kind'];
  /** With names: for the terminal and the card, never for the report. */
  readonly detail?: string;
}

export interface Result {
  /** Without one it held. */
  readonly obstacle?: Obstacle;
  /** Milliseconds in all, and of these until people had decided. */
  readonly ms: number;
  readonly waitedMs: number;
}

export const outcomeOf = ({ obstacle }: Pick<Result, 'obstacle'>): Outcome =>
  obstacle ? CAUSES[obstacle.cause][0] : 'held';

/** A command as a person would type it. Its option `reason` names the selftest and the step, and finds its request again. */
export interface Order {
  readonly command: string;
  readonly options: Readonly<Record<string, string>>;
}

/** What was found before anything was asked, and what follows from it. */
export interface Site {
  readonly cluster: string;
  readonly hostname: string;
  /** Without it no container can be made, and `skips.create` says why. */
  readonly container?: Container;
  /** The node that it is replicated and moved to. */
  readonly target?: string;
  readonly backupStorage?: string;
  readonly skips: Readonly<Partial<Record<StepName, Obstacle>>>;
  /** What people should know before they start it. */
  readonly notes: readonly string[];
  /** As the cluster says them: a report takes only what it recognises. */
  readonly facts: {
    readonly pve?: string;
    readonly nodes?: number;
    readonly program?: string;
    readonly storage?: string;
    readonly backupStorage?: string;
  };
}

export interface Container {
  /** The number that was free then; its request chooses anew. */
  readonly vmid: number;
  readonly node: string;
  readonly storage: string;
  readonly tags: readonly string[];
  readonly pool?: string;
  /** Those of `ct create`. */
  readonly options: Order['options'];
}

/** Who pressed Start. Every request is theirs. */
export interface Sponsor {
  readonly person: string;
  readonly actor: Actor;
  readonly place: Place;
}

export const LEFTOVERS = {
  access: 'SSH access',
  copy: 'the restored copy',
  backup: 'the backup',
  container: 'the container',
  replication: 'a replication job',
  disk: 'a disk or replica',
  'job-backup': 'a backup that a backup job made',
  unknown: 'perhaps something that could not be looked for',
} as const;

export interface Leftover {
  readonly kind: keyof typeof LEFTOVERS;
  readonly says: string;
  /** What to type, in chat with `{root}` or on a node. */
  readonly lines: readonly string[];
  /** The next request that removes it, where there is one. */
  readonly order?: Order;
}

interface Asked {
  readonly order: Order;
  /** What it is to remove, if it is no step. */
  readonly removes?: Leftover['kind'];
}

export interface Progress {
  readonly id: string;
  readonly phase: 'offered' | 'testing' | 'removing' | 'ended';
  /** Epoch milliseconds. */
  readonly offeredAt: number;
  readonly site: Site;
  /** It only removes what an earlier selftest has left, and has that one's `site` and `runs`. */
  readonly onlyRemoves?: true;
  readonly sponsor?: Sponsor;
  /** The request of each step. What it made carries that id as its marker. */
  readonly runs: Readonly<Partial<Record<StepName, string>>>;
  readonly results: Readonly<Partial<Record<StepName, Result>>>;
  /** Written down before it is asked for, so that a restart finds its request instead of asking twice. */
  readonly current?: Asked & { readonly since: number };
  /** The requests that were to remove something, each asked once. */
  readonly removals: readonly (Result & Asked)[];
  readonly left: readonly Leftover[];
  /** No further step begins. */
  readonly interrupted?: true;
  /** Since when it has looked for something in vain. */
  readonly lookingSince?: number;
  /** What it waits for, in one sentence. */
  readonly waiting: string;
}

/** Names of settings in the store: the last selftest, and when the bot last heard a terminal. */
export const PROGRESS = 'selftest/progress';
export const HEARD = 'selftest/heard';

export async function readProgress(store: Pick<Store, 'setting'>): Promise<Progress | undefined> {
  const text = await store.setting(PROGRESS);
  return text ? (JSON.parse(text) as Progress) : undefined;
}

export const hasHeld = ({ results }: Pick<Progress, 'results'>, step: StepName): boolean =>
  results[step] !== undefined && !results[step].obstacle;

export type Verdict = 'passed' | 'failed' | 'incomplete' | 'skipped';

/** Of one that has ended. What was skipped does not count against it, unless that is everything. */
export function verdictOf({ left, onlyRemoves, removals, results }: Progress): Verdict {
  const outcomes = Object.values(results).map(outcomeOf);
  if (left.length > 0 || [...outcomes, ...removals.map(outcomeOf)].includes('failed')) return 'failed';
  if (onlyRemoves || outcomes.includes('not tried')) return 'incomplete';
  return outcomes.includes('held') ? 'passed' : 'skipped';
}
