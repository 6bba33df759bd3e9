import type { CardText } from '../../../src/core/chat/card.ts';
import { nameOfStorageServer } from '../../../src/core/cluster/storage-servers.ts';
import type { Comeback } from '../../../src/core/recovery/judge-comeback.ts';
import { asCode, cardText } from '../../../src/core/text/card-text.ts';
import { briefList } from '../../../src/core/text/say-once.ts';
import { lastStepOf } from '../forecast/comeback-forecast.ts';
import type { PoolForecast, StuckAfterOutage } from '../forecast/outage.ts';
import { code, type DocumentBlock } from './document.ts';

/** These are the words of the recovery plan for the judge's answers. */

/** It is a whole sentence, or several. */
export function describeComeback(comeback: Comeback): string {
  switch (comeback.way) {
    case 'ha':
      return 'HA starts it.';
    case 'approval':
      return `recover ${typeof comeback.source === 'string' ? 'starts' : 'restores'} it with one approval.`;
    case 'root':
      return `It needs root. ${comeback.why}.`;
    case 'after':
      return `${comeback.why}. Once that runs again: ${describeComeback(comeback.afterwards)}`;
    case 'unknown':
      return `Whether it comes back is unknown. ${comeback.why}.`;
    case 'none':
      return `${comeback.why}.`;
  }
}

type Judged = Pick<StuckAfterOutage, 'member' | 'comeback'>;

const namesOf = (fates: readonly Judged[]): string => briefList(fates.map(({ member }) => member.detail));

/** The lines of the card about the guests that no node has a copy of. */
export function comebackLines(stuck: readonly Judged[]): readonly CardText[] {
  const {
    approval: restorable = [],
    root = [],
    after = [],
    unknown = [],
  } = Object.groupBy(stuck, ({ comeback }) => comeback.way);
  // `recover NODE` takes the guests that ran.
  const approval = restorable.filter(({ member }) => member.detail.status !== 'stopped');
  const needRoot = [...root, ...after.filter(({ comeback }) => lastStepOf(comeback).way === 'root')];
  const hasCause = (cause: string) =>
    stuck.filter(({ comeback }) => comeback.way === 'none' && comeback.cause === cause);
  const byServer = Map.groupBy(after, ({ comeback }) => (comeback.way === 'after' ? comeback.server : undefined));
  const lines: CardText[] = [];
  const say = (fates: readonly Judged[], words: string) => {
    if (fates.length > 0) lines.push(`${words}: ${namesOf(fates)}.`);
  };
  if (approval.length > 0)
    lines.push(
      cardText`${asCode('{root}recover NODE')} brings ${approval.length} of those back from their backups, with one approval.`,
    );
  say(needRoot, 'Only root can restore these, with the lines on the page');
  for (const [server, fates] of byServer)
    if (server) say(fates, `These wait until ${nameOfStorageServer(server)} is back, which serves ${server.storage}`);
  say(
    hasCause('server'),
    'The storage of their backups or disks is unreadable then, since its server is down with them',
  );
  say(unknown, 'It is unknown whether these come back');
  say(hasCause('lacks'), 'Their backups lack a disk');
  say(hasCause('partly-shared'), 'Only a copy is possible, since they have local and shared disks');
  say(hasCause('number'), 'The datacenter option next-id keeps these from being restored');
  return lines;
}

export function poolsSection(pools: readonly PoolForecast[]): readonly DocumentBlock[] {
  if (pools.length === 0) return [];
  const rows = pools.flatMap(({ node, storage, guests }) =>
    [...Map.groupBy(guests, ({ comeback }) => describeComeback(comeback))].map(([says, same]) => [
      `${storage} on ${node}`,
      same.map(({ member: { detail } }) => `${detail.vmid} ${detail.name}`).join(', '),
      says,
    ]),
  );
  return [
    { heading: 'If a pool fails and its node runs on', level: 2, sheet: true },
    {
      text: [
        'While the bot works, ',
        code('recover NODE'),
        ' brings the guests of that pool back, and has the lines for those that need root. If one of them still counts as running, restart the node or switch it off first.',
      ],
    },
    { columns: ['Storage', 'Guests', 'How they come back'], rows },
  ];
}
