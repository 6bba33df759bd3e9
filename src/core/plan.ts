import { createHash } from 'node:crypto';
import type { Fact } from './card.ts';
import type { Change, ChangedGuest } from './changes/change.ts';
import type { Effect } from './effects.ts';
import { canonical, type Json } from './json.ts';
import type { Probe } from './probe.ts';

export {
  type ArchiveSource,
  type BackupSource,
  type Call,
  type Effect,
  isApiCall,
  isKeepRecord,
  isNodeCall,
  type JobMembers,
  type KeepRecord,
  type NodeCall,
  type NodeSource,
} from './effects.ts';
export type { GuestType } from './guests.ts';
export { type Filling, fillHoles, MARKER, stamp, stampTime } from './holes.ts';
export { canonical, type Json } from './json.ts';
export type { Probe } from './probe.ts';

/**
 * Exactly what will happen, as plain JSON: people approve it, its fingerprint binds their votes to it, and a
 * step can make no call that is not in it.
 */
export interface Plan<I extends Intent = AnyIntent> {
  /** Name and version of the command that made it. */
  readonly command: string;
  readonly version: number;
  /** Our name of the cluster, as in the config. */
  readonly cluster: string;
  /** What it acts on. Hashed. */
  readonly target: Target;
  /** A short phrase, verb first: `Create CT 112 robotoff on ovh1`. Cards put state and result in front. */
  readonly title: string;
  /**
   * The values that its command chose and people rely on (node, storage, address, limits …), in a type of that command.
   * Only the command's own cards read them; checks and policies go by the changes of the steps. Hashed.
   */
  readonly intent: I;
  /** Conditions that held when planned and must hold again before the first step. Their codes are hashed. */
  readonly guards: readonly Guard[];
  /** What was seen, for people to judge (ages, free space, uptime). Not hashed. */
  readonly observations: readonly Fact[];
  /** Dangers found. Codes are hashed; a vanished risk does not need a new card, a new one does. */
  readonly risks: readonly Risk[];
  /** What checks want said before and after the run, and is no danger. Not hashed. */
  readonly notes?: readonly string[];
  readonly steps: readonly PlannedStep[];
  /** Names nobody else may plan with until this request ends: `vmid/<cluster>/<vmid>`, `address/<cluster>/<ip>`, `hostname/<cluster>/<name>`. */
  readonly reserves: readonly string[];
  /** One run at a time holds each of these: `guest/<cluster>/<vmid>`. */
  readonly locks: readonly string[];
  /**
   * What it does besides its command: policies are asked about that too, as if it had been asked for by itself. Its steps
   * are part of the plan.
   */
  readonly also?: readonly OtherAction[];
  /** The command that does the same for only some of its guests, up to their numbers. Not hashed. */
  readonly forSome?: string;
  /** Every guest that it changes. Hashed. Plans that an earlier version has stored have no such list. */
  readonly guests?: readonly ChangedGuest[];
}

/** What the type of a command's intent must be: plain JSON, since it is stored. */
export type Intent = { readonly [key: string]: Json | undefined };

/** The intent of some command. It has no keys, so code that does not know the command cannot decide by it. */
export type AnyIntent = Record<never, never>;

/** `person` is whom it is about. */
export interface OtherAction {
  readonly action: string;
  readonly risk: 'routine' | 'disruptive' | 'destructive';
  readonly person: string;
}

/** A plan as its command writes it: which command that is, and for which cluster, the pipeline knows itself. */
export type PlanBody<I extends Intent = AnyIntent> = Omit<Plan<I>, 'command' | 'version' | 'cluster' | 'guests'> & {
  /** How the refusal of a check begins: `CT 103 robotoff was not started`. Without it, the title is used. */
  readonly refusal?: string;
};

export const wholePlan = (
  { name, version }: { readonly name: string; readonly version: number },
  cluster: string,
  draft: PlanBody,
): Plan => ({ command: name, version, cluster, ...draft });

/** `identity` is what makes it this very thing and not a namesake: MAC of net0, snapshot GUID, replication id. */
export interface Target {
  readonly kind: 'guest' | 'node' | 'replication' | 'cluster' | 'person';
  readonly id: string;
  readonly name: string;
  readonly node?: string;
  readonly identity?: string;
  /** For policies about guests. */
  readonly vmid?: number;
  readonly tags?: readonly string[];
  readonly pool?: string;
  readonly protected?: boolean;
}

export interface Guard {
  /** Stable and parametrised, for example `quorate`, `node-online:ovh1`, `free:ovh1/local-zfs>=8GiB`. */
  readonly code: string;
  readonly says: string;
}

export interface Risk {
  /** Stable: `ha-managed`, `running`, `no-recent-backup`, `last-replica`, `prod-tag`, `quorum-margin-0` … */
  readonly code: string;
  /** The consequence, spelled out. */
  readonly says: string;
  /** The same for this guest alone and without lists, where a refusal tells it. Not hashed. */
  readonly brief?: string;
  /** The guest that it is a danger for. Without one it is a danger of the whole plan. */
  readonly vmid?: number;
  /** What exactly is at stake, such as each backup that goes. One more needs a new approval; one fewer does not. */
  readonly items?: readonly string[];
}

