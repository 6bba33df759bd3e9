import { existsSync, readFileSync } from 'node:fs';
import { nodeProgram, nodeVerbs } from '../../../adapters/ssh/agent/program.ts';
import { ALL_VMIDS, type NodeSetup, nodeSetup } from '../../../adapters/ssh/setup.ts';
import { describeSetup, withoutProgram } from '../../../adapters/ssh/setup-summary.ts';
import { describeNodeSetup, publicKeyOf, writeAnsibleRole } from '../../../adapters/ssh/setup-text.ts';
import {
  nodeAllowancesScript,
  nodePrivilegedScript,
  nodeRestrictScript,
  nodeVerbsScript,
  nodeVmsScript,
} from '../../../adapters/ssh/setup-upkeep.ts';
import { readConfig } from '../../config/read.ts';
import { wantedAllowances, wantedScriptHashes } from '../../config/wanted-allowances.ts';
import { fail } from '../../core/failure.ts';
import { MONITORING_VERBS } from '../../core/verbs/index.ts';
import type { OptionValues } from '../option-values.ts';
import { print } from '../print.ts';
import { namedOrOnlyCluster } from './cluster.ts';
import { assertNodeIsNamed, chooseNodes, runOnNodes } from './node-logins.ts';
import { printScript } from './node-upkeep.ts';

/** These options change the config of a node that is set up already. */
const EDITS = [
  { flag: 'restrict', does: 'only adds limits' },
  { flag: 'allow', does: 'sets only scripts and units' },
  { flag: 'vms', does: 'only adds VMs' },
  { flag: 'privileged', does: 'only adds containers' },
] as const;

/** `bascule setup node` prints what sets up a node or changes what it allows. With `--node` it runs that there. */
export async function setupNode(options: OptionValues): Promise<number> {
  if (options.program) return printScript(nodeProgram());
  if (options.installer) return printScript(withoutProgram(chooseScript(options)));
  if (options.node !== undefined) return runNodeSetup(options.node, options);
  if ((options.login ?? options.via) !== undefined)
    fail('bad-input', {
      what: 'Nothing was done',
      why: 'a login is named, but no node',
      next: 'add --node NAME, or --node all',
    });
  const edit = chooseEditScript(options);
  if (edit !== undefined || options.script) process.stdout.write(edit ?? prepareWholeSetup(options).script);
  else if (options.ansible === undefined) print(describeNodeSetup(prepareWholeSetup(options)));
  else for (const path of writeAnsibleRole(prepareWholeSetup(options), options.ansible)) print(`wrote ${path}`);
  return 0;
}

async function runNodeSetup(names: string, given: OptionValues): Promise<number> {
  if (given.script || given.ansible !== undefined)
    fail('bad-input', {
      what: 'Nothing was done',
      why: '--node runs the script, while --script and --ansible leave that to you',
      next: 'use one of them',
    });
  const nodes = chooseNodes([names], given);
  assertNodeIsNamed(nodes);
  const { cluster, chosen } = nodes;
  const options = { ...given, cluster };
  if (chooseEditScript(options) === undefined) print(describeSetup(prepareWholeSetup(options)));
  const failed = await runOnNodes(cluster, chosen, chooseScript(options));
  if (failed.length > 0) return 1;
  print(`\nDone on ${[...chosen.keys()].join(', ')}.`);
  return 0;
}

const chooseScript = (options: OptionValues): string => chooseEditScript(options) ?? prepareWholeSetup(options).script;

/** Returns undefined where the options ask for the whole set-up. */
function chooseEditScript(options: OptionValues): string | undefined {
  if (options.verbs !== undefined) return writeVerbsScript(options.verbs, options);
  const edit = EDITS.find(({ flag }) => options[flag] !== undefined && options[flag] !== false);
  const isWholeSetup = options.script || options.ansible !== undefined;
  if (options.restrict && isWholeSetup)
    fail('bad-input', {
      what: 'Nothing was printed',
      why: '--restrict is for a node that is set up already. A new set-up has its limits anyway',
      next: 'use it without --script and --ansible',
    });
  return edit && !isWholeSetup ? writeEditScript(`--${edit.flag} alone ${edit.does}`, options) : undefined;
}

function prepareWholeSetup(options: OptionValues): NodeSetup {
  // Without a file of its own the public key is the other half of the configured one.
  const requiredSecrets = options['public-key'] === undefined ? 'all' : 'none';
  const config = readConfig(options.config, process.env, requiredSecrets);
  const { name, entry } = namedOrOnlyCluster(config, options.cluster);
  const { shell, house } = entry;
  return nodeSetup({
    publicKey: readPublicKey(name, shell?.key, options['public-key']),
    account: shell?.user,
    jump: house.ssh.jump?.account,
    vmids: options.vmids?.split(',') ?? ALL_VMIDS,
    vms: options.vms?.split(','),
    privileged: options.privileged?.split(','),
    scripts: wantedScriptHashes(config, name),
    verbs: config.readonly || entry.readonly ? MONITORING_VERBS : nodeVerbs(),
    sudo: house.ssh.sudo,
    binds: options.binds?.split(','),
    allowances: options.allow ? wantedAllowances(config, name) : undefined,
    from: options.from?.split(','),
  });
}

function writeVerbsScript(verbs: string, options: OptionValues): string {
  const flags = [
    'script',
    'ansible',
    ...EDITS.map(({ flag }) => flag),
    'vmids',
    'binds',
    'from',
    'public-key',
  ] as const;
  const other = flags.find((flag) => options[flag]);
  if (other)
    fail('bad-input', {
      what: 'Nothing was printed',
      why: `--verbs only adds verbs, and has no use for --${other}`,
      next: 'run one after the other',
    });
  return nodeVerbsScript(verbs.split(','));
}

function writeEditScript(alone: string, options: OptionValues): string {
  const other = (['vmids', 'binds', 'from', 'public-key'] as const).find((flag) => options[flag] !== undefined);
  if (other)
    fail('bad-input', {
      what: 'Nothing was printed',
      why: `${alone}, and has no use for --${other}`,
      next: options.node ? 'run one after the other' : 'add --script for the whole set-up, or leave it out',
    });
  const scripts: string[] = [];
  if (options.vms !== undefined) scripts.push(nodeVmsScript(options.vms.split(',')));
  if (options.privileged !== undefined) scripts.push(nodePrivilegedScript(options.privileged.split(',')));
  if (options.restrict || options.allow) {
    const config = readConfig(options.config, process.env, 'none');
    const { name } = namedOrOnlyCluster(config, options.cluster);
    if (options.restrict) scripts.unshift(nodeRestrictScript(wantedScriptHashes(config, name)));
    if (options.allow) scripts.push(nodeAllowancesScript(wantedAllowances(config, name)));
  }
  return scripts.join('');
}

function readPublicKey(cluster: string, key: string | undefined, file: string | undefined): string {
  if (file !== undefined) {
    if (!existsSync(file)) return refuseWithoutKey(`there is no file ${file}`);
    return readFileSync(file, 'utf8');
  }
  if (key === undefined) return refuseWithoutKey(`clusters.${cluster}.shell.key is not set in the config`);
  return publicKeyOf(key);
}

function refuseWithoutKey(why: string): never {
  return fail('bad-input', {
    what: 'Nothing was printed',
    why,
    next: 'make a key with ssh-keygen -t ed25519 -N "" -f bascule_ed25519, then add --public-key bascule_ed25519.pub',
  });
}
