import { verdictForCommand } from '../access/command-verdict.ts';
import { type PolicyGuest, policyQuestion } from '../access/policy-questions.ts';
import type { ChatPlace } from '../core/chat/chat.ts';
import type { ChangeCommand } from '../core/commands/command.ts';
import type { Person } from '../core/people/person.ts';
import { describePolicyNeed, type PolicyNeed, type PolicyVerdict } from '../core/people/policy.ts';
import { hasPrivilegeOnPath, type TokenPrivileges } from '../core/pve/token-privileges.ts';
import type { SelftestParts } from './parts.ts';
import type { SelftestContainer, SelftestObstacle, SelftestSite, SelftestStepName } from './progress.ts';

/**
 * Checks whether the policies and the token allow a step, before it begins. Each request is still judged on its own:
 * this check only keeps the selftest from creating something that it could not remove.
 */

/** Each step lists its own command first, then the commands that remove what it makes. */
export const STEP_COMMANDS: Readonly<Record<SelftestStepName, readonly [string, ...string[]]>> = {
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

export interface SelftestRequester {
  readonly person: Person;
  readonly place: ChatPlace;
}

type ContainerSite = Pick<SelftestSite, 'cluster' | 'hostname' | 'container'>;

export function changeCommandNamed(name: string, { registry }: SelftestParts): ChangeCommand {
  const command = registry.commands.get(name);
  if (!command || !('plan' in command)) throw new Error(`the selftest asks for ${name}, which changes nothing`);
  return command;
}

export function findPolicyObstacle(
  step: SelftestStepName,
  requester: SelftestRequester,
  site: ContainerSite,
  parts: SelftestParts,
): SelftestObstacle | undefined {
  if (parts.planning.isReadOnly(site.cluster)) return { cause: 'read-only-mode' };
  for (const listed of STEP_COMMANDS[step]) {
    let name = listed;
    if (listed === 'ct stop') name = chooseStopCommand(requester, site, parts);
    const { answer, needs, why } = judgeCommand(name, requester, site, parts);
    if (answer === 'denied') return { cause: 'policy', detail: `${name}: ${why}` };
    const unmet = needs.find((need) => hasTooFewApprovers(need, requester.person, parts));
    if (unmet) return { cause: 'no-approvers', detail: `${name}: ${describePolicyNeed(unmet).replace(/^0 of /, '')}` };
  }
  return undefined;
}

/** Whether too few people could approve. If a chat group gives the role, its size is unknown and counts as enough. */
function hasTooFewApprovers(need: PolicyNeed, requester: Person, { config, people }: SelftestParts): boolean {
  if (need.kind !== 'approvals') return false;
  const holders = people.possibleClickers.filter(({ roles }) => roles.includes(need.role));
  if (holders.some(({ id }) => !Object.hasOwn(config.people, id))) return false;
  const approvers = new Set(holders.map(({ id }) => id).filter((id) => id !== requester.id));
  return approvers.size < need.need;
}

/** The container holds nothing that needs a clean shutdown, but some sites let nobody force a guest off. */
export function chooseStopCommand(requester: SelftestRequester, site: ContainerSite, parts: SelftestParts): string {
  const { answer } = judgeCommand('ct stop', requester, site, parts);
  return answer === 'denied' ? 'ct shutdown' : 'ct stop';
}

function judgeCommand(
  name: string,
  { person, place }: SelftestRequester,
  site: ContainerSite,
  parts: SelftestParts,
): PolicyVerdict {
  const { judge, planning } = parts;
  const command = changeCommandNamed(name, parts);
  const scene = planning.scene(person, place, site.cluster);
  const guest = guestResource(site);
  const verdict = verdictForCommand(judge, command, scene, guest);
  if (name !== 'ct destroy' || verdict.answer === 'denied') return verdict;
  // The container has no backup by the time it is destroyed, and a policy may depend on that.
  return judge.decide(policyQuestion(scene, command.action, command.risk, guest, { riskCodes: ['no-recent-backup'] }));
}

function guestResource({ cluster, container, hostname }: ContainerSite): PolicyGuest {
  const { vmid = 100, node = '', tags = [], pool } = container ?? {};
  const guest: PolicyGuest = { type: 'Guest', cluster, vmid, name: hostname, node, tags, protected: false };
  return pool ? { ...guest, pool } : guest;
}

/**
 * Finds the first privilege that the token lacks for a step on that storage. Replication is left out, because its plan
 * checks the rights itself.
 */
export function findMissingRight(
  step: SelftestStepName,
  rights: TokenPrivileges,
  { vmid, pool, storage }: Pick<SelftestContainer, 'vmid' | 'pool' | 'storage'>,
  parts: SelftestParts,
): SelftestObstacle | undefined {
  if (step === 'replicate') return undefined;
  const paths: Readonly<Record<string, string>> = { '/vms': `/vms/${vmid}`, '/storage': `/storage/${storage}` };
  const required = STEP_COMMANDS[step]
    .flatMap((name) => changeCommandNamed(name, parts).privileges ?? [])
    .filter(({ replicated, without }) => !replicated && without === undefined);
  // The selftest restores its file from a snapshot, so it needs no rights to read backups.
  if (step === 'file') return undefined;
  const poolRights = rights.get(`/pool/${pool ?? ''}`);
  for (const { path: kind, privileges } of required) {
    const path = paths[kind];
    if (path === undefined) continue;
    const lacking = privileges.find(
      (privilege) => !hasPrivilegeOnPath(rights, path, privilege) && !poolRights?.has(privilege),
    );
    if (lacking) return { cause: 'no-right', detail: `${lacking} on ${path}; bascule setup pve prints the rights` };
  }
  return undefined;
}
