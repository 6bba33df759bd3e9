import { firstSetUpService, SERVICE_SETUPS } from './chat-services.ts';
import { addPager, hasPagers } from './pager.ts';
import { addColleague, leadStep, mayChange, workAlone } from './people.ts';
import { clustersInDraft } from './proxmox-questions.ts';
import type { ConfigDraft, InitStep, MeantCluster, Prompter } from './types.ts';

/** When all is set up, the menu of `bascule init` can add a colleague or a server, or take back an earlier answer. */

interface Amendment {
  readonly label: string;
  readonly hint: string;
  applies(draft: ConfigDraft): boolean;
  run(prompter: Prompter, draft: ConfigDraft): Promise<void> | void;
}

const NOTHING: Amendment = { label: 'nothing', hint: 'check the config', applies: () => true, run: () => undefined };

/** Steps of their own, since options lead to them too. */
export interface MenuSteps {
  readonly cluster: InitStep;
  readonly backupServer: InitStep;
  readonly secret: InitStep;
}

// Entries are chosen by their number too, so new ones come last.
const amendmentsWith = ({ cluster, backupServer, secret }: MenuSteps): readonly Amendment[] => [
  NOTHING,
  { label: 'colleague', hint: 'let somebody else use the bot', applies: () => true, run: addColleague },
  { label: 'channel', hint: 'post alerts in another channel', applies: () => true, run: changeChannel },
  { label: 'pager', hint: 'send alerts to a phone or another chat too', applies: () => true, run: addPager },
  { label: 'no pager', hint: 'remove all pagers from the config', applies: hasPagers, run: removePagers },
  { label: 'read-only', hint: 'let the bot change nothing any more', applies: mayChange, run: forbidChanges },
  {
    label: 'alone',
    hint: 'confirm changes yourself, without an approval',
    applies: (draft) => mayChange(draft) && draft.get(['policy', 'preset']) !== 'solo',
    run: workAlone,
  },
  { label: 'cluster', hint: 'add another cluster or host', applies: () => true, run: cluster.run },
  { label: 'backup server', hint: 'add a Proxmox Backup Server', applies: () => true, run: backupServer.run },
  { label: 'secret', hint: 'replace a token or key', applies: () => true, run: secret.run },
  {
    label: 'lead',
    hint: 'let admins confirm their own changes, if they are seldom online together',
    applies: (draft) => !leadStep.isDone(draft),
    run: leadStep.run,
  },
];

export const amendStep = (steps: MenuSteps): InitStep => ({
  name: 'amend',
  heading: 'Changes to the set-up',
  isDone: () => false,
  async run(prompter, draft) {
    const from = amendmentsWith(steps)
      .filter(({ applies }) => applies(draft))
      .map((value) => ({ ...value, value }));
    const chosen = await prompter.choose({
      name: 'amend',
      asks: 'What do you want to change?',
      from,
      initial: NOTHING,
    });
    await chosen.run(prompter, draft);
  },
});

/** `--no-changes` takes back `--changes`: for the cluster that is meant, or else for all. */
export const forbidChangesStep = (meant: MeantCluster): InitStep => ({
  name: 'no-changes',
  heading: 'Read-only',
  isDone: (draft) => !mayChange(draft) || draft.get(['clusters', meant.name ?? '', 'readonly']) === true,
  async run(prompter, draft) {
    if (meant.name === undefined) return forbidChanges(prompter, draft);
    draft.set(['clusters', meant.name, 'readonly'], true);
    prompter.say(`The bot changes nothing any more on ${meant.name}. ${TOKEN_KEEPS_RIGHTS}`);
  },
});

const TOKEN_KEEPS_RIGHTS =
  'Its token keeps its rights in Proxmox until you take them away there. So does its SSH key on the nodes, if it has one.';

function forbidChanges(prompter: Prompter, draft: ConfigDraft): void {
  for (const { name } of clustersInDraft(draft)) draft.set(['clusters', name, 'readonly'], true);
  prompter.say(`The bot changes nothing any more, on any cluster. ${TOKEN_KEEPS_RIGHTS}`);
}

function removePagers(prompter: Prompter, draft: ConfigDraft): void {
  draft.set(['pagers'], undefined);
  prompter.say('Alerts now go to the chat only.');
}

async function changeChannel(prompter: Prompter, draft: ConfigDraft): Promise<void> {
  const service = firstSetUpService(draft);
  if (service === undefined) return;
  const { alert, channel } = await SERVICE_SETUPS[service].setUp(prompter, draft, false);
  for (const { name, entry } of clustersInDraft(draft)) {
    const alerts = (entry['alerts'] ?? []) as readonly Record<string, unknown>[];
    const [only, ...others] = alerts.filter((route) => route[service] !== undefined);
    if (others.length > 0) {
      prompter.say(`Cluster ${name} posts in several channels, which stay: change alerts: in the config.`);
      continue;
    }
    const changed = alerts.map((route) => (route === only ? { ...route, ...alert } : route));
    draft.set(['clusters', name, 'alerts'], only ? changed : [...alerts, { ...alert, mentionAdmins: true }]);
    prompter.say(`Alerts of cluster ${name} go to ${channel}.`);
  }
}
