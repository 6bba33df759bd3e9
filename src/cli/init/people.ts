import { CHAT_SERVICES, PLATFORMS } from '../../core/chat/platforms.ts';
import { hasOwnRequester, type RoleConfig } from '../../core/people/roles.ts';
import { askByName, type NamedChatEntity, type NameQuestion } from './ask-by-name.ts';
import { firstSetUpService, SERVICE_SETUPS } from './chat-services.ts';
import { clustersInDraft } from './proxmox-questions.ts';
import type { ChatSetupResult, ConfigDraft, InitStep, Prompter } from './types.ts';

/** This file sets up who may ask the bot, and who approves. */

type Person = NonNullable<ChatSetupResult['person']>;

const peopleOf = (draft: ConfigDraft): Readonly<Record<string, Readonly<Record<string, unknown>> | null>> =>
  (draft.get(['people']) ?? {}) as Record<string, Record<string, unknown> | null>;

export const hasPeople = (draft: ConfigDraft): boolean =>
  draft.get(['everyone']) !== undefined || Object.keys(peopleOf(draft)).length > 0;

/** Adds an entry to `people:`, under a name that nobody has yet. */
export function addPerson(draft: ConfigDraft, { account, id, name, handle = name }: Person, role: string): void {
  const slug = handle
    .toLowerCase()
    .replaceAll(/[^a-z0-9._-]+/g, '-')
    .replace(/^[._-]+/, '')
    .slice(0, 29);
  const taken = peopleOf(draft);
  const base = slug || role;
  let freeName = base;
  for (let number = 2; Object.hasOwn(taken, freeName); number++) freeName = `${base}-${number}`;
  draft.set(['people', freeName], { name, [account]: id, roles: [role] });
}

/** This answers the question for an approver. A person of that name is typed with @ before it. */
const NOBODY: NamedChatEntity = { id: 'nobody', name: 'nobody' };

/** Nobody approves their own request: somebody else must be listed before the first change. */
export const approverStep = (isNamed: boolean): InitStep => ({
  name: 'approver',
  heading: 'Approvals',
  isDone: (draft) => !mayChange(draft) || !isAlone(draft),
  async run(prompter, draft) {
    const question = 'Do you work alone on this cluster?';
    if (!isNamed && (await prompter.confirm({ name: 'alone', asks: question, initial: false, onlyByFlag: true })))
      return workAlone(prompter, draft);
    const person = await askForColleague(prompter, draft, {
      name: 'approver',
      asks: 'Who else may approve changes?',
      help: '\nA second person approves what you ask for. One colleague is enough to begin with. If you work alone, type nobody.',
      takesNobody: !isNamed,
      fits: async (found) =>
        isListed(draft, found) ? `${found.name} is listed already. Name somebody else.` : undefined,
    });
    if (person.id === NOBODY.id) return workAlone(prompter, draft);
    addPerson(draft, person, 'operator');
    prompter.say(`${person.name} may now ask for changes and approve yours.`);
    // Whoever names the approver with a flag chooses the preset with one.
    if (!isNamed) await offerLead(prompter, draft);
  },
});

export const leadStep: InitStep = {
  name: 'lead',
  heading: 'Approvals',
  isDone: (draft) => !mayChange(draft) || draft.get(['policy', 'preset']) === 'lead',
  run: async (prompter, draft) => void (await offerLead(prompter, draft)),
};

/** Resolves whether the preset `lead` was chosen. Otherwise the preset stays as it is. */
export async function offerLead(prompter: Prompter, draft: ConfigDraft): Promise<boolean> {
  prompter.say(
    'With the preset lead, admins confirm their own changes, and approve the risky ones of operators. Choose it if your admins are seldom online together, as volunteers are. Whoever steals the chat account of an admin can then stop, overwrite and destroy guests, and give SSH access, all alone.',
  );
  const asks = 'Should admins confirm their own changes, without an approval?';
  if (!(await prompter.confirm({ name: 'lead', asks, initial: false }))) return false;
  draft.set(['policy', 'preset'], 'lead');
  prompter.say('Admins now confirm their own changes. An operator’s change that can do harm needs an admin.');
  return true;
}

export function workAlone(prompter: Prompter, draft: ConfigDraft): void {
  draft.set(['policy', 'preset'], 'solo');
  prompter.say(
    'Then you confirm your own changes with a button. For those that can do harm you type what the form names: the number of a guest, or the name of anything else.',
  );
}

