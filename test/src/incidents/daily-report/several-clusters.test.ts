import { expect, test } from 'vitest';
import { renderEmbedMessage } from '../../../../adapters/discord/render.ts';
import { worded } from '../../../../src/core/alerts/advice.ts';
import type { News, Severity } from '../../../../src/core/alerts/news.ts';
import { cardTextAsString } from '../../../../src/core/text/card-text.ts';
import type { DailyReportFacts } from '../../../../src/incidents/daily-report/card.ts';
import { emptyDailyNotes } from '../../../../src/incidents/daily-report/notes.ts';
import { sharedReportCard } from '../../../../src/incidents/daily-report/several-clusters.ts';
import { groupNews } from '../../../../src/incidents/grouping/grouping.ts';
import { cardWithPrefix } from '../../../../src/messages/command-prefix.ts';

const NOW = Date.UTC(2027, 0, 12, 8);

function scenario(cluster: string, problems: readonly (readonly [Severity, string])[] = []): DailyReportFacts {
  const incidents = problems.flatMap(([severity, title]) => {
    const news: News = {
      kind: 'test',
      severity,
      cluster,
      incident: title,
      phase: 'opens',
      at: 0,
      ...worded(title, []),
    };
    return groupNews([], [news], NOW).changed;
  });
  return { cluster, zone: 'UTC', now: NOW, notes: emptyDailyNotes(NOW), incidents, nameOf: String };
}

test('the worst comes first, clusters with the same problem share a line, and so do the healthy ones', () => {
  const card = sharedReportCard([
    scenario('a', [['warning', 'Disk full']]),
    scenario('b'),
    scenario('c', [['warning', 'Disk full']]),
    scenario('d', [['critical', 'Node lost']]),
    scenario('e'),
  ]);
  expect(card.title).toBe('Daily report, 5 clusters: 3 open problems');
  expect(card.lines!.slice(0, 3).map(cardTextAsString)).toEqual([
    'd: Node lost, since Tue 08:00',
    'a, c: Disk full, since Tue 08:00',
    'No open problems: b, e',
  ]);
  expect(card.files).toBeUndefined();
});

test('alerts that share a card count as one problem', () => {
  const [first, second] = [scenario('a', [['error', 'Storage away']]), scenario('b', [['error', 'Storage away']])];
  const incidents = second.incidents.map((alert) => ({ ...alert, sharesCardOf: first.incidents[0]!.id }));
  expect(sharedReportCard([first, { ...second, incidents }]).title).toBe('Daily report, 2 clusters: 1 open problem');
});

test('on a bad morning Discord cuts nothing, and what finds no room is attached', async () => {
  const titlesOf = (cluster: number) => [1, 2, 3, 4].map((disk) => `Disk_${disk} of (guest-${cluster}) is 91.5 % full`);
  const clusters = Array.from({ length: 16 }, (_, index) => index);
  const troubled = clusters.map((index) =>
    scenario(
      `site-${index}`,
      titlesOf(index).map((title) => ['error', title]),
    ),
  );
  const card = sharedReportCard([scenario('calm'), ...troubled]);
  const url = `https://discord.com/channels/${Array(3).fill('1'.repeat(19)).join('/')}`;
  const linked = cardWithPrefix(card, '/', { onLink: (link) => Object.assign(link, { url }) });
  const { description = '' } = renderEmbedMessage(linked).embeds[0]!;
  expect(description.split('\n')).toHaveLength(card.lines!.length);
  expect(description).toContain('No open problems: calm');
  expect(cardTextAsString(card.lines!.at(-1)!)).toMatch(/^\d+ more lines in daily-report\.txt$/);
  for (const title of clusters.flatMap(titlesOf)) expect(card.files![0]!.text).toContain(title);
});
