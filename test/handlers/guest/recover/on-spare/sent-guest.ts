import { planOnSpare } from '../../../../../handlers/guest/recover/on-spare/plan.ts';
import { parseGuestSetup } from '../../../../../src/core/pve/guest-config.ts';
import type { DiskCopy } from '../../../../../src/core/systems/zfs-copies.ts';
import { type CommandScenario, contextOf } from '../../../../support/commands/command-cases.ts';
import { card, NOW } from '../../../../support/commands/fake-cluster-reader.ts';
import { standbyReport } from '../../../../support/commands/fake-copies.ts';
import { all, answering, type Given, guest, ssh, world } from '../../../../support/commands/scenario.ts';
import { DIGEST, stepNames } from '../lost-guest.ts';
import { AT_HOME, LOST, MAC } from './lost-host.ts';

/** The guest 150 of the lost host has a ZFS copy on ovh2, which is an hour old. Its backup is ten hours old. */

export const sent = (more: Partial<DiskCopy> = {}): Given => world({ foreignCopies: standbyReport(150, 'ovh2', more) });

export const hoursOld = (hours: number) => ({ at: NOW / 1000 - hours * 3600 });

export const plainCopy = (more: Partial<DiskCopy> = {}): Given =>
  sent({ dataset: 'rpool/copies/subvol-150-disk-0', usedBy: [], ...more });

/** `more` are further lines of its config. */
export function standbyWith(more: Record<string, string> = {}): Given {
  const config = { rootfs: 'local-zfs:subvol-150-disk-0,size=8G', unprivileged: '1', ...more };
  const networks = [{ ...card('10.1.0.150/24'), mac: MAC }];
  const settings = new Map(Object.entries(config).map(([key, now]) => [key, { now }]));
  return all(
    sent(),
    guest(150, { node: 'ovh2', status: 'stopped', mac: MAC, networks, volumes: parseGuestSetup(config).volumes }),
    answering({ settings: async () => settings as never }),
    ssh({ lostGuest: async () => ({ config, digest: DIGEST }) as never, dryRun: async () => ({ would: [] }) }),
  );
}

export async function askSpare(scenario: CommandScenario) {
  const { from, target } = scenario.options;
  const request = { lost: LOST, seen: 'dark', target, isBackupChosen: from !== undefined };
  const plan = await planOnSpare(AT_HOME, request, contextOf(scenario) as never);
  return {
    ...plan,
    names: stepNames(plan),
    dangers: plan.risks?.map(({ code, says }) => `${code}: ${says}`).join('\n'),
    facts: plan.observations?.map(({ label, value }) => `${label}: ${String(value)}`).join('\n'),
  };
}
