import type { DoctorFinding } from '../../../core/site/doctor-finding.ts';
import { findingLine, okFinding } from '../../doctor/run-and-print.ts';
import { explainInitError } from '../proxmox-questions.ts';
import type { ConfigDraft, InitRun, InitStep } from '../types.ts';
import { kindOfSecret } from './kinds.ts';
import type { SwitchOver } from './restart-bot.ts';
import { type ReplacedSecret, readReplacedSecrets, writeReplacedSecrets } from './storage.ts';
import { isAcceptedTrial } from './trials.ts';
import type { SecretPlace, SecretTrial } from './types.ts';

/** Revoking must stay possible: after a leak, a revoked chat token makes each restart fail until it is replaced too. */
const REVOKE_ANYWAY = {
  name: 'revoke-anyway',
  asks: 'The restart FAILED, so the bot may still need the old secret. Revoke it anyway? Do so if it has leaked.',
  initial: false,
};

/** This step revokes the replaced secrets. Each stays on the list until all its servers have refused it. */
export const revokeOldSecretsStep = (run: InitRun, switchOver?: SwitchOver): InitStep => ({
  name: 'revoke',
  heading: 'Old secrets',
  isDone: (draft) => readReplacedSecrets(draft).length === 0,
  async run(prompter, draft) {
    const left: ReplacedSecret[] = [];
    // Without a terminal, the scripts are only printed.
    const mustAsk = switchOver === 'failed' && run.canAsk;
    let mayRevoke: boolean | undefined;
    for (const { path, old } of readReplacedSecrets(draft)) {
      const place = { file: run.file, draft, path };
      const { revoke } = kindOfSecret(path);
      let trials = await tryOldSecret(place, old);
      if (revoke && trials.some(isOpen)) {
        mayRevoke ??= !mustAsk || (await prompter.confirm(REVOKE_ANYWAY));
        if (mayRevoke) {
          await revoke({ ...place, prompter, run }, old, trials.filter(isOpen));
          trials = await tryOldSecret(place, old);
        }
      }
      // The check at the end of init reports those that are left.
      if (trials.some(isOpen)) left.push({ path, old });
      else prompter.say(findingLine(describeOldSecret(place, old, trials)));
    }
    writeReplacedSecrets(draft, left);
    if (left.length > 0) prompter.say(`NOT finished: ${left.map(({ path }) => path.join('.')).join(', ')}. See below.`);
  },
});

/** `doctor` tries the replaced secrets too. */
export const oldSecretFindings = (file: string, draft: ConfigDraft): Promise<DoctorFinding[]> =>
  Promise.all(
    readReplacedSecrets(draft).map(async ({ path, old }) => {
      const place = { file, draft, path };
      return describeOldSecret(place, old, await tryOldSecret(place, old));
    }),
  );

const isOpen = ({ state }: SecretTrial): boolean => state !== 'refused';

async function tryOldSecret(place: SecretPlace, old: string | undefined): Promise<readonly SecretTrial[]> {
  // Without its setting, the config no longer says where the secret could be tried.
  if (place.draft.get(place.path) === undefined) return [];
  try {
    return await kindOfSecret(place.path).tryOld(place, old);
  } catch (error) {
    return [{ where: 'its server', state: 'unknown', why: explainInitError(error) }];
  }
}

function describeOldSecret(place: SecretPlace, old: string | undefined, trials: readonly SecretTrial[]): DoctorFinding {
  const kind = kindOfSecret(place.path);
  const about = `old ${kind.name} (${place.path.join('.')})`;
  const serversOf = (some: readonly SecretTrial[]) => some.map(({ where }) => where).join(', ');
  if (trials.length > 0 && !trials.some(isOpen))
    return okFinding(about, `${old === undefined ? 'removed from' : 'tried, and refused by'} ${serversOf(trials)}`);
  const remedy = kind.howToRevoke(place, old);
  if (trials.length === 0) return { about, state: 'unknown', says: 'it was not tried', remedy };
  const accepting = trials.filter(isAcceptedTrial);
  const parts = trials
    .filter(({ state }) => state === 'unknown')
    .map(({ where, why = 'no answer' }) => `it MAY STILL WORK on ${where} (${why})`);
  if (trials.some(({ state }) => state === 'dormant')) parts.push('it has expired or is disabled, but is NOT deleted');
  if (accepting.length > 0) parts.unshift(`it STILL WORKS on ${serversOf(accepting)}`);
  return { about, state: 'warning', says: parts.join('; '), remedy };
}