export const colleagueStep: InitStep = {
  name: 'colleague',
  heading: 'Colleague',
  isDone: () => false,
  run: addColleague,
};

const ROLE_CHOICES = [
  { value: 'viewer', label: 'viewer', hint: 'may look, but not ask for changes' },
  { value: 'requester', label: 'requester', hint: 'may also ask for guests, SSH access and lost files, with approval' },
  { value: 'operator', label: 'operator', hint: 'may also read any file in guests, make changes, and approve others' },
  { value: 'admin', label: 'admin', hint: 'may also destroy guests, read the audit log, and override approvals' },
];

/** Somebody who is listed already stays as they are, so that a script can be run again. */
export async function addColleague(prompter: Prompter, draft: ConfigDraft): Promise<void> {
  const person = await askForColleague(prompter, draft, {
    name: 'colleague',
    asks: 'Name of the colleague in the chat',
  });
  if (isListed(draft, person))
    return prompter.say(`${person.name} is listed already. Their roles stand under people: in the config.`);
  const asks = `What may ${person.name} do?`;
  const own = hasOwnRequester((draft.get(['roles']) ?? {}) as RoleConfig) && {
    hint: 'the role that your config defines',
  };
  const from = ROLE_CHOICES.map((choice) => ({ ...choice, ...(choice.value === 'requester' && own) }));
  const role = await prompter.choose({ name: 'role', asks, from, initial: 'viewer', confirmsPart: true });
  addPerson(draft, person, role);
  prompter.say(`${person.name} may now use the bot as ${role}.`);
  if (role === 'viewer' || role === 'requester' || draft.get(['policy', 'preset']) !== 'solo') return;
  const question = 'So far you confirm your own changes. Should it stay so, without approvals by each other?';
  if (await prompter.confirm({ name: 'alone', asks: question, initial: true })) return;
  if (await offerLead(prompter, draft)) return;
  draft.set(['policy', 'preset'], 'team');
  prompter.say('Changes that can do harm now need the approval of a second person.');
}

/** Returns the roles of that account, or undefined if it is not listed. */
export function rolesOf(draft: ConfigDraft, { id }: NamedChatEntity): readonly unknown[] | undefined {
  const entry = Object.values(peopleOf(draft)).find((one) => CHAT_SERVICES.some((service) => one?.[service] === id));
  return entry ? [entry['roles'] ?? []].flat() : undefined;
}

const isListed = (draft: ConfigDraft, person: NamedChatEntity): boolean => rolesOf(draft, person) !== undefined;

export const mayChange = (draft: ConfigDraft): boolean =>
  draft.get(['readonly']) !== true && clustersInDraft(draft).some(({ entry }) => entry['readonly'] !== true);

/** This follows the warning of `doctor`: a platform's groups and a site's own policies may bring other approvers. */
function isAlone(draft: ConfigDraft): boolean {
  const { preset, directory } = (draft.get(['policy']) ?? {}) as { preset?: string; directory?: string };
  const roles = Object.values((draft.get(['roles']) ?? {}) as Record<string, Record<string, unknown> | null>);
  const hasRolesFromGroups = roles.some((role) =>
    CHAT_SERVICES.some((service) => role?.[PLATFORMS[service].groupsSetting]),
  );
  const needsOthers = preset !== 'solo' && preset !== 'lead';
  return Object.keys(peopleOf(draft)).length === 1 && !hasRolesFromGroups && needsOthers && directory === undefined;
}

interface ColleagueQuestion extends Pick<NameQuestion<NamedChatEntity>, 'name' | 'asks' | 'help' | 'fits'> {
  readonly takesNobody?: boolean;
}

async function askForColleague(
  prompter: Prompter,
  draft: ConfigDraft,
  { takesNobody, ...question }: ColleagueQuestion,
): Promise<Person> {
  const account = firstSetUpService(draft) ?? 'discord';
  const { findPeople, showsNamesIn } = SERVICE_SETUPS[account];
  const person = await askByName(prompter, {
    ...question,
    example: 'oscar',
    sign: '@',
    find: async (typed) => (takesNobody && typed.toLowerCase() === NOBODY.name ? [NOBODY] : findPeople(draft, typed)),
    absent: `Type the name as ${showsNamesIn} shows it.`,
  });
  return { ...person, account };
}
