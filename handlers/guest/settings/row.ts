import type { GuestType, Node } from '../../../src/core/cluster/cluster.ts';
import type { CommandOption } from '../../../src/core/commands/command.ts';
import type { PlanDanger } from '../../../src/core/plans/plan.ts';
import type { GuestConfig } from '../../../src/core/pve/guest-config.ts';
import type { OptionReading } from '../../options/define.ts';

/** One everyday setting of a guest. Values are texts as Proxmox writes them, and an empty one stands for the default. */
export interface SettingRow {
  readonly label: string;
  readonly types: readonly GuestType[];
  readonly values: SettingValues;
  /** The value that a missing setting has, where Proxmox can write that too. */
  readonly default?: string;
  /** Words for the values that do not explain themselves. */
  readonly words?: Readonly<Record<string, string>>;
  /** Selects its lines, if it is not the one line that has its name. */
  readonly owns?: (key: string, line: string) => boolean;
  readonly valueIn?: (line: string) => string;
  /** Its name inside the line of a network card. */
  readonly cardProperty?: string;
  /** That property is a flag which says the opposite of the row. */
  readonly isInverted?: true;
  /** The property that a bare value sets. The other properties of the line stay. */
  readonly mainProperty?: string;
  readonly privilege: `VM.Config.${string}`;
  /** For a VM, Proxmox also asks for Sys.Modify on `/`. */
  readonly needsSysModify?: true;
  /** When a running guest gets it. */
  readonly applies: SettingTiming | ((from: string, to: string) => SettingTiming);
  /** With a danger, the change needs another person's approval. */
  readonly danger?: (change: SettingChange, surroundings: SettingSurroundings) => PlanDanger | false;
  /** What people should know besides, on the plan and on the result. */
  readonly note?: (to: string) => string | false;
  /** Why it would have no effect on this guest. */
  readonly useless?: (config: GuestConfig) => string | false;
}

export type SettingTiming = 'at-once' | 'at-restart' | 'at-node-boot';

export interface SettingValues extends Pick<CommandOption, 'choices' | 'takes'> {
  readonly hint: string;
  readonly example: string;
  readonly unit?: string;
  /** Gives all spellings of a value the same text. */
  readonly read: (text: string) => OptionReading<string>;
}

/** Plans store it. `name` is that of the row, and `key` that of the line in the guest's configuration. */
export type SettingChange = {
  readonly name: string;
  readonly key: string;
  readonly from: string;
  readonly to: string;
  /** The guest has not got the old value yet. */
  readonly wasPending?: boolean;
};

export interface SettingSurroundings {
  /** The configuration before the change. */
  readonly config: GuestConfig;
  readonly otherNodes: readonly Node[];
}
