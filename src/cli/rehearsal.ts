import { createSlack, renderCard } from '../../adapters/slack/index.ts';
import { openStore } from '../../adapters/store/index.ts';
import { assemble, connectClusters } from '../app.ts';
import { examineText } from '../config/read.ts';
import { systemClock as clock } from '../core/clock.ts';
import { makeLog } from '../core/log.ts';
import { endNow } from './start.ts';

const CONFIG = `
slack:
  botToken: xoxb-rehearsal
  appToken: "xapp-rehearsal"
clusters:
  one:
    urls: [https://one.invalid:8006]
    token: bascule@pve!bot=00000000-0000-0000-0000-000000000000
people:
  alice: { slack: U0000000000, roles: [admin] }
`;

/** The first steps of a start, without network or disk. The build runs them and keeps what V8 has compiled for them. */
export async function rehearse(): Promise<void> {
  const config = { ...examineText(CONFIG, 'bascule.yaml', {}).config, store: { file: ':memory:' } };
  const log = makeLog(config.log, { write: () => undefined });
  createSlack({ ...config.slack!, root: '/pve', log: (event) => log.info({ slack: event }, event.says) });
  const bot = assemble({
    config,
    chats: [],
    store: await openStore(config.store),
    // Nothing asks it: without a channel no schedule runs.
    clusters: connectClusters(config, clock, log),
    polls: 'by hand',
    clock,
    log,
    onBroken: (error) => endNow(makeLog(config.log), error),
  });
  await bot.start();
  await bot.receiver.command({
    delivery: 'rehearsal',
    actor: { platform: 'slack', id: 'U0000000000', name: 'alice' },
    place: { platform: 'slack', channel: 'C0000000000' },
    input: { text: 'approval list' },
    reply: async (card) => void renderCard(card),
  });
  await bot.stop();
}
