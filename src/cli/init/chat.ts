import { CHAT_SERVICES, type ChatService, PLATFORMS } from '../../core/chat/platforms.ts';
import { firstSetUpService, SERVICE_SETUPS } from './chat-services.ts';
import { isSecretMissing } from './missing-secrets.ts';
import { askForPager } from './pager.ts';
import { addPerson, hasPeople } from './people.ts';
import { clustersInDraft } from './proxmox-questions.ts';
import type { ConfigDraft, InitStep } from './types.ts';
import { usualAlertRoutes } from './usual-settings.ts';

/** This step asks where people talk to the bot, where it posts alerts, and who is its first admin. */
export const chatStep: InitStep = {
  name: 'chat',
  heading: 'Chat',
  isDone: (draft) => isComplete(draft) && servicesWithoutTokens(draft).length === 0,
  async run(prompter, draft) {
    if (isComplete(draft)) {
      for (const platform of servicesWithoutTokens(draft)) await SERVICE_SETUPS[platform].askForTokens(prompter, draft);
      return;
    }
    const platform =
      firstSetUpService(draft) ??
      (await prompter.choose<ChatService>({
        name: 'chat',
        asks: 'Where do you want to talk to the bot?',
        from: CHAT_SERVICES.map((service) => ({ value: service, label: PLATFORMS[service].name })),
      }));
    const { alert, channel, person } = await SERVICE_SETUPS[platform].setUp(prompter, draft, !hasPeople(draft));
    if (person) addPerson(draft, person, 'admin');
    await askForPager(prompter, draft);
    for (const name of clustersWithoutAlerts(draft)) {
      const usual = usualAlertRoutes(draft, name);
      const isUsual = usual.some((route) => route[platform] === alert[platform]);
      // Many people set their chat to notify them of mentions only.
      draft.set(['clusters', name, 'alerts'], isUsual ? usual : [{ ...alert, mentionAdmins: true }]);
      const remind = ['clusters', name, 'approvals', 'remind'];
      if (draft.get(remind) === undefined) draft.set(remind, '0min');
    }
    draft.save();
    if (person) prompter.say(`Alerts go to ${channel}, and ${person.name} is an admin of the bot.`);
    else prompter.say(`Alerts go to ${channel}.`);
  },
};

const isComplete = (draft: ConfigDraft): boolean =>
  firstSetUpService(draft) !== undefined && clustersWithoutAlerts(draft).length === 0 && hasPeople(draft);

/** Lists the services that the config names, and whose tokens cannot be found. */
const servicesWithoutTokens = (draft: ConfigDraft): readonly ChatService[] =>
  CHAT_SERVICES.filter((platform) => ['botToken', 'appToken'].some((key) => isSecretMissing(draft, [platform, key])));

const clustersWithoutAlerts = (draft: ConfigDraft): readonly string[] =>
  clustersInDraft(draft)
    .filter(({ entry }) =>
      [entry['alerts'], entry['channels']].every((list) => !Array.isArray(list) || list.length === 0),
    )
    .map(({ name }) => name);
