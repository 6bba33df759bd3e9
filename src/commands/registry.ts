import type { MenuEntry, MenuOption } from '../core/chat/chat.ts';
import { type Command, type CommandOption, shownCommandName } from '../core/commands/command.ts';
import { withGuestSelection } from './guest-lists.ts';
import { isGuestOption } from './option-kinds.ts';
import { makeShortForms } from './short-forms.ts';

/** Every command takes `cluster:`; with one cluster, or a channel bound to one, nobody needs it. */
export const CLUSTER_OPTION = 'cluster';

export interface CommandRegistry {
  readonly commands: ReadonlyMap<string, Command>;
  /** `start`, `reboot` and the other verbs that need no `ct` or `vm` before them. */
  readonly shortForms: ReadonlyMap<string, Command>;
  /** The commands, and after them the short forms. */
  readonly menu: readonly MenuEntry[];
}

export interface SharedOptions {
  readonly cluster: CommandOption;
  /** It reads `vmid` where that selects several guests. */
  readonly guests: CommandOption;
  /** Every command that changes something gets it: a policy may ask for a reason, and approvers want to know it. */
  readonly reason: CommandOption;
  readonly at?: CommandOption;
}

/** Throws when two commands share a name, which is a programming error. */
export function makeRegistry(
  commands: readonly Command[],
  clusters: readonly string[],
  shared: SharedOptions,
): CommandRegistry {
  const byName = new CommandTable();
  for (const command of commands) {
    for (const name of new Set([command.name, shownCommandName(command)]))
      if (byName.has(name)) throw new Error(`two commands are called ${name}`);
    const options: Record<string, CommandOption> = { ...command.options };
    if ('plan' in command && !('reason' in options)) options['reason'] = shared.reason;
    if ('plan' in command && (command.atSetTime ?? command.severalGuests) && shared.at) options['at'] ??= shared.at;
    const { vmid } = options;
    if ('plan' in command && vmid && isGuestOption(vmid) && !vmid.isList)
      options['vmid'] = withGuestSelection(command, vmid, shared.guests);
    const needsClusterOption = (clusters.length > 1 || 'spansClusters' in command) && command.needsCluster !== false;
    if (needsClusterOption && !(CLUSTER_OPTION in options)) options[CLUSTER_OPTION] = shared.cluster;
    byName.add({ ...command, options } as Command);
  }
  const shortForms = makeShortForms(byName);
  return { commands: byName, shortForms, menu: [...byName.values(), ...shortForms.values()].map(menuEntry) };
}

export const commandNamed = ({ commands, shortForms }: CommandRegistry, name: string): Command | undefined =>
  commands.get(name) ?? shortForms.get(name);

/** Lists each command once, under the name that is shown, and finds it under its other name too. */
class CommandTable extends Map<string, Command> {
  readonly #shownNames = new Map<string, string>();

  add(command: Command): void {
    this.#shownNames.set(command.name, shownCommandName(command));
    this.set(shownCommandName(command), command);
  }

  override get(name: string): Command | undefined {
    return super.get(this.#shownNames.get(name) ?? name);
  }

  override has(name: string): boolean {
    return super.has(this.#shownNames.get(name) ?? name);
  }
}

export function menuEntry(command: Command): MenuEntry {
  const options = Object.entries(command.options).map(([name, option]) => menuOption(name, option));
  return {
    name: shownCommandName(command),
    otherName: command.shownAs === undefined || command.shortFor ? undefined : command.name,
    shortFor: command.shortFor,
    summary: command.summary,
    examples: command.examples,
    private: command.private === true,
    risk: command.risk,
    options: [...options.filter(({ required }) => required), ...options.filter(({ required }) => !required)],
  };
}

function menuOption(name: string, option: CommandOption): MenuOption {
  return {
    name,
    summary: option.summary,
    required: isOptionRequired(option),
    choices: option.choices,
    range: option.range,
    completes: option.completes !== undefined,
    mayLackField: option.mayLackField,
    formerly: option.formerly,
    takesPerson: option.completes === 'person' || undefined,
  };
}

export function isOptionRequired(option: CommandOption): boolean {
  return !option.schema.safeParse(undefined).success;
}
