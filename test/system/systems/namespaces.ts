import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { onTestFinished } from 'vitest';
import { networkNode } from '../../src/monitoring/systems/network/network-driver.ts';

const env = { PATH: '/usr/sbin:/usr/bin:/sbin:/bin' };

export const SOON = { timeout: 40_000, interval: 300 };

export function lacks(...programs: string[]): boolean {
  const needs = [
    'mount -t tmpfs none /run',
    'ip link add type veth',
    'ip link add type bridge',
    'ip tuntap add mode tun',
    'test -w /proc/sys/net/ipv4/icmp_echo_ignore_all',
    ...programs.map((one) => `command -v ${one}`),
  ];
  const can = spawnSync('unshare', ['-nm', 'sh', '-ec', needs.join('\n')], { env }).status === 0;
  if (!can) console.log(`skipped: this needs root, network namespaces and ${programs.join(', ')}`);
  return !can;
}

export async function kill(child: ChildProcess): Promise<void> {
  if (child.kill('SIGKILL')) await once(child, 'exit');
}

/** A node with a network and a /run of its own, in which its real programs run. All of it ends with the test. */
export async function isolatedNode() {
  const node = networkNode();
  const holder = spawn('unshare', ['-nm', 'sh', '-ec', 'mount -t tmpfs none /run; ip link set lo up; echo; exec cat'], {
    env,
  });
  onTestFinished(() => kill(holder));
  await once(holder.stdout, 'data');
  mkdirSync(node.machine, { recursive: true });
  const enter = ['-t', String(holder.pid), '-n', '-m'];
  const inside = (script: string) => [...enter, 'sh', '-ec', `cd '${node.machine}'; ${script}`];
  for (const name of ['ip', 'ping', 'wg', 'ovs-vsctl', 'ovs-appctl'])
    node.tool(name, `exec nsenter ${enter.join(' ')} ${name} "$@"`);
  return {
    ...node,
    pid: holder.pid,
    does: (script: string) =>
      execFileSync('nsenter', inside(script), { env, encoding: 'utf8', stdio: 'pipe', timeout: 40_000 }).trim(),
    starts(line: string) {
      const child = spawn('nsenter', inside(`exec ${line}`), { env, stdio: 'ignore' });
      onTestFinished(() => kill(child));
      return child;
    },
  };
}

/** 192.0.2.1 and 192.0.2.2, on the ports p1 and p2 of a switch. */
export async function twoNodes() {
  const [a, b, between] = [await isolatedNode(), await isolatedNode(), await isolatedNode()];
  between.does('ip link add br0 up type bridge');
  for (const [node, n] of [
    [a, 1],
    [b, 2],
  ] as const) {
    between.does(
      `ip link add p${n} type veth peer name eth0 netns ${node.pid}; ip link set p${n} mtu 9000 master br0 up`,
    );
    node.does(`ip address add 192.0.2.${n}/24 dev eth0; ip link set eth0 mtu 9000 up`);
  }
  return { a, b, between };
}
