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
 * Whether policies and token allow a step, asked before it begins. Each request is judged by itself all the same: this
 * only keeps the selftest from making what it could not remove.
 */

/** The command of each step, then those that remove what it makes. */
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

type Where = Pick<Site, 'cluster' | 'hostname' | 'container'>;

export function commandNamed(name: string, { registry }: SelftestParts): ChangeCommand {
  const command = registry.commands.get(name);
  if (!command || !('plan' in command)) throw new Error(`the selftest asks for ${name}, which changes nothing`);
  return command;
}

export function policyAgainst(step: StepName, asker: Asker, site: Where, parts: SelftestParts): Obstacle | undefined {
  if (parts.planning.holds(site.cluster)) return { cause: 'read-only-mode' };
  for (const listed of COMMANDS[step]) {
    const name = listed === 'ct stop' ? stopCommand(asker, site, parts) : listed;
    const { answer, needs, why } = verdictOn(name, asker, site, parts);
    if (answer === 'denied') return { cause: 'policy', detail: `${name}: ${why}` };
    const short = needs.find((need) => isOutOfReach(need, asker.person, parts));
    if (short) return { cause: 'no-approvers', detail: `${name}: ${needLine(short).replace(/^0 of /, '')}` };
  }
  return undefined;
}

/** Where a group gives the role, nobody here knows how many have it. */
function isOutOfReach(need: Need, asker: Person, { config, people }: SelftestParts): boolean {
  if (need.kind !== 'approvals') return false;
  const holders = people.mayBeHere.filter(({ roles }) => roles.includes(need.role));
  if (holders.some(({ id }) => !Object.hasOwn(config.people, id))) return false;
  return new Set(holders.map(({ id }) => id).filter((id) => id !== asker.id)).size < need.need;
}

/** Nothing in it is worth a shutdown, but some sites let nobody force a guest off. */
export const stopCommand = (asker: Asker, site: Where, parts: SelftestParts): string =>
  verdictOn('ct stop', asker, site, parts).answer === 'denied' ? 'ct shutdown' : 'ct stop';

function verdictOn(name: string, { person, place }: Asker, site: Where, parts: SelftestParts): Verdict {
  const { judge, planning } = parts;
  const command = commandNamed(name, parts);
  const scene = planning.scene(person, place, site.cluster);
  const guest = resourceOf(site);
  const verdict = verdictFor(judge, command, scene, guest);
  if (name !== 'ct destroy' || verdict.answer === 'denied') return verdict;
  // It has no backup when it is destroyed, and a policy may ask about that.
  return judge.decide(question(scene, command.action, command.risk, guest, { riskCodes: ['no-recent-backup'] }));
}

function resourceOf({ cluster, container, hostname }: Where): GuestResource {
  const { vmid = 100, node = '', tags = [], pool } = container ?? {};
  return { type: 'Guest', cluster, vmid, name: hostname, node, tags, ...(pool ? { pool } : {}), protected: false };
}

/** The first privilege that the token lacks for a step on that storage. Replication is left to its plan, which looks itself. */
export function rightsAgainst(
  step: StepName,
  rights: Rights,
  { vmid, pool, storage }: Pick<Container, 'vmid' | 'pool' | 'storage'>,
  parts: SelftestParts,
): Obstacle | undefined {
  if (step === 'replicate') return undefined;
  const paths: Readonly<Record<string, string>> = { '/vms': `/vms/${vmid}`, '/storage': `/storage/${storage}` };
  const needed = COMMANDS[step]
    .flatMap((name) => commandNamed(name, parts).privileges ?? [])
    .filter(({ replicated, without }) => !replicated && without === undefined);
  // A file comes out of a snapshot here, so the rights to read backups are not needed.
  for (const { path: kind, privileges } of step === 'file' ? [] : needed) {
    const path = paths[kind];
    if (path === undefined) continue;
    const lacking = privileges.find(
      (one) => !hasRight(rights, path, one) && !rights.get(`/pool/${pool ?? ''}`)?.has(one),
    );
    if (lacking) return { cause: 'no-right', detail: `${lacking} on ${path}; bascule setup pve prints the rights` };
  }
  return undefined;
}
