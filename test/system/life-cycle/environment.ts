import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { homeLabWorld } from '../../../adapters/simulator/cluster/site-worlds.ts';
import { startSimulator } from '../../../adapters/simulator/index.ts';
import { slackManifest } from '../../../adapters/slack/manifest.ts';
import { commandRegistryFor } from '../../../src/cli/setup/registry.ts';
import { standInForSystemd } from '../../src/cli/systemd/systemd-stand-ins.ts';
import { startSlack } from '../../support/platforms/slack.ts';
import { servePveum } from './pveum.ts';

/** Two nodes and the bot's machine. They have a network of their own, so they can use the usual ports. */

export const PASSWORD = `sésame 'ouvre' $toi`;
export const HOME = '/run/home/alice';
export const PROGRAM = '/usr/local/lib/node_modules/bascule';
const MACHINE = join(import.meta.dirname, 'machine.sh');

const shellIn =
  (pid: number) =>
  (script: string, input = '') =>
    execFileSync('nsenter', [`--target=${pid}`, '--mount', '--uts', 'sh', '-ec', script], { input, encoding: 'utf8' });
export const here = shellIn(process.pid);

async function startNode(folder: string, name: string, host: string, pveum: string) {
  const boot = `sh ${MACHINE} ${folder}/${name} ${name}
    ssh-keygen -qt ed25519 -N '' -f /etc/ssh/ssh_host_ed25519_key
    printf 'Include /etc/ssh/sshd_config.d/*.conf\nListenAddress ${host}\nPermitRootLogin no\nPasswordAuthentication no\nKexAlgorithms curve25519-sha256\n' > /etc/ssh/sshd_config
    mkdir -p /etc/pve/nodes/${name}/lxc
    /usr/sbin/sshd -E /var/log/sshd.log
    echo up
    sleep infinity & wait`;
  const machine = spawn('unshare', ['--mount-proc', '--uts', '--pid', '--fork', 'sh', '-ec', boot], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  await once(machine.stdout, 'readable');
  const asRoot = shellIn(machine.pid!);
  const programs = {
    pveum,
    pvesh: pveum,
    pveversion: '#!/bin/sh\necho pve-manager/9.2.11/14a22df3\n',
    systemctl:
      '#!/bin/sh\npid=$(cat /run/sshd.pid); rm /run/sshd.pid; kill -HUP "$pid"\nuntil [ -s /run/sshd.pid ]; do sleep 0.05; done\n',
  };
  for (const [file, text] of Object.entries(programs))
    asRoot(`cd /usr/local/sbin; cat > ${file}; chmod 755 ${file}`, text);
  const hostKey = asRoot('ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub').split(' ')[1]!;
  return {
    name,
    address: { host, port: 22, hostKeys: [hostKey] as [string] },
    asRoot,
    unplug: () => here(`ip route add unreachable ${host} table local`),
    plugIn: () => here(`ip route del unreachable ${host} table local`),
  };
}

/** Lays the program out as npm does. test/system/upgrade.test.ts has the real npm and the real releases. */
function installProgram(): void {
  here(`rm -rf ${PROGRAM}; mkdir -p ${PROGRAM}/node_modules; cd '${join(import.meta.dirname, '../../..')}'
    cp -r package.json package-lock.json bin src adapters handlers policies ${PROGRAM}
    mkdir /run/cache /run/cache-work
    mount -t overlay -o lowerdir=node_modules,upperdir=/run/cache,workdir=/run/cache-work none ${PROGRAM}/node_modules
    cd ${PROGRAM}; node bin/build.js; rm -r src adapters handlers policies; chmod -R a+rX package.json bin dist
    ln -s ${PROGRAM}/bin/bascule.cjs /usr/local/bin/bascule
    ln -sf ${PROGRAM}/node_modules/node-linux-${process.arch}/bin/node /usr/local/sbin/node`);
}

/** Everything ends with this process, which must be the first of its namespaces. */
export async function buildEnvironment(folder: string) {
  if (process.pid !== 1) throw new Error('the stage changes /etc, so it must be started by unshare');
  here(`ip link set lo up; mount -t tmpfs -o mode=755 none ${folder}`);
  const lab = homeLabWorld();
  const withoutBascule = { users: [], roles: [], tokens: [], acl: [] };
  const world = {
    ...lab,
    ...withoutBascule,
    cluster: 'lab',
    nodes: [...lab.nodes, { ...lab.nodes[0]!, name: 'pve2' }],
  };
  const simulator = await startSimulator({ world, ownAddresses: true, port: 8006 });
  // A node reads its own certificate at localhost.
  createServer((socket) => {
    const api = connect(8006, '127.0.0.11').on('error', () => socket.destroy());
    socket.on('error', () => api.destroy());
    socket.pipe(api).pipe(socket);
  }).listen(8006, '127.0.0.1');
  const slack = await startSlack();
  slack.world.listed.set('C000OPS', { name: 'ops' });
  slack.user('U000ALICE', { name: 'alice' });
  slack.install(slackManifest(commandRegistryFor({ clusters: {} }).menu, '/pve', { socket: true }) as never);
  const pveum = await servePveum(simulator);
  const nodes = await Promise.all([
    startNode(folder, 'pve', '127.0.0.11', pveum),
    startNode(folder, 'pve2', '127.0.0.12', pveum),
  ]);

  here(`sh ${MACHINE} ${folder}/bot bot; ssh-keygen -qt ed25519 -N '' -f ${HOME}/.ssh/id_ed25519`);
  for (const asRoot of [here, ...nodes.map((node) => node.asRoot)]) asRoot('chpasswd -c SHA256', `alice:${PASSWORD}\n`);
  for (const { asRoot, address } of nodes) {
    asRoot(`cat > ${HOME}/.ssh/authorized_keys`, readFileSync(`${HOME}/.ssh/id_ed25519.pub`, 'utf8'));
    appendFileSync(`${HOME}/.ssh/known_hosts`, `${address.host} ${asRoot('cat /etc/ssh/ssh_host_ed25519_key.pub')}`);
  }
  standInForSystemd('/run/service');
  here(`chown -R alice ${HOME}; cd /run/service; rm -r etc; ln -s /etc .
    sed -Ei 's/(--re[ug]id) [0-9]+/\\1 bascule-bot/g; s/setpriv/setsid setpriv/' bin/systemctl
    cp bin/systemctl bin/journalctl /usr/local/sbin`);
  installProgram();
  // No question of init leads to the stand-ins.
  const elsewhere = `slack:\n  apiUrl: ${slack.apiUrl}\ngithub:\n  apiUrl: ${simulator.urls[0]}/api/v3\n`;
  writeFileSync(`${HOME}/bascule.yaml`, elsewhere);
  return { simulator, slack, nodes };
}
