import type { ParsedCommand } from '../../commands/parse.ts';
import { CLUSTER_OPTION } from '../../commands/registry.ts';
import { shownCommandName } from '../../core/commands/command.ts';

/** `show pbs` means the Backup Server, unless a guest or node has that name. The caller has looked for those. */
export function lineForBackupServer({ command, options }: ParsedCommand) {
  if (shownCommandName(command) !== 'show' || options['vmid']?.toLowerCase() !== 'pbs') return undefined;
  const cluster = options[CLUSTER_OPTION];
  const kept: ParsedCommand['options'] = cluster === undefined ? {} : { [CLUSTER_OPTION]: cluster };
  return ['backup server', kept] as const;
}
