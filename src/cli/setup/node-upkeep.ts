import { nodeRemovalScript, nodeUpdateScript } from '../../../adapters/ssh/setup-upkeep.ts';
import { readConfig } from '../../config/read.ts';
import { fail } from '../../core/failure.ts';
import { howToCall, howToPrintScript } from '../how-to-call.ts';
import type { OptionValues } from '../option-values.ts';
import { print } from '../print.ts';
import { namedOrOnlyCluster } from './cluster.ts';
import { type AdminLogin, jumpDestination, runScriptOnNode } from './root-login.ts';

/** `bascule node update` and `bascule node remove` run a script on nodes, by the admin's own root login. */

const NOTHING_CHANGED = 'Nothing was changed';

type LoginsByNode = ReadonlyMap<string, AdminLogin>;

export async function updateNodePrograms(names: readonly string[], options: OptionValues): Promise<number> {
  if (options.script) return printScript(nodeUpdateScript());
  const { logins } = readLogins(options);
  const chosen = names.length > 0 ? pickNodes(names, logins) : logins;
  const failed = await runOnEach(chosen, nodeUpdateScript());
  if (failed.length > 0) return reportFailures(failed, 'update');
  print(`\nThe bot uses the new program without a restart. To check the nodes: ${howToCall('doctor')}`);
  return 0;
}

export async function removeFromNodes(names: readonly string[], options: OptionValues): Promise<number> {
  if (options.script) return printScript(nodeRemovalScript());
  const { cluster, logins } = readLogins(options);
  if (names.length === 0)
    fail('bad-input', {
      what: NOTHING_CHANGED,
      why: 'no node is named',
      next: `name those that the bot shall leave: ${[...logins.keys()].join(', ')}`,
    });
  const chosen = pickNodes(names, logins);
  const failed = await runOnEach(chosen, nodeRemovalScript());
  const removed = [...chosen.keys()].filter((node) => !failed.includes(node));
  if (removed.length > 0) print(describeWhatIsLeft(cluster, removed, removed.length === logins.size));
  return failed.length > 0 ? reportFailures(failed, 'remove') : 0;
}

function printScript(script: string): number {
  process.stdout.write(script);
  return 0;
}

/** The secrets of the config are not read, so the bot's key cannot be used by mistake. */
function readLogins(options: OptionValues): { readonly cluster: string; readonly logins: LoginsByNode } {
  const config = readConfig(options.config, process.env, 'none');
  const { name: cluster, entry } = namedOrOnlyCluster(config, options.cluster, NOTHING_CHANGED);
  if (!entry.shell)
    return fail('bad-input', {
      what: NOTHING_CHANGED,
      why: `the config gives the bot no SSH access to the nodes of ${cluster}`,
      next: `${howToCall('init --ssh')} sets it up. For a node that the config does not name, add --script`,
    });
  const { nodes, copyHosts, jump } = entry.shell;
  const user = options.login ?? 'root';
  const via = options.via ?? (jump && jumpDestination(jump));
  const hosts = Object.entries({ ...nodes, ...copyHosts });
  return { cluster, logins: new Map(hosts.map(([node, { host, port }]) => [node, { user, host, port, via }])) };
}

/** All names are checked before the first node is changed. */
function pickNodes(names: readonly string[], logins: LoginsByNode): LoginsByNode {
  const typed = names.flatMap((name) => name.split(',')).filter((name) => name !== '');
  const picked = typed.map(
    (name) =>
      [...logins].find(([node]) => node.toLowerCase() === name.toLowerCase()) ??
      fail('bad-input', {
        what: NOTHING_CHANGED,
        why: `the config names no node ${name} under shell:`,
        next: `name one of ${[...logins.keys()].join(', ')}`,
      }),
  );
  return new Map(picked);
}

/** Nodes take turns, since ssh may ask for a password. Resolves with those where the script failed. */
async function runOnEach(logins: LoginsByNode, script: string): Promise<readonly string[]> {
  const failed: string[] = [];
  for (const [node, login] of logins) {
    const output = await runScriptOnNode(node, login, script, { say: print });
    if (output === undefined) failed.push(node);
  }
  return failed;
}

function reportFailures(failed: readonly string[], verb: 'update' | 'remove'): number {
  print(`\nFAILED on ${failed.join(', ')}. Fix what stands above, then type the same again.`);
  if (process.env['SUDO_USER'] !== undefined)
    print(
      `Under sudo, ssh has the keys of root, not yours. With yours: ${howToPrintScript(`node ${verb} --script`)} | ssh root@NODE sh`,
    );
  else print(`Or run this as root there: what ${howToPrintScript(`node ${verb} --script`)} prints.`);
  return 1;
}

function describeWhatIsLeft(cluster: string, removed: readonly string[], isLastNode: boolean): string {
  const setting = isLastNode ? `clusters.${cluster}.shell` : `${removed.join(', ')} under clusters.${cluster}.shell`;
  return `
The bot can no longer log in to ${removed.join(', ')}.
Next: delete ${setting} in the config, and restart the bot. Until then it reports that it cannot log in.
People keep their SSH access to containers until it ends, but no longer via a jump host that was removed.
The bot's tokens for the API stay. To end those too, on one node: pveum user delete bascule@pve`;
}
