import { accessSync, constants, existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { hasKey, openKey, type Purpose } from '../../../adapters/key-files/index.ts';
import { openAudit } from '../../../adapters/store/audit-reader.ts';
import { examineStore, toBeMade } from '../../../adapters/store/doctor.ts';
import { enrolmentsFile } from '../../../adapters/store/enrolments.ts';
import { commands } from '../../../handlers/index.ts';
import { anyGuest } from '../../access/explain.ts';
import { question, requestResource } from '../../access/questions.ts';
import { auditSealer, judgeFor, openFactors } from '../../app.ts';
import type { Config } from '../../config/schema.ts';
import { systemClock } from '../../core/clock.ts';
import { Failed } from '../../core/failure.ts';
import type { Finding } from '../../core/finding.ts';
import { groupsOfRole } from '../../core/platforms.ts';
import type { Need, Resource } from '../../core/policy.ts';
import { type Check, fine, wrong } from './check.ts';

/** What `bascule doctor` says of all the bot keeps: its store, its keys, second factors and the end of the audit. */
export function keptChecks(config: Config): Check[] {
  return [
    { about: 'store', look: () => examineStore(config.store) },
    ...(['audit', 'factor'] as const).map((one) => asksStore(`key ${one}`, () => keyCheck(one, config))),
    asksStore('second factors', () => secondFactors(config)),
    { about: 'audit anchor', look: async () => anchorFile(config.audit.anchor.file) },
  ];
}

/** What is wrong with the store has its own line. */
const asksStore = (about: string, look: () => Promise<Finding[]>): Check => ({
  about,
  look: () =>
    look().catch((error: NodeJS.ErrnoException) => {
      if (error instanceof Failed || error.code === undefined) throw error;
      return [
        { about, state: 'unknown', says: `the store does not answer (${error.code})`, remedy: 'fix the store first' },
      ];
    }),
});

/** The bot makes the file, but not its folder. */
function anchorFile(file: string | undefined): Finding[] {
  const about = 'audit anchor';
  if (file === undefined) return [];
  try {
    accessSync(existsSync(file) ? file : dirname(file), constants.W_OK);
    return [fine(about, `${file} can be written`)];
  } catch (error) {
    const says = `${file} cannot be written (${(error as NodeJS.ErrnoException).code ?? 'no reason given'})`;
    return [wrong(about, says, 'make its folder, and let the account of the bot write there')];
  }
}

/** A key that is missing although something was made with it keeps the bot from starting. */
async function keyCheck(purpose: Purpose, config: Config): Promise<Finding[]> {
  const { keys, store } = config;
  if (purpose === 'audit' && (await isSealed(store))) auditSealer(keys)(true);
  if (purpose === 'factor' && ('url' in store || existsSync(enrolmentsFile(store.file)))) {
    const factors = openFactors(config);
    await factors.ready().finally(() => factors.close());
  }
  if (!hasKey(keys, purpose))
    return [
      toBeMade(`key ${purpose}`, join(keys, `${purpose}.key`), 'not there yet: the bot makes it when it needs it'),
    ];
  openKey(keys, purpose, true);
  return [fine(`key ${purpose}`, `in ${keys}, and other accounts cannot read it`)];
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

/** Whether those who must show one have one, before the night they need it. */
async function secondFactors(config: Config): Promise<Finding[]> {
  const about = 'second factors';
  const remedy = 'bascule enrol PERSON';
  const { breaking, wanting } = whatAsksForOne(config);
  if (wanting.length === 0 && !breaking) return [fine(about, 'no command needs one')];
  const made = 'url' in config.store || existsSync(enrolmentsFile(config.store.file));
  const factors = made ? openFactors(config) : undefined;
  const enrolled = await (factors?.list() ?? Promise.resolve([])).finally(() => factors?.close());
  const found: Finding[] = [];
  if (breaking) {
    const says =
      'nobody who may use the emergency override has one. Without it, the override can only start and stop guests';
    const isReady = enrolled.some(({ person }) => breaking(person));
    found.push(
      isReady
        ? fine(about, 'somebody who may use the emergency override has one')
        : { about, state: 'warning', says, remedy },
    );
  }
  if (wanting.length > 0) {
    const { length } = enrolled;
    const says = `${wanting.join(', ')} need one; ${length === 1 ? '1 person has' : `${length} people have`} one`;
    found.push(length > 1 ? fine(about, says) : { about, state: 'warning', says, remedy });
  }
  return found;
}

/** Commands whose approval takes one, and who could use the emergency override with one where that takes it. */
function whatAsksForOne(config: Config): { wanting: readonly string[]; breaking?: (person: string) => boolean } {
  const [cluster = ''] = Object.keys(config.clusters);
  const judge = judgeFor(config);
  const sceneOf = (roles: readonly string[]) => ({
    person: { id: 'somebody', name: '', roles, accounts: {} },
    place: { platform: 'slack', channel: '' } as const,
    now: systemClock.now(),
    zone: 'UTC',
    readonly: config.readonly || Object.values(config.clusters).every(({ readonly }) => readonly),
  });
  const admin = ['admin', 'operator', 'viewer'];
  const asked = commands.map(({ name, action, risk }) => ({
    name,
    needs: judge.decide(question(sceneOf(admin), action, risk, anyGuest(cluster))).needs,
    request: requestResource({ cluster, id: '', requester: '', command: name, action, risk }),
  }));
  const needing = (kind: Need['kind']) => asked.filter(({ needs }) => needs.some((need) => need.kind === kind));
  const breaks = (roles: readonly string[], request: Resource, secondFactor: boolean) =>
    judge.allows(question(sceneOf(roles), 'break-glass', 'control', request, { secondFactor }));
  const locked = needing('approvals').filter(
    ({ request }) => breaks(admin, request, true) && !breaks(admin, request, false),
  );
  // Only the platforms know who is in their groups.
  const perhaps = Object.entries(config.roles).flatMap(([name, role]) => (groupsOfRole(role).length > 0 ? [name] : []));
  const breaking = (person: string) =>
    locked.some(({ request }) => breaks([...(config.people[person]?.roles ?? []), ...perhaps], request, true));
  return { wanting: needing('second-factor').map(({ name }) => name), ...(locked.length > 0 ? { breaking } : {}) };
}
