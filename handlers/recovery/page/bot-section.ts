import { hostsBot } from '../../../src/core/site/hosts-bot.ts';
import type { RecoveryState } from '../forecast/cluster-state.ts';
import { code, type DocumentBlock, strong } from './document.ts';

/** This section says how the bot itself is brought back, since the page is read when the bot may be gone. */
export function botSection({ bot, members }: RecoveryState): readonly DocumentBlock[] {
  const guest = members.find(({ detail }) => hostsBot(bot, detail.name, detail.networks));
  const store = bot.file ?? bot.database ?? '';
  let where = `The bot runs on ${bot.host}.`;
  if (guest)
    where = `The bot runs on ${bot.host}, which seems to be guest ${guest.detail.vmid} of this cluster: start that one first.`;
  return [
    { heading: 'Bring the bot back', level: 2 },
    { text: [where] },
    {
      steps: [
        [
          strong('Its machine is on:'),
          ' ',
          code('systemctl restart bascule'),
          ', or with Docker ',
          code('docker restart bascule'),
          '. Interrupted work goes on by itself.',
        ],
        [
          strong('Its machine is lost:'),
          ' install Bascule on another one, put the config and the secrets there, then type ',
          code('bascule restore FILE'),
          ' with the newest file that ',
          code('bascule backup'),
          ' wrote, and start it.',
        ],
      ],
    },
    {
      items: [
        ['Store: ', code(store)],
        ['Keys: ', code(bot.keys)],
      ],
    },
  ];
}
