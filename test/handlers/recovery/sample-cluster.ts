import type { Card } from '../../../src/core/chat/card.ts';
import { answerOf } from '../../support/commands/call-command.ts';
import {
  anywhere,
  backup,
  type FakeGuest,
  type FakeWorld,
  fourNodes,
  job,
} from '../../support/commands/fake-cluster-reader.ts';

const disk = (vmid: number, key = 'rootfs') => [
  { key, storage: 'local-zfs', volid: `local-zfs:${vmid}-disk-0`, replicate: true },
];

/** 103 is replicated, 104 is as well and under HA, 117 has a backup only, 200 has nothing. */
export function world(): FakeWorld {
  const four = fourNodes();
  const [robotoff, , wiki, win] = four.guests as [FakeGuest, FakeGuest, FakeGuest, FakeGuest];
  const sync = four.states[0]!;
  return {
    ...four,
    guests: [
      { ...robotoff, volumes: disk(103) },
      { ...robotoff, vmid: 104, name: 'shop', volumes: disk(104) },
      { ...wiki, volumes: disk(117) },
      { ...win, volumes: disk(200, 'scsi0') },
    ],
    jobs: [job('103-0', 'ovh1', 'ovh3'), job('104-0', 'ovh1', 'ovh3')],
    states: [sync, { ...sync, id: '104-0', guest: 104 }],
    services: [{ sid: 'ct:104', node: 'ovh1', state: 'started', requested: 'started' }],
    homes: [{ ...anywhere('ct:104'), nodes: [{ name: 'ovh3', priority: 1 }], strict: true }],
    backups: [backup(117, 10)],
  };
}

export const markdownOf = ({ files = [] }: Card): string => files.find(({ name }) => name.endsWith('.md'))!.text;
export const pageOf = async (cluster: FakeWorld, around?: Parameters<typeof answerOf>[3]): Promise<string> =>
  markdownOf(await answerOf('recovery plan', {}, cluster, around));
export const partOf = (markdown: string, heading: string): string =>
  markdown.split(/^(?=## )/m).find((part) => part.startsWith(`## ${heading}`)) ?? '';
export const linesIn = (markdown: string): readonly string[] =>
  [...markdown.matchAll(/```sh\n(.*?)\n```/gs)].map(([, lines]) => lines!);