/** The same danger for another guest is another danger. */
export const riskKey = ({ code, vmid }: Risk): string => (vmid === undefined ? code : `${vmid}:${code}`);

/** All that an approval of this danger covers. */
export const riskKeys = (risk: Risk): readonly string[] => [
  riskKey(risk),
  ...(risk.items ?? []).map((item) => `${riskKey(risk)}:${item}`),
];

/** Whether anything of it can be taken back once it is done. */
export const wayBack = ({ steps }: Pick<Plan, 'steps'>): boolean => steps.some(({ undo = [] }) => undo.length > 0);

/** Whether it may still be undone after its last step. Not once a guest is destroyed: what was done before was only for it. */
export const canTurnBack = (plan: Pick<Plan, 'steps'>): boolean =>
  wayBack(plan) && plan.steps.at(-1)?.probe.kind !== 'guest-gone';

export interface PlannedStep<E extends Effect = Effect> {
  /** Short and unique within the plan: `create`, `start`, `replicate`. */
  readonly name: string;
  /** What people read while it runs: `Creating CT 112`. Not hashed. */
  readonly says: string;
  readonly call: E;
  readonly probe: Probe;
  /**
   * `refused`: Proxmox itself refuses a second identical call (measured on 8.4 and 9.2), so repeating after
   * "absent" is safe. `never`: a repeat could do the work twice; when in doubt, stop and say so.
   */
  readonly repeat: 'refused' | 'never';
  /** Must become true after the call (and its task) before the step counts as done. */
  readonly settle?: { readonly probe: Probe; readonly seconds: number };
  /** What to do when it did not become true in time; may name a command as `{root}ct list`. Not hashed. */
  readonly otherwise?: string;
  /** Takes this step back; only run when the step is known to be our doing. In order. */
  readonly undo?: readonly UndoCall[];
  /** It has no undo on purpose: what people read when the rest is undone. `{made}`: what its probe says it made. Not hashed. */
  readonly stays?: string;
  /** What to type on a node when neither we nor the API can clean up, for example `pct unlock 112`. */
  readonly byHand?: readonly string[];
  /**
   * It stands for itself: when it fails the others go on, and when another fails it stays. The run then ends as failed
   * and names what did not work.
   */
  readonly alone?: true;
  /** Name of an earlier step whose undo takes this one along: what is inside a container goes with the container. */
  readonly goesWith?: string;
  /** Names of earlier steps that must have worked; otherwise it is not tried: nothing is noted that did not happen. */
  readonly needs?: readonly string[];
  /** It may run beside its neighbours that have this too. Not hashed: it says how fast, not what. */
  readonly beside?: Beside;
  /** It is for a guest that this run has made: not begun once the number is somebody else’s. Not hashed. */
  readonly own?: true;
  /** Not begun, or sent again, by a bot that was restarted meanwhile, once this node may run again. */
  readonly whileOff?: OffNode;
  /** What Proxmox does by itself because of this call, such as the moves of HA when a maintenance begins. */
  readonly causes?: readonly Change[];
}

/** A node that somebody saw to be off, or that HA fenced, at that time; epoch seconds. */
export interface OffNode {
  readonly node: string;
  readonly since: number;
}

export interface Beside {
  /** So many at once. */
  readonly most: number;
  /** It fills the network: only one of these at a time. */
  readonly heavy: boolean;
}

export interface UndoCall {
  readonly says: string;
  readonly call: Effect;
  readonly probe: Probe;
  /** Never run unless the guest carries this run's marker. */
  readonly needsMarker: boolean;
  /** As of a step: what must become true before the next one is undone. */
  readonly settle?: PlannedStep['settle'];
}

/**
 * sha256 over what people approve: command and version, cluster, target, intent, changed guests, guard codes, risk codes, and
 * every call with its probe and undo. Not over: observations, sayings, ages, run id (still a hole here).
 */
export function fingerprint(plan: Plan, risks: readonly string[] = plan.risks.flatMap(riskKeys)): string {
  const hashed = {
    command: plan.command,
    version: plan.version,
    cluster: plan.cluster,
    target: plan.target,
    intent: plan.intent,
    guests: plan.guests,
    guards: plan.guards.map((guard) => guard.code).sort(),
    risks: [...risks].sort(),
    steps: plan.steps.map(({ name, call, probe, repeat, settle, undo, alone, goesWith, needs, whileOff, causes }) => ({
      name,
      call,
      probe,
      repeat,
      settle: settle ?? null,
      alone,
      goesWith,
      needs,
      whileOff,
      causes,
      undo: (undo ?? []).map(({ call, probe, needsMarker, settle }) => ({ call, probe, needsMarker, settle })),
    })),
    locks: [...plan.locks].sort(),
  };
  return createHash('sha256').update(canonical(hashed)).digest('hex');
}
