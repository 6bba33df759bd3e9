import { isDeepStrictEqual } from 'node:util';
import type { ChatService } from '../../core/chat/platforms.ts';
import { fail } from '../../core/failure.ts';
import { addressRuleOf } from '../../core/site/address-rule.ts';
import { exactMatches } from './ask-by-name.ts';
import { fingerprintsOfServers } from './changed-certificates.ts';
import { askDiscord, firstSetUpService, isServiceSetUp, SERVICE_SETUPS } from './chat-services.ts';
import { initFlags } from './flags.ts';
import { splitTypedList } from './habits/evidence.ts';
import { HABIT_QUESTIONS } from './habits/questions.ts';
import { HABITS, type Habit } from './habits/types.ts';
import { readWrittenHabits } from './habits/written.ts';
import { readPastedToken } from './pasted-token.ts';
import { rolesOf } from './people.ts';
import { namesFingerprint } from './probe-address.ts';
import { readSecretFile } from './prompter.ts';
import { clustersInDraft } from './proxmox-questions.ts';
import type { ConfigDraft, InitRun } from './types.ts';
import type { RevertibleDraft } from './write-config.ts';

/**
 * A script must not succeed with an option that did nothing. So each option has either answered a question, or names
 * what the config has already, as in a line that is run twice. All others are an error.
 */

type FlagName = keyof typeof initFlags;

interface Outcome extends InitRun {
  readonly draft: ConfigDraft;
  readonly pagersBefore: unknown;
}

interface FlagRule {
  /** Whether the set-up is as the option asks, although no question took it. */
  isSo?(value: string, outcome: Outcome): boolean | Promise<boolean>;
  /** This sentence says when the option counts. */
  readonly counts: string;
}

/** Without a person, all that the run has written is taken back. A person's answers are kept. */
export async function refuseUnusedFlags(
  run: InitRun,
  draft: RevertibleDraft,
  pagersBefore = draft.get(['pagers']),
): Promise<void> {
  const problems: string[] = [];
  for (const name of Object.keys(initFlags) as FlagName[]) {
    const value = run.flags[name];
    // A no is also right for a question that did not come.
    if (value === undefined || value === false || run.usedFlags.has(name) || STEP_FLAGS.includes(name)) continue;
    const rule = RULES[name];
    if (await rule?.isSo?.(String(value), { ...run, draft, pagersBefore })) continue;
    problems.push(`--${name} was not used. ${rule?.counts ?? 'No question needed it.'}`);
  }
  if (problems.length === 0) return;
  if (!run.canAsk) draft.discard();
  fail('bad-input', {
    what: run.canAsk ? 'Not all options were used' : 'The config stays as it was',
    why: problems.join('\n'),
    next: 'leave that out or correct it, and type the line again',
  });
}

/** Each of these runs a step, or decides how the run ends. */
const STEP_FLAGS: readonly FlagName[] = ['changes', 'ssh', 'wake', 'service', 'no-start'];

/** The cluster that the run is about, or else all. */
const clustersOf = ({ draft, meant }: Outcome) =>
  clustersInDraft(draft).filter(({ name }) => name === (meant.name ?? name));

const isShownOrPinned = async (typed: string, { file }: Outcome): Promise<boolean> =>
  (await fingerprintsOfServers(file)).some((fingerprint) => namesFingerprint(typed, fingerprint));

function holdsToken(product: 'pve' | 'pbs', file: string, draft: ConfigDraft, written: readonly unknown[]): boolean {
  const read = readPastedToken(readSecretFile(`${product}-token-file`, file), product);
  return 'token' in read && written.some((setting) => draft.reveal(setting) === read.token);
}

const chatToken = (flag: FlagName, path: readonly string[]): FlagRule => ({
  isSo: (file, { draft }) => draft.reveal(draft.get(path)) === readSecretFile(flag, file),
  counts: `It counts while that chat is set up, or where the config has ${path.join('.')}.`,
});

