import { CHAT_SERVICES, PLATFORMS } from '../../core/platforms.ts';
import { askByName } from './ask-by-name.ts';
import { clustersInDraft } from './proxmox.ts';
import { firstSetUpService, SERVICE_SETUPS } from './services.ts';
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

/** Nobody approves their own request: somebody else must be listed before the first change. */
export const approverStep = (isNamed: boolean): InitStep => ({
  name: 'approver',
  heading: 'Approvals',
  isDone: (draft) => !mayChange(draft) || !isAlone(draft),
  async run(prompter, draft) {
    const question = 'Nobody approves their own request. Do you work alone on this cluster?';
    if (!isNamed && (await prompter.confirm({ name: 'alone', asks: question, initial: false }))) {
      draft.set(['policy', 'preset'], 'solo');
      prompter.say('Then you confirm your own changes. For those that can do harm you type the name of the guest.');
      return;
    }
    const person = await askForColleague(prompter, draft);
    addPerson(draft, person, 'operator');
    prompter.say(`${person.name} may now ask for changes and approve yours.`);
  },
});

const mayChange = (draft: ConfigDraft): boolean =>
  draft.get(['readonly']) !== true && clustersInDraft(draft).some(({ entry }) => entry['readonly'] !== true);

/** This follows the warning of `doctor`: a platform's groups and a site's own policies may bring other approvers. */
function isAlone(draft: ConfigDraft): boolean {
  const { preset, directory } = (draft.get(['policy']) ?? {}) as { preset?: string; directory?: string };
  const roles = Object.values((draft.get(['roles']) ?? {}) as Record<string, Record<string, unknown> | null>);
  const hasRolesFromGroups = roles.some((role) =>
    CHAT_SERVICES.some((service) => role?.[PLATFORMS[service].groupsSetting]),
  );
  return (
    Object.keys(peopleOf(draft)).length === 1 && !hasRolesFromGroups && preset !== 'solo' && directory === undefined
  );
}

async function askForColleague(prompter: Prompter, draft: ConfigDraft): Promise<Person> {
  const listedAccounts = Object.values(peopleOf(draft)).flatMap((entry) =>
    CHAT_SERVICES.map((service) => entry?.[service]),
  );
  const account = firstSetUpService(draft) ?? 'discord';
  const { findPeople, showsNamesIn } = SERVICE_SETUPS[account];
  const person = await askByName(prompter, {
    name: 'approver',
    asks: 'Who else may approve changes?',
    help: '\nOne colleague is enough to begin with. More can follow under people: in the config.',
    example: 'oscar',
    sign: '@',
    find: (typed) => findPeople(draft, typed),
    absent: `Type the name as ${showsNamesIn} shows it.`,
    async fits({ id, name }) {
      if (listedAccounts.includes(id)) return `${name} is listed already. Name somebody else.`;
      return undefined;
    },
  });
  return { ...person, account };
}
