import type { Call, PlannedStep, Probe } from '../plan.ts';
import { apiPath, type GuestRef, guestLabel } from './operations.ts';

export interface Migration {
  readonly target: string;
  /** As it is now and as it is to be there: a container is shut down on the way, a VM goes on running. */
  readonly running: boolean;
  /** HA does it: the call only files the wish, and its manager begins within seconds. */
  readonly managed: boolean;
  /** A VM takes open connections through the firewall along; both nodes must be able to. */
  readonly connections: boolean;
  /** How long all of it may take. */
  readonly seconds: number;
}

/**
 * Moves a guest to another node. Its configuration is there once or not at all, so a second call finds none here and is
 * refused (Proxmox VE 9.2). No undo: moving back would be a second interruption, which a person asks for.
 */
export function migrateStep(guest: GuestRef, wanted: Migration): PlannedStep<Call> {
  const { node, type, vmid } = guest;
  const { target, running, managed, connections, seconds } = wanted;
  const online = { online: 1, 'with-local-disks': 1, ...(connections ? { 'with-conntrack-state': 1 } : {}) };
  const how: Call['params'] = type === 'lxc' ? { restart: 1 } : online;
  const probe: Probe = { kind: 'guest-moved', node, type, vmid, target, running };
  return {
    name: 'migrate',
    says: `Moving ${guestLabel(guest)} to ${target}`,
    call: {
      method: 'POST',
      path: apiPath('nodes', node, type, vmid, 'migrate'),
      params: { target, ...(running ? how : {}) },
    },
    probe,
    repeat: 'refused',
    settle: { probe, seconds },
    ...(managed
      ? { otherwise: `see why in Proxmox: Datacenter → HA, and journalctl -u pve-ha-crm on its master` }
      : {}),
  };
}

/** What the log of a migration tells, kept with its step: seconds that the guest was away, and what was copied. */
export interface MigrationResult {
  readonly away?: number;
  /** It was to run on the target, but somebody had stopped it before it moved. */
  readonly stopped?: true;
  readonly copied?: { readonly bytes: number; readonly seconds: number };
}

export function migrationResult(value: unknown): MigrationResult {
  return value !== null && typeof value === 'object' ? (value as MigrationResult) : {};
}
