import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { SITE_WORLDS } from '../../../adapters/simulator/index.ts';
import { slackManifest } from '../../../adapters/slack/manifest.ts';
import { commandRegistryFor } from '../../../src/cli/setup/registry.ts';
import { readConfig } from '../../../src/config/read.ts';
import { MINUTE, toMs } from '../../../src/core/basics/time-units.ts';
import { BUNDLED_MAIN } from '../../support/bundled-main.ts';
import { OPS } from '../../support/fakes/bot-world.ts';
import { withRounds } from '../../support/fakes/replication-rounds.ts';
import { openTerminal } from '../../support/fakes/terminal.ts';
import { openTestWorld } from '../../support/fakes/test-world.ts';
import { beginAt } from '../../support/setup/time.ts';
import { openTempFolder } from '../../support/temp-folder.ts';

/** The bot runs on the cluster settings that the real `init` writes. What root does in Proxmox is staged. */
async function openSingleHost() {
  const usual = SITE_WORLDS['two-nodes']('8.4');
  const nodes = ['pve1', 'pve2', 'pve3'].map((name) => ({ name }));
  const guests = [{ vmid: 100, name: 'wiki', node: 'pve1', storage: 'local-zfs', onboot: true }];
  const spec = { ...usual, cluster: undefined, nodes, guests, replication: [] };
  const simulated = { world: spec, ownAddresses: true, speed: 0 };
  const world = await openTestWorld({ pve: '8.4', ssh: true, automations: [], simulator: simulated });
  const { simulator, slack } = world;
  const proxmox = simulator.world;
  const machines = new Map(proxmox.nodes);
  // The simulator's listeners outlive the membership of their nodes.
  proxmox.node = (name) => machines.get(name)!;
  simulator.backups.addRunOfEachJob(Math.floor(Date.now() / 1000) - 3600);
  simulator.allowVms('200-299');
  function delnode(name: string) {
    proxmox.nodes.delete(name);
    proxmox.recount();
  }
  for (const spare of ['pve2', 'pve3']) {
    await simulator.unplug(spare);
    delnode(spare);
  }
  // On a single host, init leaves out the right to replicate.
  const storageRole = proxmox.state.roles.get('BasculeStorage')!;
  storageRole.privs = storageRole.privs.filter((name) => name !== 'Datastore.Allocate');

  slack.install(slackManifest(commandRegistryFor({ clusters: {} }).menu, '/pve', { socket: true }) as never);
  slack.world.listed.set(OPS, { name: 'ops' });
  const { folder, at, put, read } = openTempFolder();
  const { apiUrl, botToken, appToken } = slack;
  put('bascule.yaml', `slack: ${JSON.stringify({ apiUrl, botToken, appToken })}\n`);
  put('bascule_ed25519', simulator.sshKey);
  function hostKeyLine(node: string) {
    const { host, port, hostKey } = simulator.ssh(node);
    return `${node} ${host}:${port} ${hostKey}`;
  }

  async function passes(minutes: number, step = 5) {
    for (let left = minutes; left > 0; left -= step) {
      // This also moves the clock of the next `init`.
      beginAt(Date.now() + toMs(step * MINUTE));
      world.clock.passes(0);
      simulator.haRound();
      simulator.replicationRound();
      const isCopying = () =>
        [...machines.values()].some((node) => [...node.replication.values()].some((job) => job.runningSince));
      await expect.poll(isCopying).toBe(false);
      await world.polls();
      await world.bot.incidents.tick();
    }
  }

  async function restart() {
    await world.restart(() => void Object.assign(world.config.clusters, readConfig(at('bascule.yaml')).clusters));
    await passes(1, 1);
  }

  function init() {
    const admin = openTerminal(['init', '--no-start'], folder);
    return {
      ...admin,
      async pastesRights() {
        await admin.answers('Run it as root on', 'no');
        const lines = admin
          .said()
          .matchAll(/role add (\S+) --privs '(\S+)' && pveum acl modify (\S+) .*'(\S+)' --tokens '(\S+)'/g);
        for (const [, role, privileges, path, ...grantees] of lines) {
          proxmox.state.roles.set(role!, { privs: privileges!.split(','), special: false });
          for (const id of grantees) simulator.grant(id, path!, role!);
        }
        await admin.answers('Type done', 'done');
      },
      async setsUp(node: string) {
        await admin.answers(`Run it as root on ${node}?`, 'no');
        expect(read('bascule-node.sh')).toContain('bascule-node.json 200-299 <<');
        await admin.answers('Paste the lines with SHA256', hostKeyLine(node));
      },
      async restartsBot() {
        await admin.answers('What do you want to change?', '');
        await admin.sees('All is well');
        await restart();
      },
    };
  }

  const token = put('token', simulator.token('bascule@pve!operate'));
  const line = `init --no-start --cluster off --changes --pve-address ${simulator.url('pve1')} --fingerprint ${simulator.fingerprint} --pve-token-file ${token} --slack-channel ops --slack-person alice --approver oscar --ssh --ssh-vms 200-299 --ssh-host-keys ${put('keys', hostKeyLine('pve1'))}`;
  await promisify(execFile)(process.execPath, [BUNDLED_MAIN, ...line.split(' ')], { cwd: folder });
  await restart();
  async function joins(name: string) {
    proxmox.nodes.set(name, machines.get(name)!);
    await simulator.plug(name);
  }
  return { world, proxmox, machines, init, passes, joins, delnode };
}

