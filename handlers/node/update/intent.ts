import type { Probe } from '../../../src/core/plans/plan.ts';

/** What people ask of `node update`, and what its plan has chosen. */

export interface NodeUpdateRequest {
  readonly node: readonly string[];
  readonly reboot: boolean | undefined;
  readonly down: boolean | undefined;
  readonly move: boolean | undefined;
}

export interface TurnSetting {
  readonly wanted: NodeUpdateRequest;
  readonly settled: Probe;
  /** What the steps that wait for it say: `Waiting for quorum and Ceph`. */
  readonly waiting: string;
  /** These nodes are known to have their updates when the turn begins. */
  readonly updated: ReadonlySet<string>;
  /** Those of them that keep the identities of guests only by then. */
  readonly upgraded: readonly string[];
}

export type NodeUpdateIntent = {
  /** They are in the order of their turns. */
  readonly nodes: readonly NodeTurn[];
  /** These were asked for, and have nothing to do. */
  readonly upToDate: readonly string[];
  /** These three are the options as they were given, for the command that goes on after a failure. */
  readonly reboot: boolean | null;
  readonly down: boolean | null;
  readonly move: boolean | null;
};

export type NodeTurn = {
  readonly node: string;
  readonly packages: number;
  readonly security: number;
  /** With `if-due`, the node is asked once more after the installation. */
  readonly reboot: 'yes' | 'if-due' | 'no';
  /** Why it needs a reboot, also where the plan has none. */
  readonly rebootFor: readonly string[];
  readonly moves: readonly { readonly vmid: number; readonly to: string }[];
  /** Somebody has emptied it before, and it stays so. */
  readonly wasEmptied: boolean;
  /** An earlier run has emptied it in part, and this one does not bring those guests home. */
  readonly leavesGuestsAway?: true;
  /** Why it comes late: `runs Bascule`. */
  readonly lateBecause: string | null;
  /** The previous kernel, which progress-and-failure.ts names if the node does not come back. stage.ts sets it. */
  readonly kernel: string;
};

/** With more nodes than these, a line for each would push the dangers and the next step off a card. */
export const MOST_NODE_LINES = 8;

/** The steps of each stage that the cards ask about. */
export const updateStepName = (step: 'install' | 'reboot' | 'back' | 'ceph' | 'kernel' | 'end', node: string): string =>
  `${step}-${node}`;
