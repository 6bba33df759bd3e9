import { aroundAll } from 'vitest';
import { quoteArgs } from '../../../adapters/ssh/quote.ts';
import { machine } from './machine.ts';
import type { ScriptOptions } from './root-shell.ts';

/** The pools of the storages in guest/prepare.sh. */
const POOLS: Readonly<Record<string, string>> = { 'local-zfs': 'rpool/data', tank: 'tank' };

/** The container's root, as the node sees it. */
export const CT_ROOT = 100_000;

/** A test file leaves no guest to the next one. */
const made = new Set<number>();
aroundAll(async (runFile) => {
  await runFile();
  for (const vmid of made) await machine.sh(removal(vmid));
});

export interface ContainerOptions {
  /** mp0, mp1… as in Proxmox's config: `tank:subvol-104-disk-0,mp=/srv/data`, or `/tank/shared,mp=/mnt/shared`. */
  readonly mounts?: readonly string[];
  /** With `none` the root disk is empty, and the container cannot start. */
  readonly system?: 'debian' | 'none';
  /** In 10.10.0.0/24, where the node is 10.10.0.1. */
  readonly address?: string;
}

export interface Container {
  readonly vmid: number;
  readonly mac: string;
  /** The data set of the root disk, and its folder on the node. */
  readonly dataset: string;
  readonly root: string;
  /** An idle container runs nothing but `sleep`, and is there at once. */
  start(init?: 'systemd' | 'idle'): Promise<void>;
  stop(): Promise<void>;
  /** Runs a script inside, as the container's root. */
  sh(script: string, options?: ScriptOptions): Promise<string>;
  /** Removes its config and every data set with its vmid. */
  remove(): Promise<void>;
}

/** A stopped, unprivileged container whose volumes are made as Proxmox makes them. It replaces one of that vmid. */
export async function container(vmid: number, options: ContainerOptions = {}): Promise<Container> {
  const { mounts = [], system = 'debian', address } = options;
  made.add(vmid);
  const mac = `BC:24:11:${vmid.toString(16).toUpperCase().padStart(6, '0').match(/../g)!.join(':')}`;
  const dataset = `rpool/data/subvol-${vmid}-disk-0`;
  const volumes = mounts.filter(isVolume).map(datasetOf);
  const config = [
    'arch: amd64',
    `hostname: ct${vmid}`,
    'memory: 512',
    ...mounts.map((mount, index) => `mp${index}: ${mount}${isVolume(mount) ? ',size=1G' : ''}`),
    `net0: name=eth0,bridge=vmbr0,hwaddr=${mac}${address ? `,ip=${address}/24` : ''},type=veth`,
    'ostype: debian',
    `rootfs: local-zfs:subvol-${vmid}-disk-0,size=1G`,
    'unprivileged: 1',
  ];
  await machine.sh(
    [
      removal(vmid),
      volume(dataset, system === 'debian' ? 'rpool/template@clean' : undefined),
      ...volumes.map((name) => volume(name)),
      `cat > /etc/pve/lxc/${vmid}.conf`,
    ].join('\n'),
    { input: `${config.join('\n')}\n` },
  );

  const inside = (script: string) =>
    quoteArgs(['lxc-attach', '-n', String(vmid), '--clear-env', '--', 'bash', '-euo', 'pipefail', '-c', script]);
  return {
    vmid,
    mac,
    dataset,
    root: `/${dataset}`,
    async start(init = 'idle') {
      await machine.sh(`pct start ${vmid} ${init === 'idle' ? '/bin/sleep infinity' : ''}`);
      // Some units cannot work in a container, which leaves it degraded.
      if (init === 'systemd')
        await machine.until(inside('[[ $(systemctl is-system-running --wait) =~ running|degraded ]]'), 600);
    },
    stop: async () => void (await machine.sh(`pct stop ${vmid}`)),
    sh: (script, more) => machine.sh(inside(`export PATH=/usr/sbin:/usr/bin\n${script}`), more),
    async remove() {
      await machine.sh(removal(vmid));
      made.delete(vmid);
    },
  };
}

const isVolume = (mount: string): boolean => !mount.startsWith('/');

function datasetOf(mount: string): string {
  const [storage = '', name] = mount.split(/[:,]/);
  return `${POOLS[storage] ?? storage}/${name}`;
}

/** A script that makes a volume, empty or as a clone. */
export function volume(dataset: string, origin?: string): string {
  const properties = '-o acltype=posixacl -o xattr=sa -o refquota=1G';
  const make = origin ? `zfs clone ${properties} ${origin}` : `zfs create ${properties}`;
  return `${make} ${dataset}; chown ${CT_ROOT}:${CT_ROOT} /${dataset}`;
}

/** A script that removes all that the node has of a guest. */
export function removal(vmid: number): string {
  return `
    if [ -d /var/lib/lxc/${vmid} ]; then pct stop ${vmid} 2> /dev/null || true; fi
    rm -rf /etc/pve/nodes/*/lxc/${vmid}.conf /var/lib/lxc/${vmid} /var/lib/bascule-node/restores/${vmid}-*
    for name in $(zfs list -H -o name | grep '/subvol-${vmid}-disk-[0-9]*$'); do zfs destroy -r "$name"; done`;
}