const alertChannel = (service: ChatService): FlagRule => ({
  async isSo(typed, outcome) {
    if (!isServiceSetUp(outcome.draft, service)) return false;
    const [channel, ambiguous] = exactMatches(typed, await SERVICE_SETUPS[service].findChannels(outcome.draft));
    const routes = clustersOf(outcome).flatMap(({ entry }) => (entry['alerts'] ?? []) as Record<string, unknown>[]);
    return channel !== undefined && !ambiguous && routes.some((route) => route[service] === channel.id);
  },
  counts: 'It counts for a cluster that has no channel yet. To change one, type bascule init at a terminal.',
});

async function rolesOfPerson(typed: string, draft: ConfigDraft, service = firstSetUpService(draft)) {
  if (service === undefined || !isServiceSetUp(draft, service)) return undefined;
  const [person, ambiguous] = exactMatches(typed, await SERVICE_SETUPS[service].findPeople(draft, typed));
  return person && !ambiguous ? rolesOf(draft, person) : undefined;
}

const firstAdmin = (service: ChatService): FlagRule => ({
  isSo: async (typed, { draft }) => (await rolesOfPerson(typed, draft, service)) !== undefined,
  counts: 'It names the first admin only. For more people: --colleague NAME --role admin.',
});

function comparableHabit(habit: Habit, typed: string): string {
  const isAddress = habit === 'address' || habit === 'address6';
  const text = isAddress ? addressRuleOf(typed, habit === 'address' ? 4 : 6).text : typed;
  const words = splitTypedList(habit === 'range' ? text.replace('-', ' ') : text.toLowerCase());
  return (habit === 'rules' ? words.toSorted() : words).join();
}

const habitRule = (habit: Habit): FlagRule => ({
  isSo: (typed, outcome) =>
    clustersOf(outcome).some(({ name }) => {
      const { written, implied } = readWrittenHabits(outcome.draft, name);
      const present = written[habit] ?? implied[habit];
      return present !== undefined && comparableHabit(habit, present) === comparableHabit(habit, typed);
    }),
  counts: `It counts with --changes, where the config has no ${habit} for that cluster yet.`,
});

const peopleJump = (key: string): FlagRule => ({
  isSo: (typed, outcome) =>
    clustersOf(outcome).some(
      ({ name }) => outcome.draft.get(['clusters', name, 'house', 'ssh', 'jump', key]) === typed,
    ),
  counts: 'It counts with --ssh and --people-jump, where the config has no house.ssh.jump yet.',
});

const WITH_SSH: FlagRule = { counts: 'It counts with --ssh.' };

const WITH_ROOT_LOGIN: FlagRule = { counts: 'It counts at a terminal, where init offers to run a script on a node.' };

/** A pager that the config has already is recognised before these are asked for. */
const PAGER_DETAIL: FlagRule = {
  isSo: (_, { draft, usedFlags, pagersBefore }) =>
    usedFlags.has('pager-file') && isDeepStrictEqual(draft.get(['pagers']), pagersBefore),
  counts: 'It counts with --wake, for a service that needs it.',
};

