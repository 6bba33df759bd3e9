import type { NodeUpdates } from '../../../src/core/node-program/node-updates.ts';
import type { NodeReader } from '../../../src/core/node-program/nodes.ts';
import { type FakeWorld, NOW } from './fake-cluster-reader.ts';
import { fakeNodes } from './fake-nodes.ts';

/** A security update and a kernel wait. */
export function waitingUpdates(more: Partial<NodeUpdates> = {}): NodeUpdates {
  return {
    install: [
      { name: 'openssl', from: '3.5.4-1', to: '3.5.4-2', security: true },
      { name: 'proxmox-kernel-6.17', from: '6.17.4-2', to: '6.17.9-1', security: false },
    ],
    remove: [],
    keptBack: [],
    held: [],
    digest: 'd'.repeat(64),
    complete: true,
    downloadBytes: 120 * 1024 ** 2,
    refreshedAt: NOW / 1000 - 60,
    repositories: [{ name: 'http://download.proxmox.com/debian/pve trixie', state: 'ok', why: null }],
    missingSuites: [],
    obstacles: [],
    space: [],
    kernel: { running: '6.17.4-2-pve', boots: '6.17.4-2-pve', bootsAfter: '6.17.9-1-pve', pinned: null },
    rebootDue: false,
    rebootAfter: true,
    rebootFor: ['kernel 6.17.9-1-pve'],
    needrestart: null,
    bootId: 'first',
    uptime: 86_400,
    ...more,
  };
}

export const NOTHING_WAITS: Partial<NodeUpdates> = { install: [], rebootAfter: false, rebootFor: [] };

/** The four nodes, each with {@link waitingUpdates} and what is given for it. */
export function nodesWithUpdates(byNode: Readonly<Record<string, Partial<NodeUpdates>>> = {}): NodeReader {
  const updates = async (node: string) => waitingUpdates(byNode[node]);
  const dryRun = async () => ({ would: [] });
  return fakeNodes(['ovh1', 'ovh2', 'ovh3', 'ovh4'], { updates, refreshUpdates: updates, dryRun });
}

export function allowReboots(world: FakeWorld): FakeWorld {
  world.permissions = { '/': [...(world.permissions['/'] ?? []), 'Sys.PowerMgmt', 'VM.Migrate'] };
  return world;
}
