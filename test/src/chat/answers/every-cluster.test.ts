import { describe, expect, test } from 'vitest';
import { askEveryCluster } from '../../../../src/chat/answers/every-cluster.ts';
import type { Card } from '../../../../src/core/chat/card.ts';
import { systemClock } from '../../../../src/core/clock.ts';
import type { ReadCommand } from '../../../../src/core/commands/command.ts';
import { fail } from '../../../../src/core/failure.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';

const quorum = { name: 'quorum', summary: '', examples: [], options: {}, action: '', risk: 'read' } as const;
const command: ReadCommand = { ...quorum, answer: () => Promise.reject(new Error('it is asked by cluster')) };

const says = (answers: Readonly<Record<string, () => Card | Promise<Card>>>, clock = systemClock) =>
  askEveryCluster(
    { command, options: {} },
    Object.keys(answers),
    async (cluster) => answers[cluster]!(),
    '/pve ',
    clock,
  );
const card = (title: string, tone: Card['tone']) => () => ({ title, tone });

describe('a question to every cluster', () => {
  test('is answered with a line for each, the worst first, and a button for each', async () => {
    const answer = await says({
      attic: card('Quorum OK, can lose 1 more node: cluster attic', 'good'),
      barn: card('Quorum OK, can lose NO more nodes: cluster barn', 'warning'),
      cellar: () => fail('unavailable', { what: 'Not read', why: 'connection refused', next: 'check its network' }),
      den: card('NO quorum: cluster den', 'bad'),
    });
    expect(answer.title).toBe('Problems on 3 of 4 clusters: cellar, den, barn');
    expect(answer.tone).toBe('bad');
    expect(answer.lines).toEqual([
      'Cluster cellar: No answer. connection refused',
      'Cluster den: NO quorum',
      'Cluster barn: Quorum OK, can lose NO more nodes',
      'Cluster attic: Quorum OK, can lose 1 more node',
    ]);
    expect(answer.offers?.map(({ label, options }) => [label, options['cluster']])).toEqual([
      ['Cluster cellar', 'cellar'],
      ['Cluster den', 'den'],
      ['Cluster barn', 'barn'],
      ['Cluster attic', 'attic'],
    ]);
    expect(answer.hints?.map(cardTextAsString)).toEqual(['One cluster in full: /pve quorum cluster:cellar']);
  });

  test('does not wait for a cluster that hangs', async () => {
    const impatient = { ...systemClock, wait: () => new Promise<void>((resolve) => setTimeout(resolve, 20)) };
    const answer = await says(
      { attic: card('Quorum OK', 'good'), barn: () => new Promise(() => undefined) },
      impatient,
    );
    expect(answer.lines).toEqual(['Cluster barn: No answer. It took longer than 6 s', 'Cluster attic: Quorum OK']);
  });

  test('gives one line to many clusters that say the same', async () => {
    const well = Object.fromEntries([10, 1, 2, 3, 4].map((number) => [`z${number}`, card('Quorum OK', 'good')]));
    const { lines } = await says({ ...well, z5: card('NO quorum', 'bad') });
    expect(lines).toEqual(['Cluster z5: NO quorum', 'Clusters z1, z2, z3, z4, z10: Quorum OK']);
  });

  test('leaves the lines to a joined table only while that is too short to be cut', async () => {
    const listOf = (length: number) => {
      const table = { columns: ['Guest', 'Status'], rows: Array.from({ length }, () => ['100', 'running']) };
      const answer = async (): Promise<Card> => ({ title: `${length} guests`, tone: 'plain', table });
      const list = { command: { ...command, everyCluster: 'rows' }, options: {} } as const;
      return askEveryCluster(list, ['a', 'b', 'c', 'd', 'e'], answer, '/pve ');
    };
    expect((await listOf(2)).lines).toEqual([]);
    expect((await listOf(30)).lines).toEqual(['Clusters a, b, c, d, e: 30 guests']);
  });

  test('says so when all is well', async () => {
    const good = card('Quorum OK', 'good');
    expect((await says({ attic: good, barn: good })).title).toBe('No problem on 2 clusters: quorum');
  });
});
