import type { SetupStep } from '../../../src/core/site/init-steps.ts';

/** Something that people want to do, and the line that does it. A word in capitals is to be replaced. */
export interface Goal {
  readonly wants: string;
  readonly line: string;
  /** The command that the line runs. For a short form it is that of containers. */
  readonly command: string;
  /** The command runs without this step of `init`, but hardly reaches the goal. */
  readonly findsLittleWithout?: SetupStep;
}

const goal = (wants: string, line: string, command = line): Goal => ({ wants, line, command });

/** A requester can name nobody else, and without `github:` would wait for a first container that has no login. */
export const REQUESTER_GOALS = [
  goal('Get a container with a login', 'ct create NAME github:LOGIN', 'ct create'),
  goal('Get SSH access', 'ssh grant me GUEST', 'ssh grant'),
];

/**
 * A table of the command reference is written from this list. `help` shows the first ones that the person can do, so what is broken
 * comes first, then the five main jobs, and then the most wanted of the others.
 */
export const GOALS: readonly Goal[] = [
  goal('See what is broken', 'alert list'),
  goal('Create a container', 'ct create NAME', 'ct create'),
  goal('Give somebody SSH access', 'ssh grant @PERSON GUEST', 'ssh grant'),
  goal('Replicate a guest to another node', 'replication add GUEST NODE', 'replication add'),
  goal('Know how many nodes may fail', 'quorum'),
  goal('Get a file back from a snapshot', 'file restore GUEST /etc/hosts from:SNAPSHOT', 'file restore'),
  goal('See the whole cluster', 'cluster status'),
  goal('Look at a guest', 'show GUEST', 'ct show'),
  goal('Reboot a guest', 'reboot GUEST', 'ct reboot'),
  goal('Start a guest', 'start GUEST', 'ct start'),
  goal('Check the backups', 'backup list'),
  goal('See what fills a disk', 'storage space'),
  goal('Restore a guest', 'restore GUEST', 'ct restore'),
  goal('See what waits for approval', 'approval list'),
  goal('See disks, network and VPN', 'system list'),
  goal('See the load as graphs', 'show GUEST graph:week', 'ct show'),
  goal('Print what to do when a node fails', 'recovery plan'),
  {
    ...goal('Find older versions of a file', 'file versions GUEST /etc/hosts', 'file versions'),
    findsLittleWithout: 'ssh',
  },
  goal('Give a guest more memory', 'resize GUEST memory:4G', 'ct resize'),
  goal('Give a guest another disk', 'disk add GUEST disk:50', 'disk add'),
  goal('Restart a service in a guest', 'service restart GUEST nginx', 'service restart'),
  goal('Take a snapshot', 'snapshot create GUEST NAME', 'snapshot create'),
  goal('Prove that a backup can be restored', 'backup test GUEST', 'backup test'),
  goal('Move a guest to another node', 'migrate GUEST NODE', 'ct migrate'),
  goal('Update all nodes with one approval', 'node update all', 'node update'),
  goal('Drain a node before a reboot', 'node drain NODE', 'node drain'),
  goal('Start a guest of a failed node elsewhere', 'recover GUEST', 'ct recover'),
  goal('Publish a web site of a guest', 'proxy add wiki.example.org GUEST port:80', 'proxy add'),
  goal('Create a VM', 'vm create NAME', 'vm create'),
  goal('See why a task of Proxmox failed', 'task list failed:yes', 'task list'),
  goal('See who changed what', 'audit show'),
];