test('a host grows into a cluster, is upgraded, dies and is replaced, and its admin does only what the cards say', async () => {
  const { world, proxmox, machines, init, passes, joins, delnode } = await openSingleHost();
  const { alice, oscar, simulator } = world;
  const openAlerts = async () => (await world.store.incidents({ states: ['open'] })).map(({ key }) => key);
  async function isToldToRunInit(...gaps: string[]) {
    expect(await openAlerts()).not.toContain('setup');
    await passes(15);
    await alice.reads('NOT READY for a node failure', ...gaps, 'bascule init');
    return init();
  }
  async function replicatesTo(node: string) {
    await alice.says(`replication add 100 ${node}`);
    await alice.runsIt();
    await withRounds(simulator, world.becomes('done', 'replication add'));
  }
  await passes(15);

  Object.assign(proxmox, { cluster: 'home' });
  await joins('pve2');
  const grown = await isToldToRunInit('no address for pve2', 'no node account on pve2');
  await grown.pastesRights();
  await grown.setsUp('pve2');
  await grown.restartsBot();
  await replicatesTo('pve2');

  proxmox.qdevice = { host: '127.0.0.53:5403', connected: true };
  await passes(60, 30);

  for (const upgraded of [proxmox, ...machines.values()]) Object.assign(upgraded, { pve: '9.2' });
  await passes(60, 60);
  const onNine = await isToldToRunInit('lacks VM.Replicate');
  await onNine.pastesRights();
  await onNine.restartsBot();

  await simulator.unplug('pve1');
  await passes(6, 2);
  await alice.types('Start 100 elsewhere…', 'its power supply is burnt', 'seen');
  await oscar.clicks('Approve');
  await world.becomes('done', 'ct recover');
  expect(world.guest(100)).toMatchObject({ node: 'pve2', running: true });

  delnode('pve1');
  await passes(10);
  await alice.reads('Left to do', 'remove these jobs and replicate to another node');
  expect.soft(alice.sees().join('\n')).not.toMatch(/may be started or reconnected|reconnect pve1 yet/);
  await alice.reads('100', 'pve1 was removed from the cluster. Do not connect it');
  await alice.says('replication remove 100');
  await oscar.clicks('Approve');
  await world.becomes('done', 'replication remove');
  await joins('pve3');
  const replaced = await isToldToRunInit('no address for pve3', 'no node account on pve3');
  await replaced.setsUp('pve3');
  await replaced.answers('No longer in cluster off: pve1', 'y');
  await replaced.restartsBot();
  await replicatesTo('pve3');
  await passes(15);
  expect(world.config.clusters['off']!.urls).toEqual(['pve2', 'pve3'].map((node) => simulator.url(node)));
  expect(await openAlerts()).toEqual([]);
});
