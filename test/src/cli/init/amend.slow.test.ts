import { expect, test } from 'vitest';
import { amendStep } from '../../../../src/cli/init/amend.ts';
import { chatStep } from '../../../../src/cli/init/chat.ts';
import { openSimulator } from '../../../support/fakes/local-servers.ts';
import { openTerminal } from '../../../support/fakes/terminal.ts';
import { openLaterInit } from './later-init.ts';
import { openSlackConversation } from './slack-conversation.ts';

test('the menu of init adds a cluster, and goes on to its containers and an approver', async () => {
  const { folder, config } = await openLaterInit();
  const namesake = await openSimulator({ speed: 0, ownAddresses: true });
  const person = openTerminal(['init', '--no-start'], folder);
  await person.sees('add a Proxmox Backup Server');
  await person.answers('What do you want to change?', 'cluster');
  await person.answers('Address of any Proxmox node', namesake.urls[0]!);
  await person.answers('How much may the bot do?', 'change');
  await person.answers('Run it as root on', 'no');
  await person.answers('Does the node print the same?', 'yes');
  await person.answers('Paste the last line', namesake.token('bascule@pve!operate'));
  await person.answers('Name for this one', 'nice');
  await person.answers('Take these?', '');
  await person.answers('Who else may approve changes?', 'nobody');
  expect(await person.ended, person.said()).toBe(0);
  expect(config().clusters['nice']).toMatchObject({ readonly: false, alerts: [{ slack: 'C000OPS' }] });
});

test.each([
  ['colleague', ['people', 'alicia.jones', 'roles'], ['requester']],
  ['channel', ['clusters', 'home', 'alerts'], [{ slack: 'C0PRIVATE', mentionAdmins: true }]],
  ['read-only', ['clusters', 'home', 'readonly'], true],
])(
  'the menu of init adds a colleague, changes the channel or goes back to read-only: %s',
  async (amend, path, value) => {
    const { slack, terminal, answers } = await openSlackConversation();
    await terminal.runs(chatStep, answers());
    slack.channel('C0PRIVATE');
    const menu = amendStep({ cluster: chatStep, backupServer: chatStep, secret: chatStep });
    await terminal.runs(menu, { amend, colleague: 'alicia.jones', role: 'requester', 'slack-channel': 'night-shift' });
    expect(terminal.draft().get(path)).toEqual(value);
  },
);
