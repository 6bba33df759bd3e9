import { type ParsedCommand, parseStructuredCommand } from './parse.ts';
import { CLUSTER_OPTION, type CommandRegistry } from './registry.ts';

/**
 * Turns `file restore 103 /etc/hosts`, which names no version, into `file versions 103 /etc/hosts`. From there on it is
 * that command in every respect, also for the policies.
 */
export function withChoicesListed(parsed: ParsedCommand, registry: CommandRegistry, root: string): ParsedCommand {
  const { command, options } = parsed;
  if (!('plan' in command) || !command.listsChoices) return parsed;
  const { listsChoices, positional = [] } = command;
  const missing = positional.filter((name) => options[name] === undefined);
  if (missing.length !== 1 || missing[0] !== listsChoices.option) return parsed;
  const passedOn = Object.entries(options).filter(([name]) => name === CLUSTER_OPTION || positional.includes(name));
  return parseStructuredCommand(listsChoices.command, Object.fromEntries(passedOn), registry, root);
}
