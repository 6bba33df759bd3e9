import { createHash } from 'node:crypto';
import type { GuestSpec, WorldSpec } from './types.ts';

/** Every address below example.org serves a cloud image. Its content is that address, so each has a checksum of its own. */

export const checksumOfImage = (url: string, algorithm = 'sha256'): string =>
  createHash(algorithm).update(url).digest('hex');

const DEMO_IMAGE_URL = 'https://cloud.example.org/debian-13-genericcloud-amd64.qcow2';

/** It has all that a clone must not keep: an address, a password, somebody's key, a tag and protection. */
const DEMO_TEMPLATE: GuestSpec = {
  vmid: 9000,
  kind: 'qemu',
  node: 'ovh4',
  name: 'docker-template',
  template: true,
  running: false,
  protection: true,
  tags: 'template',
  disk: 10,
  config: {
    agent: '1',
    ide2: 'local-zfs:vm-9000-cloudinit,media=cdrom',
    ciuser: 'debian',
    cipassword: '**********',
    ipconfig0: 'ip=10.1.0.250/24,gw=10.1.0.1',
    sshkeys: encodeURIComponent('ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIG9sZC1rZXktb2YtdGhlLXRlbXBsYXRlLTkwMDAh builder'),
  },
};

/** `house.vm` for a world that {@link withVmSources} has made. */
export const DEMO_VM_SETTINGS = {
  images: { 'debian-13': { url: DEMO_IMAGE_URL, checksum: checksumOfImage(DEMO_IMAGE_URL) } },
  templates: { docker: DEMO_TEMPLATE.vmid },
  range: [200, 249],
  keysWithoutEnd: true,
};

/** Adds what a site does before it makes VMs from images: a storage for them, and the rights, with any further ones. */
export function withVmImages(world: WorldSpec, onGuests: string[] = [], onNodes: string[] = []): WorldSpec {
  const more: Record<string, string[]> = {
    BasculeOperate: ['VM.Config.HWType', ...onGuests],
    BasculeNodes: ['Sys.AccessNetwork', ...onNodes],
  };
  const storages = world.storages?.map((storage) =>
    storage.id === 'local' ? { ...storage, content: [...new Set([...storage.content, 'import'])] } : storage,
  );
  const roles = world.roles?.map((role) => ({ ...role, privs: [...new Set(role.privs.concat(more[role.id] ?? []))] }));
  return { ...world, storages, roles };
}

/** Also adds a template to the demo's world. */
export const withVmSources = (world: WorldSpec): WorldSpec =>
  withVmImages({ ...world, guests: [...(world.guests ?? []), DEMO_TEMPLATE] });
