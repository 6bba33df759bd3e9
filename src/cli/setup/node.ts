import { existsSync, readFileSync } from 'node:fs';
import { nodeVerbs } from '../../../adapters/ssh/agent/program.ts';
import { nodeSetup } from '../../../adapters/ssh/setup.ts';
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
import type { OptionValues } from '../option-values.ts';
import { print } from '../print.ts';
import { namedOrOnlyCluster } from './cluster.ts';

/** These options change the config of a node that is set up already. */
const EDITS = [
  { flag: 'restrict', does: 'only adds limits' },
  { flag: 'allow', does: 'sets only scripts and units' },
  { flag: 'vms', does: 'only adds VMs' },
  { flag: 'privileged', does: 'only adds containers' },
] as const;

/** `bascule setup node` prints, or with --ansible writes, what sets up SSH access to a node. It touches no node. */
export function setupNode(options: OptionValues): void {
  if (options.verbs !== undefined) {
    printVerbsScript(options.verbs, options);
    return;
  }
  const edit = EDITS.find(({ flag }) => options[flag] !== undefined && options[flag] !== false);
  const isWholeSetup = options.script || options.ansible !== undefined;
  if (options.restrict && isWholeSetup)
    fail('bad-input', {
      what: 'Nothing was printed',
      why: '--restrict is for a node that is set up already. A new set-up has its limits anyway',
      next: 'use it without --script and --ansible',
    });
  if (edit && !isWholeSetup) {
    printEditScript(`--${edit.flag} alone ${edit.does}`, options);
    return;
  }
  // Without a file of its own the public key is the other half of the configured one.
  const requiredSecrets = options['public-key'] === undefined ? 'all' : 'none';
  const config = readConfig(options.config, process.env, requiredSecrets);
  const { name, entry } = namedOrOnlyCluster(config, options.cluster);
  const { shell, house } = entry;
  const setup = nodeSetup({
    publicKey: readPublicKey(name, shell?.key, options['public-key']),
    account: shell?.user,
    jump: house.ssh.jump?.account,
    vmids: options.vmids?.split(',') ?? ['100-999999999'],
    vms: options.vms?.split(','),
    privileged: options.privileged?.split(','),
    scripts: wantedScriptHashes(config, name),
    verbs: nodeVerbs(),
    sudo: house.ssh.sudo,
    binds: options.binds?.split(','),
    allowances: options.allow ? wantedAllowances(config, name) : undefined,
    from: options.from?.split(','),
  });
  if (options.script) return void process.stdout.write(setup.script);
  if (options.ansible === undefined) print(describeNodeSetup(setup));
  else for (const path of writeAnsibleRole(setup, options.ansible)) print(`wrote ${path}`);
}

function printVerbsScript(verbs: string, options: OptionValues): void {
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
  process.stdout.write(nodeVerbsScript(verbs.split(',')));
}

function printEditScript(alone: string, options: OptionValues): void {
  const other = (['vmids', 'binds', 'from', 'public-key'] as const).find((flag) => options[flag] !== undefined);
  if (other)
    fail('bad-input', {
      what: 'Nothing was printed',
      why: `${alone}, and has no use for --${other}`,
      next: 'add --script for the whole set-up, or leave it out',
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
  process.stdout.write(scripts.join(''));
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
