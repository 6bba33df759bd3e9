import type { ApiCall, PlannedStep, Probe } from '../../src/core/plan.ts';
import { apiPath } from '../../src/core/pve/api-path.ts';
import { type GuestRef, guestLabel } from '../../src/core/pve/guest-label.ts';

export interface MigrateStepOptions {
  readonly target: string;
  /** The guest runs now and is to run on the target. A container is shut down on the way, and a VM keeps running. */
  readonly running: boolean;
  /** HA moves the guest: the call only files a request, and HA's manager begins within seconds. */
  readonly managed: boolean;
  /** A VM takes its open connections through the firewall along. Both nodes must be able to do that. */
  readonly connections: boolean;
  /** How long the whole migration may take. */
  readonly seconds: number;
}

/**
 * Moves a guest to another node. Its configuration exists on only one node, so a second call finds none on the source
 * and is refused (Proxmox VE 9.2). There is no undo: moving back would be a second interruption, which a person asks for.
 */
export function migrateStep(guest: GuestRef, migration: MigrateStepOptions): PlannedStep<ApiCall> {
  const { node, type, vmid } = guest;
  const { target, running, managed, seconds } = migration;
  const probe: Probe = { kind: 'guest-moved', node, type, vmid, target, running };
  const step: PlannedStep<ApiCall> = {
    name: 'migrate',
    says: `Moving ${guestLabel(guest)} to ${target}`,
    call: {
      method: 'POST',
      path: apiPath('nodes', node, type, vmid, 'migrate'),
      params: migrationParams(guest, migration),
    },
    probe,
    repeat: 'refused',
    settle: { probe, seconds },
  };
  if (!managed) return step;
  return { ...step, otherwise: 'see why in Proxmox: Datacenter → HA, and journalctl -u pve-ha-crm on its master' };
}

function migrationParams({ type }: GuestRef, { target, running, connections }: MigrateStepOptions): ApiCall['params'] {
  if (!running) return { target };
  if (type === 'lxc') return { target, restart: 1 };
  const live = { target, online: 1, 'with-local-disks': 1 };
  return connections ? { ...live, 'with-conntrack-state': 1 } : live;
}
