import type { z } from 'zod';
import type { PlanChange } from '../changes/change.ts';
import type { ClusterReader, ClusterWriter, ProbeAnswer, TaskResult } from '../cluster/cluster.ts';
import type { CurrentGuest } from '../cluster/guest-lookup.ts';
import type { ByHand, ByHandFacts } from '../commands/by-hand.ts';
import type { RequiredPrivileges } from '../commands/command.ts';
import { fail } from '../failure.ts';
import type { NodeReader, NodeWriter } from '../node-program/nodes.ts';
import type { ApiCall, Effect, NodeCall, PlannedStep } from '../plans/plan.ts';
import type { ProbeOfKind, Probes, TimedTrace } from '../plans/probe.ts';
import type { ApiRead } from '../pve/api-reads.ts';
import type { SignOfBoot } from '../pve/ask-guest-agent.ts';
import type { Store } from '../store/store.ts';

/**
 * All that Bascule knows of one way to change a cluster. `K` is the kind of its probe, by which a stored step finds its
 * operation again. docs/internals/recipes.md shows how to add one.
 */
export type Operation<K extends keyof Probes> = Probing<K> & {
  /** These functions turn typed arguments into a step, with its call, probe and undo. */
  readonly steps: Readonly<Record<string, (...args: never[]) => PlannedStep>>;
  /** The operations that may undo it when its run fails, or the reason why none does. */
  readonly undo: readonly (keyof Probes)[] | { readonly none: string };
  /** What the token needs for it and for its undo. Commands add up those of their operations. */
  readonly privileges: readonly RequiredPrivileges[];
  /** How a person does it where the bot cannot. It may first take a variant, such as the type of the guest. */
  readonly byHand: LineByHand | ((...variant: never[]) => LineByHand) | { readonly none: string };
  /** What it does, for checks and policies. This is the one reader of its stored steps, also those of earlier versions. */
  readonly changes: (probe: ProbeOfKind<K>, step: StoredCall) => readonly PlanChange[];
  /**
   * Objects right before the call, in words that follow the name of the guest. `before` is the guest at the run's last
   * step on it. It is null where it is enough that the guest is the approved one, on the expected node.
   */
  readonly guard: ((probe: ProbeOfKind<K>, guest: CurrentGuest, before?: CurrentGuest) => string | undefined) | null;
  /**
   * What shows that the work is done.
   * - `state`: the wanted state, whoever brought it about. So `already` ends the step as done.
   * - `absence`: the thing is gone. `already` means that another has taken its name.
   * - `trace`: only what this run has left, such as its task or its mark.
   */
  readonly proof: 'state' | 'absence' | 'trace';
  /** The probe knows more than a failed task: a move can end with "migration problems" although the guest has moved. */
  readonly probesFailedTask?: true;
  /** No task would show that an older store lacks this call, so a run that was resumed probes before it sends it. */
  readonly mayLeaveNoTask?: true;
};

/** A state that a step waits for, before or after its call. It cannot be the probe of the call itself. */
export type Condition<K extends keyof Probes> = Probing<K> & { readonly onlyWaits: true };

type LineByHand = (options: never, facts: ByHandFacts) => ByHand | undefined;

/** `probe` asks Proxmox's API alone. `probeInRun` is for what needs the nodes or the bot's records. */
type Probing<K extends keyof Probes> =
  | { readonly probe: Evaluation<ProbedCluster, K>; readonly probeInRun?: never }
  | { readonly probeInRun: Evaluation<ProbedRun, K>; readonly probe?: never };

type Evaluation<Source, K extends keyof Probes> = (
  source: Source,
  probe: ProbeOfKind<K>,
  trace: TimedTrace,
) => Promise<ProbeAnswer>;

export interface StoredCall {
  /** It is undefined where a node or the store does the work. */
  readonly call: ApiCall | undefined;
  /** The parameters of that call, as texts. */
  readonly given: Readonly<Record<string, string>>;
  /** It undoes the step, and so shows what was there before. */
  readonly undoCall: Effect | undefined;
}

/** What a probe may ask of Proxmox. No answer is kept, and every method throws Failed when there is none. */
export interface ProbedCluster {
  readonly tokenId: string;
  read<S extends z.ZodType>(read: ApiRead, answer: S): Promise<z.output<S>>;
  freshReader(): ClusterReader;
  /** Lists UPIDs, the newest first, of anybody or of `who` alone. `sinceMs` is by the node's clock. */
  guestTasks(
    node: string,
    vmid: number,
    types: readonly string[],
    sinceMs: number,
    who?: string,
  ): Promise<readonly string[]>;
  taskState(upid: string, node: string): Promise<{ readonly running: boolean; readonly exit: string }>;
  taskEnd(upid: string, exit: string): Promise<TaskResult>;
  wait(ms: number): Promise<void>;
}

export interface ProbedRun {
  readonly run: string;
  readonly api: Pick<ClusterWriter, 'probe'>;
  readonly nodes: Pick<NodeReader, 'systemFacts' | 'dryRun'>;
  readonly store: Pick<Store, 'keptRecord'>;
  readonly askAgent: (vm: { readonly node: string; readonly vmid: number }) => Promise<SignOfBoot>;
  readonly nodeWriterFor: (call: NodeCall) => Pick<NodeWriter, 'probe'>;
}

export function failAsUnlisted(what: string): never {
  return fail('internal', {
    what: 'Nothing was done: an error in Bascule',
    why: `it is not written down what ${what} changes`,
    next: 'please report this',
  });
}
