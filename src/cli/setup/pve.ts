import { privilegesForCommands } from '../../../adapters/proxmox/command-privileges.ts';
import { pveSetupText } from '../../../adapters/proxmox/setup-text.ts';
import { commands } from '../../../handlers/index.ts';
import { readConfig } from '../../config/read.ts';
import { type Command, shownCommandName } from '../../core/commands/command.ts';
import { fail } from '../../core/failure.ts';
import { withPrivilegesOfSite } from '../../core/operations/privileges.ts';
import { webhooksUrl } from '../../monitoring/webhooks.ts';
import { type OptionValues, readPveOption } from '../option-values.ts';
import { print } from '../print.ts';
import { namedOrOnlyCluster } from './cluster.ts';

/**
 * `bascule setup pve` prints the bot's rights, and what sends the cluster's notifications to it. It touches no node.
 * The `pveum` lines are in adapters/proxmox/setup-text.ts.
 */
export function setupPve(options: OptionValues): void {
  const config = readConfig(options.config, process.env, 'none');
  const { name, entry } = namedOrOnlyCluster(config, options.cluster);
  const { host = '127.0.0.1', port = 8765, publicUrl } = config.hooks ?? {};
  const url = webhooksUrl({ host, port, publicUrl });
  const reachable = publicUrl !== undefined || !/^(127\.|0\.0\.0\.0$|::1?$|localhost$)/.test(host);
  const major = Number(readPveOption(options.pve).split('.')[0]);
  const hasSecret = entry.watch.hookSecret !== undefined;
  const wanted = config.readonly && !options.for ? [] : commandsNeedingPrivileges(options.for);
  const changes = wanted.map((command) => withPrivilegesOfSite(command, entry.house.vm));
  const replicates = entry.house.ct.replicateTo.length > 0;
  const backupRights = options['backup-rights'] === true;
  print(pveSetupText({ cluster: name, url, hasSecret, reachable, changes, major, replicates, backupRights }));
}

/** Lists the commands that need privileges of their own: all, or those named in full or by their noun. */
function commandsNeedingPrivileges(named: readonly string[] | undefined): readonly Command[] {
  const isNamed = (command: Command, word: string) =>
    [command.name, shownCommandName(command)].some((name) => name === word || name.startsWith(`${word} `));
  const unknown = named?.find((word) => !commands.some((command) => isNamed(command, word)));
  if (unknown !== undefined)
    return fail('bad-input', {
      what: 'Nothing was printed',
      why: `there is no chat command ${unknown}`,
      next: 'type help in the chat to see all; --for snapshot means every command that begins with snapshot',
    });
  return commands.filter(
    (command) =>
      privilegesForCommands([command], 9).length > 0 &&
      (named === undefined || named.some((word) => isNamed(command, word))),
  );
}
