import { openSlackWithApp } from '../../../support/fakes/local-servers.ts';
import { openConversation, type Typed } from './conversation.ts';

/** Somebody at a terminal whose config has a cluster, and no chat yet. */
export async function openSlackConversation() {
  const slack = await openSlackWithApp({ U00ALICE: 'Alice Martin', U0ALICIA: 'Alicia Jones' });
  const terminal = openConversation();
  const draft = terminal.draft();
  draft.set(['slack', 'apiUrl'], slack.apiUrl);
  draft.set(['clusters', 'home'], { urls: ['https://192.0.2.11:8006'], token: 'a@b!c=d' });
  draft.save();
  slack.world.listed.delete('C000OPS');
  slack.world.listed.set('C00PUBLIC', { name: 'servers' });
  slack.world.listed.set('C0PRIVATE', { name: 'night-shift', isPrivate: true });
  const answers = (more: Typed = {}): Typed => ({
    chat: 'Slack',
    'slack-app-token': [slack.appToken],
    'slack-bot-token': [slack.botToken],
    'slack-channel': ['#servers'],
    'slack-person': ['alice.martin'],
    wake: false,
    ...more,
  });
  return { slack, terminal, answers };
}
