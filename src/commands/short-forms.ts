import type { Command } from '../core/commands/command.ts';
import { SEVERAL_GUESTS_HINT, takesSeveralGuests } from './guest-lists.ts';

/**
 * `start wiki` is short for `ct start wiki` or `vm start wiki`. The parser reads such a line with the options of the
 * container's command, which has all that the VM's has, and those of the node's. src/chat/targets/long-form.ts then finds out which one is meant.
 */

const SUMMARIES: Readonly<Record<string, string>> = {
  show: 'One container, VM or node: its state, size and more',
  start: 'Start a container or VM and wait until it runs',
  shutdown: 'Shut down a container, VM or node cleanly',
  stop: 'Stop a container or VM by force: unsaved data is lost',
  reboot: 'Reboot a container, VM or node, and wait until it runs again',
  migrate: 'Move a container or VM to another node',
  resize: 'Change cores, memory or the size of a disk of a container or VM',
  restore: 'Restore a container or VM from a backup',
  recover: 'Start the guests of a node that is off, or some of them, on another node',
  unlock: 'Remove a lock of a container or VM that no running task explains',
  rename: 'Give a container or VM another name',
  protect: 'Protect a container or VM against being destroyed or replaced',
  unprotect: 'Lift the protection of a container or VM',
  destroy: 'Destroy a stopped container or VM with its disks; this cannot be undone',
};

const NOUNS = ['ct', 'vm', 'node'];

export function makeShortForms(commands: ReadonlyMap<string, Command>): ReadonlyMap<string, Command> {
  const shortForms = new Map<string, Command>();
  for (const [verb, summary] of Object.entries(SUMMARIES)) {
    const forContainers = commands.get(`ct ${verb}`);
    const guestOption = forContainers?.options['vmid'];
    if (!forContainers || !guestOption) continue;
    const shortFor = NOUNS.map((noun) => `${noun} ${verb}`).filter((name) => commands.has(name));
    const nodeOptions = Object.entries(commands.get(`node ${verb}`)?.options ?? {}).filter(([name]) => name !== 'node');
    const onlyForNodes = nodeOptions
      .filter(([name]) => !(name in forContainers.options))
      .map(([name, option]) => [name, { ...option, summary: `For a node: ${option.summary}` }]);
    let targets = 'Number or name of the guest';
    if ('findByAddress' in forContainers) targets = 'Number, name or address of the guest';
    if (shortFor.includes(`node ${verb}`) || verb === 'recover') targets += ', or name of the node';
    if (takesSeveralGuests(forContainers)) targets += SEVERAL_GUESTS_HINT;
    shortForms.set(verb, {
      ...forContainers,
      shownAs: verb,
      shortFor,
      summary,
      examples: forContainers.examples.map((example) => example.replace(/^ct /, '')),
      options: {
        ...forContainers.options,
        vmid: { ...guestOption, summary: targets, completes: 'guest' },
        ...Object.fromEntries(onlyForNodes),
      },
    } as Command);
  }
  return shortForms;
}
