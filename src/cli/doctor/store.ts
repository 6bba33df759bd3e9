import { accessSync, constants, existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { hasKeyFile, type KeyPurpose, openKeyFile } from '../../../adapters/key-files/index.ts';
import { openAudit } from '../../../adapters/store/audit-reader.ts';
import { checkFileCanBeCreated, examineStore } from '../../../adapters/store/doctor.ts';
import { enrolmentsFile } from '../../../adapters/store/enrolments.ts';
import { explainPostgresError } from '../../../adapters/store/postgres-problems.ts';
import { plainGuestResource } from '../../access/command-verdict.ts';
import { policyQuestion, requestResource } from '../../access/policy-questions.ts';
import { auditSealer, commandsForPolicies, loadJudge, openSecondFactors } from '../../app.ts';
import type { Config } from '../../config/schema.ts';
import { groupsOfRole } from '../../core/chat/platforms.ts';
import { systemClock } from '../../core/clock.ts';
import { Failed } from '../../core/failure.ts';
import type { PolicyNeed, PolicyResource } from '../../core/people/policy.ts';
import type { DoctorFinding } from '../../core/site/doctor-finding.ts';
import { asOwnerOfStore } from '../without-root.ts';
import { type DoctorCheck, failedFinding, okFinding } from './run-and-print.ts';

/** These checks cover all that the bot keeps: its store, its keys, second factors and the audit's anchor. */
export function storeAndKeyChecks(config: Config): DoctorCheck[] {
  return [
    { about: 'store', look: () => asOwnerOfStore(config, () => examineStore(config.store)) },
    ...(['audit', 'factor'] as const).map((purpose) =>
      storeBackedCheck(`key ${purpose}`, () => asOwnerOfStore(config, () => keyFindings(purpose, config))),
    ),
    storeBackedCheck('second factors', () => secondFactorFindings(config)),
    { about: 'audit anchor', look: async () => anchorFileFindings(config.audit.anchor.file) },
  ];
}

/** A store that does not answer makes this check unknown, not failed, because the store has a line of its own. */
const storeBackedCheck = (about: string, look: () => Promise<DoctorFinding[]>): DoctorCheck => ({
  about,
  look: () =>
    look().catch((error: NodeJS.ErrnoException) => {
      const reason = error.code ?? (explainPostgresError(error) && error.message);
      if (error instanceof Failed || reason === undefined) throw error;
      return [
        { about, state: 'unknown', says: `the store does not answer (${reason})`, remedy: 'fix the store first' },
      ];
    }),
});

/** The bot makes the file, but not its folder. */
function anchorFileFindings(file: string | undefined): DoctorFinding[] {
  const about = 'audit anchor';
  if (file === undefined) return [];
  try {
    accessSync(existsSync(file) ? file : dirname(file), constants.W_OK);
    return [okFinding(about, `${file} can be written`)];
  } catch (error) {
    const says = `${file} cannot be written (${(error as NodeJS.ErrnoException).code ?? 'no reason given'})`;
    return [failedFinding(about, says, 'make its folder, and let the account of the bot write there')];
  }
}

/** A key that is missing although something was made with it keeps the bot from starting. */
async function keyFindings(purpose: KeyPurpose, config: Config): Promise<DoctorFinding[]> {
  const { keys, store } = config;
  if (purpose === 'audit' && (await isSealed(store))) auditSealer(keys)(true);
  if (purpose === 'factor' && ('url' in store || existsSync(enrolmentsFile(store.file)))) {
    const factors = openSecondFactors(config);
    await factors.ready().finally(() => factors.close());
  }
  if (!hasKeyFile(keys, purpose))
    return [
      checkFileCanBeCreated(
        `key ${purpose}`,
        join(keys, `${purpose}.key`),
        'not there yet: the bot makes it when it needs it',
      ),
    ];
  openKeyFile(keys, purpose, true);
  return [okFinding(`key ${purpose}`, `in ${keys}, and other accounts cannot read it`)];
}

async function isSealed(store: Config['store']): Promise<boolean> {
  if ('file' in store && !existsSync(store.file)) return false;
  const reader = openAudit(store);
  try {
    return (await reader.head()).seal !== '';
  } catch {
    // What is wrong with the store has its own line.
    return false;
  } finally {
    await reader.close();
  }
}

function readEnrolments(config: Config) {
  const hasEnrolments = 'url' in config.store || existsSync(enrolmentsFile(config.store.file));
  return asOwnerOfStore(config, async () => {
    if (!hasEnrolments) return [];
    const factors = openSecondFactors(config);
    return factors.list().finally(() => factors.close());
  });
}

/** Returns the first admin whose emergency override takes a second factor, unless one such person has it already. */
export async function findAdminToEnrol(config: Config): Promise<string | undefined> {
  const { canOverride } = secondFactorUses(config);
  if (!canOverride || (await readEnrolments(config)).some(({ person }) => canOverride(person))) return undefined;
  return Object.keys(config.people).find((id) => config.people[id]?.roles.includes('admin') && canOverride(id));
}

/** Checks that people who need a second factor have one, before the night on which they need it. */
async function secondFactorFindings(config: Config): Promise<DoctorFinding[]> {
  const about = 'second factors';
  const remedy = 'bascule enrol PERSON';
  const { canOverride, commandNames } = secondFactorUses(config);
  if (commandNames.length === 0 && !canOverride) return [okFinding(about, 'no command needs one')];
  const enrolled = await readEnrolments(config);
  const found: DoctorFinding[] = [];
  if (canOverride) {
    const says =
      'nobody who may use the emergency override has one. Without it, the override can only start and stop guests';
    if (enrolled.some(({ person }) => canOverride(person)))
      found.push(okFinding(about, 'somebody who may use the emergency override has one'));
    else found.push({ about, state: 'warning', says, remedy });
  }
  if (commandNames.length > 0) {
    const peopleHave = enrolled.length === 1 ? '1 person has' : `${enrolled.length} people have`;
    const says = `${commandNames.join(', ')} need one; ${peopleHave} one`;
    if (enrolled.length > 1) found.push(okFinding(about, says));
    else found.push({ about, state: 'warning', says, remedy });
  }
  return found;
}

/**
 * Lists the commands whose approval takes a second factor. `canOverride` is there only when the emergency
 * override takes one, and says who may use it.
 */
function secondFactorUses(config: Config): {
  commandNames: readonly string[];
  canOverride?: (person: string) => boolean;
} {
  const [cluster = ''] = Object.keys(config.clusters);
  const judge = loadJudge(config);
  const sceneOf = (roles: readonly string[]) => ({
    person: { id: 'somebody', name: '', roles, accounts: {} },
    place: { platform: 'slack', channel: '' } as const,
    now: systemClock.now(),
    zone: 'UTC',
    readonly: config.readonly || Object.values(config.clusters).every(({ readonly }) => readonly),
    maySilence: true,
  });
  const adminRoles = ['admin', 'operator', 'viewer'];
  const decisions = commandsForPolicies(config).map(({ name, action, risk }) => ({
    name,
    needs: judge.decide(policyQuestion(sceneOf(adminRoles), action, risk, plainGuestResource(cluster))).needs,
    request: requestResource({ cluster, id: '', requester: '', command: name, action, risk }),
  }));
  const needing = (kind: PolicyNeed['kind']) =>
    decisions.filter(({ needs }) => needs.some((need) => need.kind === kind));
  const mayOverride = (roles: readonly string[], request: PolicyResource, secondFactor: boolean) =>
    judge.allows(policyQuestion(sceneOf(roles), 'break-glass', 'control', request, { secondFactor }));
  const overridableWithFactorOnly = needing('approvals').filter(
    ({ request }) => mayOverride(adminRoles, request, true) && !mayOverride(adminRoles, request, false),
  );
  // Only the platforms know who is in their groups.
  const rolesFromGroups = Object.entries(config.roles)
    .filter(([, role]) => groupsOfRole(role).length > 0)
    .map(([name]) => name);
  const canOverride = (person: string) =>
    overridableWithFactorOnly.some(({ request }) =>
      mayOverride([...(config.people[person]?.roles ?? []), ...rolesFromGroups], request, true),
    );
  const commandNames = needing('second-factor').map(({ name }) => name);
  if (overridableWithFactorOnly.length === 0) return { commandNames };
  return { commandNames, canOverride };
}