const RULES: Readonly<Partial<Record<FlagName, FlagRule>>> = {
  cluster: {
    isSo: (typed, outcome) => clustersOf(outcome).some(({ name }) => name === typed.toLowerCase()),
    counts: 'The config has no cluster of that name. To add one: --pve-address.',
  },
  'backup-tests': {
    isSo: (_, { draft }) =>
      draft.get(['automations', 'backup-tests']) !== undefined &&
      draft.get(['automations', 'backup-tests', 'enabled']) !== false,
    counts: 'It counts with --changes, unless the config has switched automations.backup-tests off.',
  },
  'backup-rights': {
    // The step about the cluster has looked for storages that the token may not list, and found none.
    isSo: (_, { usedFlags }) => usedFlags.has('pve-address'),
    counts: 'It counts with --pve-address.',
  },
  fingerprint: {
    isSo: isShownOrPinned,
    counts: 'No node of the config shows that certificate. To add a cluster: --pve-address.',
  },
  'pve-token-file': {
    isSo: (file, outcome) =>
      holdsToken(
        'pve',
        file,
        outcome.draft,
        clustersOf(outcome).map(({ entry }) => entry['token']),
      ),
    counts: 'It counts for a new cluster, or replaces the token of one that the config has.',
  },
  'pbs-fingerprint': {
    isSo: isShownOrPinned,
    counts: 'No server of the config shows that certificate. To add one: --pbs-address.',
  },
  'pbs-token-file': {
    isSo: (file, { draft }) =>
      holdsToken(
        'pbs',
        file,
        draft,
        Object.keys(draft.get(['pbs']) ?? {}).map((name) => draft.get(['pbs', name, 'token'])),
      ),
    counts:
      'It counts with the --pbs-address of a server that the config does not have yet. Alone, it replaces a token.',
  },
  ...Object.fromEntries(HABITS.map((habit) => [HABIT_QUESTIONS[habit].flag, habitRule(habit)])),
  login: WITH_ROOT_LOGIN,
  via: WITH_ROOT_LOGIN,
  'ssh-host-keys': WITH_SSH,
  'ssh-jump': WITH_SSH,
  'ssh-jump-key': { counts: 'It counts with --ssh and --ssh-jump.' },
  'ssh-vms': { ...WITH_SSH, isSo: (_, { flags }) => flags.ssh === true },
  'people-jump': peopleJump('node'),
  'people-jump-address': peopleJump('host'),
  chat: {
    isSo: (typed, { draft }) => typed.toLowerCase() === firstSetUpService(draft),
    counts: 'The config has another chat already.',
  },
  'slack-app-token-file': chatToken('slack-app-token-file', ['slack', 'appToken']),
  'slack-bot-token-file': chatToken('slack-bot-token-file', ['slack', 'botToken']),
  'slack-channel': alertChannel('slack'),
  'slack-person': firstAdmin('slack'),
  'discord-bot-token-file': chatToken('discord-bot-token-file', ['discord', 'botToken']),
  'discord-server': {
    isSo: async (typed, { draft }) =>
      isServiceSetUp(draft, 'discord') &&
      askDiscord(draft, async (bot, guild) => exactMatches(typed, await bot.servers()).some(({ id }) => id === guild)),
    counts: 'It counts while Discord is set up, for a server that the bot is on.',
  },
  'discord-channel': alertChannel('discord'),
  'discord-person': firstAdmin('discord'),
  approver: {
    isSo: async (typed, { draft }) => (await rolesOfPerson(typed, draft)) !== undefined,
    counts:
      'It counts where changes are allowed and only one person is listed. Else: --colleague NAME --role operator.',
  },
  alone: {
    isSo: (_, { draft }) => draft.get(['policy', 'preset']) === 'solo',
    counts: 'It counts where changes are allowed and only one person is listed.',
  },
  lead: {
    isSo: (_, { draft }) => draft.get(['policy', 'preset']) === 'lead',
    counts: 'It counts where changes are allowed.',
  },
  role: {
    isSo: async (typed, { draft, flags: { colleague } }) =>
      colleague !== undefined && ((await rolesOfPerson(colleague, draft)) ?? []).includes(typed.toLowerCase()),
    counts:
      'It counts with a --colleague who is not listed yet. The roles of the others stand under people: in the config.',
  },
  'secret-file': { counts: 'It counts with --replace.' },
  'pager-file': { counts: 'It counts with --wake.' },
  'pager-service': {
    isSo: (typed, { draft, usedFlags }) =>
      usedFlags.has('pager-file') &&
      Object.keys(draft.get(['pagers']) ?? {}).some(
        (name) => draft.get(['pagers', name, 'service']) === typed.toLowerCase(),
      ),
    counts: 'It counts with --wake, for an address that does not show its service.',
  },
  'pager-login-file': PAGER_DETAIL,
  'pager-room': PAGER_DETAIL,
  'pager-server': PAGER_DETAIL,
  'pager-ca': PAGER_DETAIL,
};
