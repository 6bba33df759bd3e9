import type { RuleFacts } from '../../../../handlers/rules/breaches/facts.ts';
import type { Storage } from '../../../core/cluster/cluster.ts';

/** A habit is a setting for new containers, or the choice of house rules. Each may depend on those before it. */
export const HABITS = [
  'storage',
  'bridge',
  'vlan',
  'address',
  'range',
  'gateway',
  'address6',
  'gateway6',
  'nameserver',
  'template',
  'replicateTo',
  'replicateSchedule',
  'rules',
] as const;
export type Habit = (typeof HABITS)[number];

/** The habits that are decided, each as a person would type it: `ovh3, ovh1`, or `none`. */
export type SettledHabits = { readonly [Name in Habit]?: string };

export interface HabitProposal {
  /** It is missing where nothing in sight allows a guess, so that a person must say it. */
  readonly value?: string;
  /** A few words on what the value rests on: `4 of 5 containers`. */
  readonly evidence: string;
  /** Where the value is missing, this shows what an answer looks like. */
  readonly example?: string | undefined;
}

/** Proposes one habit. It returns undefined where that means nothing here, as a gateway beside DHCP. */
export type HabitProposer = (site: SiteSurvey, settled: SettledHabits) => HabitProposal | undefined;

/** A bridge or vnet of a node, with the node's own addresses on it. */
export interface SurveyedBridge {
  readonly name: string;
  readonly cidrs: readonly string[];
  readonly gateways: readonly string[];
}

export interface SurveyedNode {
  readonly name: string;
  readonly storages: readonly Storage[];
  readonly bridges: readonly SurveyedBridge[];
  /** The names of its CT templates, the newest first. */
  readonly templates: readonly string[];
  /** These storages may hold more templates, and could not be read. */
  readonly unread?: readonly string[];
}

/** All that the proposals go by. It is read once, and nothing is asked of the cluster afterwards. */
export interface SiteSurvey extends RuleFacts {
  /** The nodes that answered. */
  readonly nodes: readonly SurveyedNode[];
  /** The names of all nodes, also of those that did not answer. */
  readonly members: readonly string[];
  /** Two more settings of the newest containers. */
  readonly newest: readonly { readonly vmid: number; readonly ostype?: string; readonly nameserver?: string }[];
  /** The files of the templates that Proxmox can download. It is read only where no node has a template. */
  readonly offered: readonly string[];
  /** The zone of each vnet. */
  readonly zones: ReadonlyMap<string, string>;
}
