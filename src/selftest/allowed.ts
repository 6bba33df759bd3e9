import { verdictFor } from '../access/explain.ts';
import { type GuestResource, question } from '../access/questions.ts';
import type { Place } from '../core/chat.ts';
import type { ChangeCommand } from '../core/command.ts';
import type { Person } from '../core/person.ts';
import { type Need, needLine, type Verdict } from '../core/policy.ts';
import { hasRight, type Rights } from '../core/pve/rights.ts';
import type { SelftestParts } from './parts.ts';
import type { Container, Obstacle, Site, StepName } from './progress.ts';

/**
 * Checks whether the policies and the token allow a step, before it begins. Each request is still judged on its own:
 * this check only keeps the selftest from creating something that it could not remove.
 */

/** Each step lists its own command first, then the commands that remove what it makes. */
export const COMMANDS: Readonly<Record<StepName, readonly [string, ...string[]]>> = {
  create: ['ct create', 'ct stop', 'ct destroy'],
  grant: ['ssh grant', 'ssh revoke'],
  revoke: ['ssh revoke'],
  snapshot: ['snapshot create'],
  file: ['file restore'],
  replicate: ['replication add', 'replication remove'],
  migrate: ['ct migrate'],
  backup: ['backup run', 'backup delete'],
  restore: ['ct restore', 'ct destroy'],
};

export interface Asker {
  readonly person: Person;
  readonly place: Place;
}

type ContainerSite = Pick<Site, 'cluster' | 'hostname' | 'container'>;

export function commandNamed(name: string, { registry }: SelftestParts): ChangeCommand {
  const command = registry.commands.get(name);
  if (!command || !('plan' in command)) throw new Error(`the selftest asks for ${name}, which changes nothing`);
  return command;
}

export function policyAgainst(
  step: StepName,
  requester: Asker,
  site: ContainerSite,
  parts: SelftestParts,
): Obstacle | undefined {
  if (parts.planning.holds(site.cluster)) return { cause: 'read-only-mode' };
  for (const listed of COMMANDS[step]) {
    let name = listed;
    if (listed === 'ct stop') name = stopCommand(requester, site, parts);
    const { answer, needs, why } = judgeCommand(name, requester, site, parts);
    if (answer === 'denied') return { cause: 'policy', detail: `${name}: ${why}` };
    const unmet = needs.find((need) => hasTooFewApprovers(need, requester.person, parts));
    if (unmet) return { cause: 'no-approvers', detail: `${name}: ${needLine(unmet).replace(/^0 of /, '')}` };
  }
  return undefined;
}

/** Whether too few people could approve. If a chat group gives the role, its size is unknown and counts as enough. */
function hasTooFewApprovers(need: Need, requester: Person, { config, people }: SelftestParts): boolean {
  if (need.kind !== 'approvals') return false;
  const holders = people.mayBeHere.filter(({ roles }) => roles.includes(need.role));
  if (holders.some(({ id }) => !Object.hasOwn(config.people, id))) return false;
  const approvers = new Set(holders.map(({ id }) => id).filter((id) => id !== requester.id));
  return approvers.size < need.need;
}

/** The container holds nothing that needs a clean shutdown, but some sites let nobody force a guest off. */
export function stopCommand(requester: Asker, site: ContainerSite, parts: SelftestParts): string {
  const { answer } = judgeCommand('ct stop', requester, site, parts);
  return answer === 'denied' ? 'ct shutdown' : 'ct stop';
}

function judgeCommand(name: string, { person, place }: Asker, site: ContainerSite, parts: SelftestParts): Verdict {
  const { judge, planning } = parts;
  const command = commandNamed(name, parts);
  const scene = planning.scene(person, place, site.cluster);
  const guest = guestResource(site);
  const verdict = verdictFor(judge, command, scene, guest);
  if (name !== 'ct destroy' || verdict.answer === 'denied') return verdict;
  // The container has no backup by the time it is destroyed, and a policy may depend on that.
  return judge.decide(question(scene, command.action, command.risk, guest, { riskCodes: ['no-recent-backup'] }));
}

function guestResource({ cluster, container, hostname }: ContainerSite): GuestResource {
  const { vmid = 100, node = '', tags = [], pool } = container ?? {};
  const guest: GuestResource = { type: 'Guest', cluster, vmid, name: hostname, node, tags, protected: false };
  return pool ? { ...guest, pool } : guest;
}

/**
 * Finds the first privilege that the token lacks for a step on that storage. Replication is left out, because its plan
 * checks the rights itself.
 */
export function rightsAgainst(
  step: StepName,
  rights: Rights,
  { vmid, pool, storage }: Pick<Container, 'vmid' | 'pool' | 'storage'>,
  parts: SelftestParts,
): Obstacle | undefined {
  if (step === 'replicate') return undefined;
  const paths: Readonly<Record<string, string>> = { '/vms': `/vms/${vmid}`, '/storage': `/storage/${storage}` };
  const required = COMMANDS[step]
    .flatMap((name) => commandNamed(name, parts).privileges ?? [])
    .filter(({ replicated, without }) => !replicated && without === undefined);
  // The selftest restores its file from a snapshot, so it needs no rights to read backups.
  if (step === 'file') return undefined;
  const poolRights = rights.get(`/pool/${pool ?? ''}`);
  for (const { path: kind, privileges } of required) {
    const path = paths[kind];
    if (path === undefined) continue;
    const lacking = privileges.find((privilege) => !hasRight(rights, path, privilege) && !poolRights?.has(privilege));
    if (lacking) return { cause: 'no-right', detail: `${lacking} on ${path}; bascule setup pve prints the rights` };
  }
  return undefined;
}
