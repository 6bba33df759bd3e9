import type { Card, Offer } from './card.ts';
import type { Clock } from './clock.ts';
import type { VisibleCluster } from './cluster.ts';
import type { Defaults } from './defaults.ts';
import type { Github } from './github.ts';
import type { NodeReader } from './nodes.ts';
import type { Json } from './plan.ts';
import type { HeldBack } from './policy.ts';
import type { KeptRecords } from './records-kept.ts';
import type { RequestRecord } from './request.ts';
import type { SystemReport } from './systems.ts';
import type { BotHome, Site } from './where.ts';

/**
 * Work on a schedule. It reads, posts notices, and asks for commands as `Automation::<name>`, whose requests pass policy,
 * plan, budget, journal and audit like anyone's. It has no writer.
 */
export interface Schedule {
  /** `key-drift`; its settings stand under `automations:` in the config by this name. */
  readonly name: string;
  readonly summary: string;
  /** Cron pattern of five fields, in the cluster's zone, unless the config says another. */
  readonly schedule: string;
  /** Requests it may make a day and cluster, unless the config says another. */
  readonly budget: number;
  /** Runs only where the config names it under `automations:`. */
  readonly optIn?: true;
  /** Commands that may settle what it posted: once one was done it checks again at once, so that no card is out of date. */
  readonly after?: readonly string[];
  /** Runs once per cluster. Throws Failed when it could not check; that is posted once, until it works again. */
  run(context: ScheduleContext): Promise<void>;
}

export interface ScheduleContext {
  readonly cluster: string;
  readonly clock: Clock;
  readonly zone: string;
  /** `/pve ` or `/` for texts. */
  readonly root: string;
  readonly reader: VisibleCluster;
  readonly nodes: NodeReader;
  readonly kept: KeptRecords;
  readonly github: Pick<Github, 'keys'>;
  readonly defaults: Defaults;
  readonly sites: readonly Site[];
  readonly bot: BotHome;
  /** As monitoring last saw them; undefined: it has not looked. */
  readonly systems?: readonly SystemReport[];
  /** Of this cluster, still open or ended a short while ago. */
  requests(states: readonly RequestRecord['state'][]): Promise<readonly RequestRecord[]>;
  /** Everybody listed or linked. */
  people(): Promise<readonly { readonly id: string; readonly name: string; readonly github?: string }[]>;
  /** Asks for a command, as this schedule. Resolves what became of asking: a request, or why not (budget used up, policy, nothing to do). */
  ask(
    command: string,
    options: Readonly<Record<string, string>>,
  ): Promise<{ readonly request?: RequestRecord; readonly refused?: string }>;
  readonly heldBack?: HeldBack;
  /** What it kept with {@link remember}, this schedule on this cluster; undefined at first. An older Bascule may have written it: parse it. */
  recall(): Promise<Json | undefined>;
  /** What it has seen and posted, so that it posts only news. Never what grants anything: that is in the records. */
  remember(value: Json): Promise<void>;
  /** Posts a notice where the cluster's alerts go, or edits the one of this key. */
  tell(notice: Notice): Promise<void>;
}

/** A message of the bot's own accord, with commands that help as buttons. Edited in place under its key. */
export interface Notice {
  /** Names it for ever: `key-drift/alice/<hash>`. */
  readonly key: string;
  readonly card: Omit<Card, 'actions'>;
  /** A press is as if the person who pressed had typed the command: it is judged for them and planned for them. */
  readonly offers?: readonly Offer[];
  /** Names guests of every pool and tag: nothing for channels that are told of some only. */
  readonly whole?: true;
}

export function defineSchedule(schedule: Schedule): Schedule {
  return schedule;
}
